/**
 * Statements that the catalog keeps as texts: a rule's actions, and a BEGIN ATOMIC body that changes data. The binder tells where such a
 * text names what; those places are written anew, with schemas when it is stored and with the new name when something is renamed.
 *
 *     insert into log (a) values (currval('s'))    →    insert into public.log (a) values (currval('public.s'))
 */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { type BindContext, bind, bindRuleAction, type Mention } from '../binder/binder.ts'
import { FIRST_USER_OID } from '../catalog/bootstrap.ts'
import type { Catalog, FunctionRow, RelationRow } from '../catalog/catalog.ts'
import { CLASS } from '../catalog/classes.ts'
import { quoteIdentifier, quoteQualified } from '../catalog/names.ts'
import { isStandard } from '../catalog/print/routine-text.ts'
import { parse } from '../parser/parser.ts'
import { type Token, tokensOf } from '../parser/tokens.js'
import { bodyStatements, routineContext } from '../routines/sql-language.ts'
import { notSupported, SqlError, sqlError } from '../types/error.ts'
import { PG_CATALOG } from '../types/oids.ts'
import { binder, current, type Ddl, update } from './context.ts'

/** A mention, with the schema and name that its object had then, and its place in the text in UTF-16 units. */
type Named = Mention & { readonly schema: string | undefined; readonly name: string; readonly at: number }

function nameOf(catalog: Catalog, { kind, object, column }: Mention): Pick<Named, 'schema' | 'name'> {
  const row = ROWS[kind](catalog, object)!
  if (column !== undefined) return { schema: undefined, name: catalog.relation(object)!.columns[column - 1]!.name }
  const isBare = kind === 'routine' || (row.namespace === PG_CATALOG && kind !== 'relation')
  return { schema: isBare ? undefined : catalog.namespace(row.namespace)!.name, name: row.name }
}
const ROWS: Record<Mention['kind'], (c: Catalog, object: Oid) => { name: string; namespace: Oid } | undefined> = {
  relation: (c, object) => c.relation(object),
  column: (c, object) => c.relation(object),
  regclass: (c, object) => c.relation(object),
  function: (c, object) => c.function(object),
  routine: (c, object) => c.function(object),
  type: (c, object) => c.typeRow(object),
  operator: (c, object) => c.operator(object),
}

/** `b.source` ends with `text`. */
function mentioned(b: BindContext, text: string, work: (b: BindContext) => void): Named[] {
  const mentions: Mention[] = []
  work({ ...b, mentions })
  const bytes = Buffer.from(b.source)
  return mentions
    .filter(({ kind, object }) => ROWS[kind](b.catalog, object) !== undefined)
    .map((each) => {
      const at = bytes.toString('utf8', 0, each.location).length - (b.source.length - text.length)
      return { ...each, ...nameOf(b.catalog, each), at }
    })
}

const isChange = (node: Node): boolean => 'InsertStmt' in node || 'UpdateStmt' in node || 'DeleteStmt' in node

function inAction(ddl: Ddl, table: RelationRow, text: string): Named[] {
  const parsed = parse(text)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  return mentioned({ ...binder(ddl), source: text }, text, (b) => {
    for (const { node } of parsed) if (isChange(node)) bindRuleAction(b, table, node)
  })
}

function inBody(ddl: Ddl, row: FunctionRow, body: string): Named[] {
  const { nodes, source } = bodyStatements(body)
  return mentioned(routineContext(ddl.session, row, source, row.argTypes), body, (b) => {
    for (const node of nodes) bind({ ...b, routine: { ...b.routine!, oid: row.oid } }, node)
  })
}

// ── Writing names anew ─────────────────────────────────────────────────────────────────────────────────────────

/** These bind otherwise inside OPERATOR(). */
const OWN_PRECEDENCE = new Set(['+', '-', '*', '/', '%', '^', '<', '>', '=', '<=', '>=', '<>'])

const spelled = ({ text, kind }: Token): string | undefined =>
  kind === 'word'
    ? text.replace(/[A-Z]/g, (letter) => letter.toLowerCase())
    : text.startsWith('"')
      ? text.slice(1, -1).replaceAll('""', '"')
      : undefined
const endOf = (token: Token): number => token.at + token.text.length

interface Edit {
  readonly from: number
  readonly to: number
  readonly text: string
}

/** undefined: something else stands there than the name. */
function editOf(
  text: string,
  tokens: readonly Token[],
  was: Named,
  now: Pick<Named, 'schema' | 'name'>,
): Edit | undefined {
  const first = tokens.findIndex(({ at }) => at === was.at)
  if (first < 0) return undefined
  let last = first
  while (tokens[last + 1]?.text === '.' && tokens[last + 2] !== undefined) last += 2
  const put = (token: Token | undefined, written: string, from = token?.at): Edit | undefined =>
    token && { from: from!, to: endOf(token), text: written }
  const isName = (token: Token): boolean => spelled(token) === was.name
  const whole = quoteQualified(now.schema, now.name)
  switch (was.kind) {
    case 'routine':
      return put(tokens[first], whole)
    case 'column':
      return put(tokens.slice(was.isLast === true ? last : first).find(isName), whole)
    case 'regclass':
      return tokens[first]!.text.startsWith("'") ? put(tokens[first], `'${whole.replaceAll("'", "''")}'`) : undefined
    case 'operator':
      return now.schema === undefined || OWN_PRECEDENCE.has(was.name) || !text.startsWith(was.name, was.at)
        ? undefined
        : { from: was.at, to: was.at + was.name.length, text: ` OPERATOR(${quoteIdentifier(now.schema)}.${now.name}) ` }
    case 'function':
      return isName(tokens[last]!) && tokens[last + 1]?.text === '(' ? put(tokens[last], whole, was.at) : undefined
    case 'type':
      return isName(tokens[last]!) ? put(tokens[last], whole, was.at) : undefined
    case 'relation': {
      // Where columns are called by the table's name, that stays as its alias.
      const isCalled = tokens.some((token, i) => isName(token) && tokens[i - 1]?.text !== '.')
      const alias =
        now.name !== was.name && was.isAliased !== true && isCalled ? ` AS ${quoteIdentifier(was.name)}` : ''
      return put(tokens[last], whole + alias, was.at)
    }
  }
}

