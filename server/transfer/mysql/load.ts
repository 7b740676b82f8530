/**
 * Loads a dump of MySQL or MariaDB: its tables are read first, then made, filled, and given their keys. What has no counterpart is
 * left out and told, with its line.
 */
import { stat } from 'node:fs/promises'
import type pg from 'pg'
import { freeName } from '../../../sql/transfer/column-names.ts'
import { ConfigError } from '../../config/config.ts'
import { headOf } from '../file-bytes.ts'
import { quoted } from '../formats.ts'
import { runOne } from '../from-files.ts'
import type { Progress } from '../progress.ts'
import { type Attempt, ColumnTypes, type Known, misspelledEnums } from './column-types.ts'
import { type UsualStatement, usualStatementsOf } from './dialects.ts'
import { checkOf, expressionOf, queryOf, type Reading } from './expressions.ts'
import { generationOf } from './generated.ts'
import { originsIn } from './links.ts'
import { typedAs } from './meanings.ts'
import { DumpNames } from './names.ts'
import { Numbering } from './numbering.ts'
import { RenamedColumns } from './renamed-columns.ts'
import { type Copied, RowCopier } from './rows.ts'
import { DumpSettings } from './settings.ts'
import { type DumpStatement, isUtf8, opened, uncommented, unquoted, utf8 } from './statements.ts'
import { addedBy, type MysqlColumn, type MysqlTable, tableOf, typesOf } from './tables.ts'
import { rowsOf } from './values.ts'

export interface LeftOut {
  readonly line: number
  readonly reason: string
  /** Rows are missing. */
  readonly isData?: true
}
export interface Loaded {
  readonly tables: number
  readonly rows: number
  readonly left: readonly LeftOut[]
}

/** For MySQL's own ends, or done here in another way. */
const NEEDLESS =
  /^(?:SET|USE|LOCK|UNLOCK|START TRANSACTION|BEGIN|COMMIT|DROP (?:TABLE|VIEW|DATABASE|TRIGGER|PROCEDURE|FUNCTION|EVENT)|CREATE DATABASE|ALTER DATABASE)\b|^ALTER TABLE\s+(?:`[^`]*`|[^\s`])+\s+(?:DISABLE|ENABLE) KEYS/i
