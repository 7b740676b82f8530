/**
 * The statements of other databases' tests, in the manner of sqllogictest or as scripts of psql. Their answers are left behind: they are
 * those of another dialect. What is easily said in PostgreSQL's is respelled, so that more of their tables come to exist.
 */
import { cut } from '../blocks.ts'

const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  [/:::/g, '::'],
  [/(?<=\w)@(?:\w+|\{[^}]*\})/g, ''],
  [/\bstring(?=\(\d)/gi, 'varchar'],
  [/\bstring\b/gi, 'text'],
  [/\b(?:bytes|blob)\b/gi, 'bytea'],
  [/\bdouble\b(?! precision)/gi, 'float8'],
  [/\bu?tinyint\b/gi, 'int2'],
  [/\b(?:usmallint|uinteger)\b/gi, 'int8'],
  [/\b(?:u?hugeint|ubigint)\b/gi, 'numeric'],
  [/\bdatetime\b/gi, 'timestamp'],
  [/\b(?:lookup|hash|merge|inverted) join\b/gi, 'join'],
  [/,\s*family\s*[\w"]*\s*\([^)]*\)/gi, ''],
  [/\bstoring\b/gi, 'include'],
  [/\bupsert into\b/gi, 'insert into'],
  [/\border by all\b/gi, ''],
  [/\bcreate or replace table (\w+)/gi, 'drop table if exists $1; create table $1'],
  [/(?<!always) as (\(.*\)) (?:stored|virtual)/gi, ' generated always as $1 stored'],
]
const INNER_INDEX =
  /,\s*(unique\s+)?(inverted\s+)?index\s*\w*\s*(\((?:[^()]|\([^()]*\))*\)(?:\s*include\s*\([^)]*\))?(?: where [^,\n]*)?)/gi

/** What several dialects take for granted. */
export const PRELUDE = `
  create function range(a int8, b int8, c int8 default 1) returns setof int8 immutable language sql
    as 'select generate_series(a, b - sign(c)::int8, c)';
  create function range(b int8) returns setof int8 immutable language sql as 'select generate_series(0, b - 1)'`

export function statementsOf(file: string, text: string): string[] {
  if (file.endsWith('.sql'))
    return cut(text).flatMap((block) => (block.isEmpty || /^\s*\\/m.test(block.text) ? [] : [block.text.trim()]))
  const statements: string[] = []
  const variables = new Map<string, string>()
  for (const record of text.replaceAll('\r', '').split(/\n\s*\n/)) {
    // A loop is run once.
    for (const [, name, first] of record.matchAll(/^(?:foreach|loop) (\w+) (\S+)/gm))
      variables.set(name!, first!.startsWith('<') ? 'int' : first!)
    const written = /^(?:statement|query)\b.*\n([\s\S]*)/m.exec(record)?.[1]?.split(/^----/m)[0]
    const sql = written?.replace(/\$?\{(\w+)\}/g, (all, name) => variables.get(name) ?? all)
    if (sql !== undefined)
      for (const block of cut(`${respelled(sql)}\n;`)) statements.push(...withIndexesApart(block.text.trim()))
  }
  return statements.filter((sql) => sql !== ';' && sql !== '')
}

const respelled = (sql: string): string =>
  SPELLINGS.reduce((text, [theirs, ours]) => text.replace(theirs, ours), sql.trim())

function withIndexesApart(sql: string): string[] {
  const table = /^create table (?:if not exists )?([\w."]+)/i.exec(sql)?.[1]
  if (table === undefined) return [sql]
  const indexes = [...sql.matchAll(INNER_INDEX)].map(
    ([, unique = '', inverted, rest]) => `create ${unique}index on ${table} ${inverted ? 'using gin ' : ''}${rest}`,
  )
  return [sql.replace(INNER_INDEX, ''), ...indexes]
}