function rewritten(catalog: Catalog, text: string, mentions: readonly Named[]): string {
  const tokens = [...tokensOf(text)].filter((token) => token.text.trim() !== '' && !token.text.startsWith('--'))
  const edits = mentions.flatMap((each) => editOf(text, tokens, each, nameOf(catalog, each)) ?? [])
  let result = text
  let done = text.length
  for (const edit of edits.sort((a, b) => b.from - a.from)) {
    if (edit.to > done) continue
    result = result.slice(0, edit.from) + edit.text + result.slice(edit.to)
    done = edit.from
  }
  return result
}

const qualified = (ddl: Ddl, text: string, mentions: readonly Named[]): string =>
  rewritten(
    ddl.editor,
    text,
    mentions.filter(({ schema }) => schema !== undefined),
  )

export const actionWithSchemas = (ddl: Ddl, table: RelationRow, text: string): string =>
  qualified(ddl, text, inAction(ddl, table, text))

/** `uses`: what its bound statements use, which have tables in the place of the views that they change. */
export function keptBody(
  ddl: Ddl,
  row: FunctionRow,
  uses: NonNullable<FunctionRow['uses']>,
): Required<Pick<FunctionRow, 'body' | 'uses'>> {
  const mentions = inBody(ddl, row, row.body!)
  const named = new Set(mentions.filter(({ kind }) => kind === 'relation').map(({ object }) => object))
  const missing = [...named]
    .filter((object) => object >= FIRST_USER_OID)
    .filter((object) => !uses.some((use) => use.classOid === CLASS.relation && use.object === object))
    .map((object) => ({ classOid: CLASS.relation, object, sub: 0 }))
  return { body: qualified(ddl, row.body!, mentions), uses: [...uses, ...missing] }
}

// ── Renaming ───────────────────────────────────────────────────────────────────────────────────────────────────

interface Kept {
  readonly key: string
  readonly what: string
  readonly text: string
  read(text: string): Named[]
  store(text: string): void
}

function* keptTexts(ddl: Ddl): Generator<Kept> {
  for (const table of ddl.editor.ownAll('relation'))
    for (const rule of table.rules ?? [])
      for (const [i, text] of rule.actions.entries())
        yield {
          key: `${rule.oid} ${i} ${text}`,
          what: `rule "${rule.name}" on "${table.name}"`,
          text,
          read: (now) => inAction(ddl, current(ddl, table.oid), now),
          store(now) {
            const row = current(ddl, table.oid)
            const rules = row.rules!.map((each) =>
              each.oid === rule.oid ? { ...each, actions: each.actions.map((old, j) => (i === j ? now : old)) } : each,
            )
            update(ddl, { ...row, rules })
          },
        }
  for (const row of ddl.editor.ownAll('function'))
    if (isStandard(row) && row.uses !== undefined)
      yield {
        key: `${row.oid} ${row.body!}`,
        what: `the body of "${row.name}"`,
        text: row.body!,
        read: (now) => inBody(ddl, ddl.editor.function(row.oid)!, now),
        store: (body) => ddl.editor.put('function', { ...ddl.editor.function(row.oid)!, body }),
      }
}

/** undefined: the text names something that is not there. */
function tryReading(kept: Kept, text: string): Named[] | undefined {
  try {
    return kept.read(text)
  } catch (error) {
    if (error instanceof SqlError && /^(42|3F|0A|22)/.test(error.code)) return undefined
    throw error
  }
}
const meaning = (mentions: readonly Named[]): string =>
  mentions.map(({ kind, object, column }) => `${kind} ${object} ${column}`).join()

/** Renames or moves something, in the kept texts too. One that would not mean the same afterwards stops it. */
export async function followedInTexts(ddl: Ddl, change: () => Promise<void>): Promise<void> {
  const before = [...keptTexts(ddl)].map((kept) => ({ kept, mentions: tryReading(kept, kept.text) }))
  await change()
  // While it waited for a lock, others may have dropped or replaced some.
  const present = new Set([...keptTexts(ddl)].map(({ key }) => key))
  for (const { kept, mentions } of before) {
    if (mentions === undefined || !present.has(kept.key)) continue
    const changed = mentions.filter((each) => {
      const { schema, name } = nameOf(ddl.editor, each)
      return schema !== each.schema || name !== each.name
    })
    // A new name may also take the place of another one, a parameter's for instance.
    const text = rewritten(ddl.editor, kept.text, changed)
    const after = tryReading(kept, text)
    if (after === undefined || meaning(after) !== meaning(mentions))
      throw notSupported(`a change of name that ${kept.what} cannot follow`)
    if (text !== kept.text) kept.store(text)
  }
}