const INSERT =
  /^(?:INSERT|REPLACE)\s+(?:IGNORE\s+)?INTO\s+(`(?:[^`]|``)+`|[\w$]+)\s*(?:\(((?:`[^`]*`|[^`)])*)\)\s*)?VALUES?\s*/i
const COUNTER = /^ALTER TABLE\s+(`[^`]+`|\w+)\s+MODIFY\s+(`[^`]+`|\w+)[\s\S]*AUTO_INCREMENT/i
const ONLY_NEXT_NUMBER = /^ALTER TABLE\s+(?:`[^`]+`|\w+)\s+AUTO_INCREMENT\s*=?\s*\d+\s*;?$/i
const CHANGES_ROWS = /^(?:INSERT|REPLACE|UPDATE|DELETE|TRUNCATE|LOAD)\b/i
/** Settings under which MySQL reads strings in another way. */
const OTHER_STRINGS = /^SET\s+(?:NAMES\s+['"]?(?!utf8|binary|latin1)\w+|.*\bNO_BACKSLASH_ESCAPES)/i
const AS_UTF8 = 'dump with --default-character-set=utf8mb4'
const IN_LATIN1 = `text is read as latin1, except in statements where all of it is valid UTF-8. A dump in latin1 has ? for the characters that latin1 lacks: to keep them, ${AS_UTF8}`
const bare = (name: string): string => Buffer.from(name.replaceAll('`', ''), 'latin1').toString()

/** Something that is made from an expression or a query. */
interface Computed {
  readonly line: number
  readonly what: string
  readonly readings: () => readonly Reading[]
  readonly statement: (sql: string) => string
  /** What becomes of it if it cannot be made. */
  readonly otherwise?: string
}
type Compute = (computed: Computed) => Promise<Reading | undefined>

export async function loadDump(client: pg.ClientBase, path: string, progress: Progress): Promise<Loaded> {
  const left: LeftOut[] = []
  const attempt: Attempt = async (line, what, text) => {
    const failure = await failureOf(client, text)
    if (failure !== undefined) left.push({ line, reason: `${what}: ${failure}` })
    return failure === undefined
  }
  const compute: Compute = (computed) => firstAccepted(client, computed, left)
  await client.query('SET LOCAL search_path = public')
  const { size } = await stat(path)
  progress.begin('reading the tables', size)
  const { tables, added, counters, views, names, renamed, misspelled } = await schemaOf(path, progress, left)
  const relationNames = new Set([...tables.keys(), ...views.keys()])
  const definitionsIn = (all: Iterable<Known>): MysqlTable[] => Array.from(all, ({ table }) => table)
  const types = new ColumnTypes(originsIn(definitionsIn(tables.values()), definitionsIn(added)), relationNames, attempt)
  for (const { table, line, zoneSetting } of tables.values()) {
    await attempt(line, 'the time zone', zoneSetting)
    const known = await types.chosen({ table, line }, misspelled)
    const made = await create(known, counters, relationNames, attempt, compute)
    if (made === undefined) tables.delete(table.name)
    else tables.set(table.name, { table: made, line, zoneSetting })
  }
  const withText = [...tables.values()].find(({ table }) =>
    table.columns.some(({ type }) => typedAs(type).kind === 'text'),
  )
  if (withText !== undefined)
    left.push({
      line: withText.line,
      reason:
        'the collations of all tables: case, accents and trailing spaces count here, also in unique keys and views',
    })
  const remarks = new Map<string, number>()
  progress.begin('rows', size)
  let rows = 0
  const copier = new RowCopier(client)
  const numbering = new Numbering(client, counters)
  const settings = new DumpSettings()
  for await (const statement of usualStatementsOf(path, (bytes) => progress.add(bytes))) {
    const found = INSERT.exec(statement.text)
    if (found === null) {
      settings.follow(opened(statement.text))
      numbering.follow(opened(statement.text))
      continue
    }
    if (statement.mayBeLatin1 && !remarks.has(IN_LATIN1)) remarks.set(IN_LATIN1, statement.line)
    const name = bare(found[1]!)
    await client.query('SAVEPOINT alopex_dump')
    try {
      const tell = (remark: string): void => {
        if (!remarks.has(remark)) remarks.set(remark, statement.line)
      }
      const { count, refused } = await insert(
        client,
        statement,
        found,
        tables,
        renamed,
        settings,
        numbering,
        copier,
        tell,
      )
      rows += count
      for (const { number, firstValue, message } of refused)
        left.push({
          line: statement.line,
          reason: `row ${number} of this INSERT into ${name}, which begins with ${JSON.stringify(firstValue)}: ${message}`,
          isData: true,
        })
      await client.query('RELEASE alopex_dump')
    } catch (error) {
      await client.query('ROLLBACK TO alopex_dump')
      const { message } = error as Error
      const advice = /^invalid byte sequence.*: 0x(?!00)/.test(message) ? `; ${AS_UTF8}` : ''
      left.push({
        line: statement.line,
        reason: `rows of ${name}: ${message}${advice}`,
        isData: true,
      })
    }
  }
  for (const [reason, line] of remarks) left.push({ line, reason })
  progress.begin('keys and indexes')
  await types.makeBooleans(client, [...tables.values()], counters)
  await types.narrowReferences([...tables.values()])
  for (const { table, line } of tables.values()) {
    const text = numbering.advancing(table)
    if (text !== undefined) await attempt(line, `${table.name}: AUTO_INCREMENT`, text)
  }
  const all = [...tables.values(), ...added]
  for (const { table, line } of tables.values())
    for (const column of table.columns)
      if (column.isNotNull && !column.isCounter)
        await attempt(
          line,
          `NOT NULL of ${column.name}`,
          `ALTER TABLE ${quoted(table.name)} ALTER ${quoted(column.name)} SET NOT NULL`,
        )
  const make = async (kind: 'after' | 'links'): Promise<void> => {
    for (const { table, line } of all)
      for (const { what, text, target } of table[kind])
        if (target === undefined || names.mayBeIn(target.table, target.database))
          await attempt(line, `${table.name}: ${what}`, text)
        else left.push({ line, reason: `${table.name}: ${what}: it refers to the database ${target.database}` })
  }
  await make('after')
  await make('links')
  const relations = new Map([...tables].map(([name, { table }]) => [name, typesOf(table.columns)]))
  for (const { table, line } of all)
    for (const { name, source } of table.checks)
      await compute({
        line,
        what: `${table.name}: the check ${bare(name ?? source)}`,
        readings: () => checkOf(source, relations.get(table.name) ?? new Map()),
        statement: (sql) =>
          `ALTER TABLE ${quoted(table.name)} ADD ${name === undefined ? '' : `CONSTRAINT ${quoted(bare(name))}`} CHECK (${sql})`,
      })
  for (const [name, { line, text }] of views) {
    const made = await compute({
      line,
      what: `the view ${name}`,
      readings: () => queryOf(uncommented(text), relations),
      statement: (sql) => `CREATE VIEW ${quoted(name)} AS ${sql}`,
    })
    if (made !== undefined) relations.set(name, made.columns)
  }
  progress.end()
  for (const { table, line } of all)
    for (const reason of table.left) left.push({ line, reason: `${table.name}: ${reason}` })
  return { tables: tables.size, rows, left: left.sort((a, b) => a.line - b.line) }
}

async function failureOf(client: pg.ClientBase, text: string): Promise<string | undefined> {
  await client.query('SAVEPOINT alopex_dump')
  try {
    await runOne(client, text)
    await client.query('RELEASE alopex_dump')
    return undefined
  } catch (error) {
    await client.query('ROLLBACK TO alopex_dump')
    return (error as Error).message
  }
}

/** Makes it from the first reading that the server accepts. Lists that reading's doubt, or why there is none. */
async function firstAccepted(
  client: pg.ClientBase,
  { line, what, readings, statement, otherwise = 'is left out' }: Computed,
  left: LeftOut[],
): Promise<Reading | undefined> {
  const failures: string[] = []
  let candidates: readonly Reading[] = []
  try {
    candidates = readings()
  } catch (error) {
    failures.push((error as Error).message)
  }
  for (const reading of candidates) {
    const failure = await failureOf(client, statement(reading.sql))
    if (failure === undefined) {
      if (reading.doubt !== undefined) left.push({ line, reason: `${what} ${reading.doubt}` })
      return reading
    }
    failures.push(failure)
  }
  left.push({ line, reason: `${what} ${otherwise}: ${failures[0]}` })
  return undefined
}

/** Returns the table as it was made. An expression that the server refuses does not cost the table its rows. */
async function create(
  { table, line }: Known,
  counters: ReadonlySet<string>,
  relationNames: ReadonlySet<string>,
  attempt: Attempt,
  compute: Compute,
): Promise<MysqlTable | undefined> {
  const own = quoted(table.name)
  const creating = (definitions: readonly string[]): string => `CREATE TABLE ${own} (${definitions.join(', ')})`
  const columns = [...table.columns]
  const definitions = columns.map(
    ({ name, type }) =>
      `${quoted(name)} ${type}${counters.has(`${table.name}.${name}`) ? identity(`${table.name}_${name}_seq`, relationNames) : ''}`,
  )
  for (const [i, column] of table.columns.entries()) {
    const { name, type, generated } = column
    if (generated === undefined) continue
    const defined = (sql: string): string => `${quoted(name)} ${type} GENERATED ALWAYS AS (${sql}) STORED`
    const made = await compute({
      line,
      what: `${table.name}: the generated column ${name}`,
      readings: () => generationOf(generated, column, columns),
      statement: (sql) => creating(definitions.with(i, defined(sql))),
      otherwise: "is an ordinary column, with the dump's values or else NULL",
    })
    if (made === undefined) continue
    definitions[i] = defined(made.sql)
    columns[i] = { ...column, isLeftOut: true }
    await attempt(line, `table ${table.name}`, `DROP TABLE ${own}`)
  }
  if (!(await attempt(line, `table ${table.name}`, creating(definitions)))) return undefined
  for (const { name, type, default: standard, computedDefault } of columns) {
    const what = `${table.name}: the default of ${name}`
    const statement = (sql: string): string => `ALTER TABLE ${own} ALTER ${quoted(name)} SET DEFAULT ${sql}`
    if (standard !== undefined) await attempt(line, what, statement(standard))
    if (computedDefault !== undefined)
      await compute({ line, what, readings: () => expressionOf(computedDefault, new Map(), type), statement })
  }
  return { ...table, columns }
}

/** The server avoids only the names of relations that are there already. It adds the same 1, and shortens a name that has no room for it. */
function identity(sequence: string, taken: ReadonlySet<string>): string {
  const isTaken = taken.has(sequence) && Buffer.byteLength(sequence) < 63
  return ` GENERATED BY DEFAULT AS IDENTITY${isTaken ? ` (SEQUENCE NAME ${quoted(freeName(`${sequence}1`, taken))})` : ''}`
}

async function schemaOf(path: string, progress: Progress, left: LeftOut[]) {
  // Defaults of TIMESTAMP columns are in the dump's zone too.
  const settings = new DumpSettings()
  const tables = new Map<string, Known & { readonly zoneSetting: string }>()
  const added: Known[] = []
  const counters = new Set<string>()
  const views = new Map<string, DumpStatement>()
  const renamed = new RenamedColumns()
  const misspelled = new Set<MysqlColumn>()
  const names = new DumpNames(await databaseOf(path))
  // mysqldump locks each table around its rows.
  let lockLine: number | undefined
  let unfinishedLine: number | undefined
  for await (const { text, line } of usualStatementsOf(path, (bytes) => progress.add(bytes))) {
    const statement = renamed.rewrite(opened(text), line)
    for (const name of names.follow(statement, line)) {
      tables.delete(name)
      views.delete(name)
    }
    const [head, into, list] = INSERT.exec(text) ?? []
    if (head !== undefined) {
      const table = tables.get(bare(into!))?.table
      if (table !== undefined)
        for (const column of misspelledEnums(table, text.slice(head.length), () => columnsListed(table, list, renamed)))
          misspelled.add(column)
      if (text === head || text.endsWith(',')) unfinishedLine ??= line
      continue
    }
    if (/^LOCK\b/i.test(statement)) lockLine = line
    else if (/^UNLOCK\b/i.test(statement)) lockLine = undefined
    if (OTHER_STRINGS.test(statement))
      left.push({ line, reason: `${statement.slice(0, 60)}: strings are read as UTF-8, with backslash escapes` })
    settings.follow(statement)
    if (statement === '' || NEEDLESS.test(statement) || names.deletesNothing(statement)) continue
    if (ONLY_NEXT_NUMBER.test(statement)) continue
    try {
      const counter = COUNTER.exec(statement)
      const more = addedBy(statement)
      const view = /^CREATE\b(?:(?!\bAS\b)[\s\S])*?\bVIEW\s+(`[^`]+`|\w+)\s+AS\s+([\s\S]*)$/i.exec(statement)
      if (/^CREATE TABLE\b/i.test(statement)) {
        const table = tableOf(statement)
        if (!tables.has(table.name)) tables.set(table.name, { table, line, zoneSetting: settings.zoneSetting })
      } else if (counter !== null) counters.add(`${bare(counter[1]!)}.${bare(counter[2]!)}`)
      else if (more !== undefined) {
        added.push({ table: more, line })
        for (const { name } of more.columns) left.push({ line, reason: `${more.name}: the added column ${name}` })
      } else if (view !== null) {
        const name = view[1]!.startsWith('`') ? bare(view[1]!) : view[1]!.toLowerCase()
        // It replaces its stand-in, and comes after the views before it.
        views.delete(name)
        views.set(name, { line, text: view[2]! })
      } else {
        const reason = `not taken: ${statement.slice(0, 60).replaceAll(/\s+/g, ' ')}`
        left.push({ line, reason, ...(CHANGES_ROWS.test(statement) && { isData: true }) })
      }
    } catch (error) {
      left.push({ line, reason: `not understood: ${(error as Error).message.split('\n')[0]!.slice(0, 200)}` })
    }
  }
  const cutLine = unfinishedLine ?? lockLine
  if (cutLine !== undefined)
    left.push({ line: cutLine, reason: 'the dump is cut off among the rows that begin here', isData: true })
  for (const { table } of tables.values())
    for (const column of table.columns) if (column.isCounter) counters.add(`${table.name}.${column.name}`)
  for (const [old, { name, line }] of renamed.names)
    left.push({ line, reason: `the name ${old} is a system column's: such columns are called ${name}` })
  return { tables, added, counters, views, names, renamed, misspelled }
}

async function insert(
  client: pg.ClientBase,
  { text, mayBeLatin1 }: UsualStatement,
  [head, name, list]: RegExpExecArray,
  tables: ReadonlyMap<string, Known>,
  renamed: RenamedColumns,
  settings: DumpSettings,
  numbering: Numbering,
  copier: RowCopier,
  tell: (remark: string) => void,
): Promise<Copied> {
  const table = tables.get(bare(name!))?.table
  if (table === undefined) throw new Error('there is no such table: the same dump has to make it')
  const columns = columnsListed(table, list, renamed)
  await numbering.beforeRows(table, columns)
  if (columns.some(({ kind }) => kind === 'instant')) await runOne(client, settings.zoneSetting)
  const isLatin1 = mayBeLatin1 && !isUtf8(text) && !areUtf8(rowsOf(text, head.length, columns, () => {}))
  const given = isLatin1 ? columns.map((column) => ({ ...column, isLatin1 })) : columns
  const rows = [...rowsOf(text, head.length, given, (remark) => tell(`${table.name}: ${remark}`))]
  // Rows that get their numbers here would get others, and text in another encoding is the whole dump's fault.
  const maySkip = rows.length > 1 && !numbering.numbers(table, columns) && (isUtf8(text) || areUtf8(rows))
  return await copier.copy(table.name, columns, rows, maySkip)
}

/** Bytes are in hex there, so only text counts. */
function areUtf8(rows: Iterable<string>): boolean {
  for (const row of rows) if (!isUtf8(row)) return false
  return true
}

const columnsListed = (table: MysqlTable, list: string | undefined, renamed: RenamedColumns): MysqlColumn[] =>
  list?.match(/(?:`[^`]*`|[^`,])+/g)?.map((each) => columnCalled(table, each.trim(), renamed)) ??
  table.columns.filter(({ isInvisible }) => !isInvisible)

/** MySQL does not tell capitals from small letters there. */
function columnCalled({ columns }: MysqlTable, written: string, renamed: RenamedColumns): MysqlColumn {
  const name = renamed.nameOf(utf8(unquoted(written)))
  const found = columns.find((column) => column.name.toLowerCase() === name.toLowerCase())
  if (found === undefined) throw new ConfigError(`there is no column ${name}`)
  return found
}

const HEAD_BYTES = 1 << 16

/** By their first bytes. PowerShell's > writes UTF-16, and has spoilt by then what is no ASCII. */
const NO_DUMPS: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:\xff\xfe|\xfe\xff|[^\0]\0[^\0]\0|\0[^\0]\0[^\0])/,
    'it is in UTF-16. Dump again with --result-file in place of >',
  ],
  [/^\s*<\?xml/, 'it is XML. Dump again without --xml'],
  [
    /^(?:PK\x03\x04|\x1f\x8b|BZh\d|\xfd7zXZ|7z\xbc\xaf|\x28\xb5\x2f\xfd|[^\0]+\0.*ustar)/s,
    'it is packed. Unpack it first',
  ],
]

/** The name that the dump gives its database. Throws for a file that holds no statements. */
export async function databaseOf(path: string): Promise<string | undefined> {
  const head = (await headOf(path, HEAD_BYTES)).toString('latin1')
  const [, why] = NO_DUMPS.find(([start]) => start.test(head.slice(0, 262))) ?? []
  if (why !== undefined) throw new ConfigError(`${path} cannot be read as a dump: ${why}`)
  const found = /^USE\s+(`[^`]+`|\w+)|^-- (?:Host: .*\s)?Database: *(\S+)\s*$/im.exec(head)
  return found === null ? undefined : bare((found[1] ?? found[2])!)
}
