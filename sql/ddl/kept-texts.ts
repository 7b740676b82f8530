/**
 * Statements that the catalog keeps as texts: a rule's actions, and a BEGIN ATOMIC body that changes data. They go on meaning what they
 * meant when they were made. The binder tells where such a text names what, and what it took the rest for. A statement that may change
 * either reads the text before and after itself, and writes it anew (text-edits.ts) until both agree; where they will not, it is refused.
 *
 *     when it is stored         insert into log select * from t     →    insert into public.log select * from public.t
 *     alter table t add b int                                       →    insert into public.log select t.a from public.t
 */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { type BindContext, bind, bindRuleAction, type MeantColumn, type Mention, type Sense } from '../binder/binder.ts'
import { ownersPath } from '../binder/rewrite/rule-context.ts'
import { bodyStatements } from '../binder/routine-body.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, FunctionRow, RelationRow, RuleRow } from '../catalog/catalog.ts'
import { CLASS } from '../catalog/classes.ts'
import { isPrintable, isStandard } from '../catalog/print/routine-text.ts'
import { mayUseSchema, schemaDenied } from '../catalog/privileges/privileges.ts'
import type { CatalogView } from '../catalog/store/view.ts'
import { type ObjectAddress, references } from '../catalog/system-tables/virtual-depend.ts'
import { parse } from '../parser/parser.ts'
import type { Query } from '../plan/query.ts'
import { routineContext } from '../routines/sql-language.ts'
import { bindContext } from '../session/statement.ts'
import { notSupported, SqlError, sqlError } from '../types/error.ts'
import { PG_CATALOG } from '../types/oids.ts'
import type { Token } from '../types/text/tokens.js'
import type { Value } from '../types/value.ts'
import type { Ddl } from './context.ts'
import { requireUsageIn } from './privileges/type-usage.ts'
import {
  argumentEdits,
  columnEdits,
  type Edit,
  edited,
  literalEdit,
  type Name,
  type Named,
  nameEdit,
  operatorEdits,
  type Placed,
  titleEdit,
  wordsOf,
} from './text-edits.ts'
import { dependsOnSession, type Literal, namesIn, plainContext, plainEdit } from './text-literals.ts'

// ── Reading ────────────────────────────────────────────────────────────────────────────────────────────────────

interface Meaning {
  /** As they were written: no rule is applied, and no view gives way to its table. */
  readonly queries: readonly Query[]
  readonly names: readonly Named[]
  readonly columns: readonly Placed<Extract<Sense, { columns: unknown }>>[]
  readonly literals: readonly Placed<Extract<Sense, { kind: 'literal' }>>[]
  readonly titles: readonly Placed<Extract<Sense, { kind: 'title' }>>[]
  /** Each with the names that it held then. */
  readonly constants: readonly Placed<Literal & { readonly named: string }>[]
}
/** What a stored text is read under: another catalog than the session's, and schemas behind those of its owner. */
interface Under {
  readonly catalog?: Catalog
  readonly behind?: readonly Oid[]
}
type Reader = (b: BindContext) => BindContext

/** It may be anybody's: the session's path must not lend it functions, nor may its domains' checks run with the session's rights. */
const asStored =
  (owner: Oid, uses: readonly ObjectAddress[], { catalog, behind = [] }: Under): Reader =>
  (own) => {
    const b = { ...own, catalog: catalog ?? own.catalog }
    const { settings, transactionTimestamp } = own.typeContext
    const names = own.typeContext.names!
    const searchPath = [...new Set([...ownersPath(b, owner, uses), ...behind])]
    const type = (each: Oid) => own.typeContext.type(each)
    return {
      ...b,
      searchPath,
      storedUses: new Set(uses.map(({ object }) => object)),
      typeContext: { settings, transactionTimestamp, names, searchPath, type, checkDomain() {} },
    }
  }

function nameOf(catalog: Catalog, { kind, object, column }: Mention): Name {
  const row = ROWS[kind](catalog, object)!
  if (column !== undefined) return { schema: undefined, name: catalog.relation(object)!.columns[column - 1]!.name }
  const isBare = kind === 'routine' || kind === 'key' || (row.namespace === PG_CATALOG && kind !== 'relation')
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
  key: (c, object) => c.relation(object),
}

/** `b.source` ends with `text`. */
function meaningOf(ddl: Ddl, b: BindContext, text: string, work: (b: BindContext) => Query[]): Meaning {
  const mentions: (Mention | Sense)[] = []
  const queries = work({ ...b, mentions })
  const bytes = Buffer.from(b.source)
  const placed = mentions.map((each) => {
    const before = each.location < 0 ? -1 : bytes.toString('utf8', 0, each.location).length
    return { ...each, at: before - (b.source.length - text.length) }
  })
  return {
    queries,
    names: placed
      .filter((each) => 'object' in each)
      .filter(({ kind, object }) => ROWS[kind](b.catalog, object) !== undefined)
      .map((each) => ({ ...each, ...nameOf(b.catalog, each) })),
    columns: placed.filter((each) => 'columns' in each),
    literals: placed.filter((each) => each.kind === 'literal'),
    titles: placed.filter((each) => each.kind === 'title'),
    constants: placed
      .filter((each) => each.kind === 'constant')
      .map((each) => ({ ...each, named: namesIn(ddl, b.catalog, each) })),
  }
}

function actionNodes(text: string): Node[] {
  const parsed = parse(text)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  return parsed.map(({ node }) => node)
}

function inAction(ddl: Ddl, table: RelationRow, text: string, reader: Reader = (b) => b): Meaning {
  const nodes = actionNodes(text)
  return meaningOf(ddl, reader(bindContext(ddl.session, text, [], true)), text, (b) =>
    nodes.flatMap((node) => ('NotifyStmt' in node ? [] : bindRuleAction(b, table, node))),
  )
}

function inBody(ddl: Ddl, row: FunctionRow, body: string, reader: Reader = (b) => b): Meaning {
  const { nodes, source } = bodyStatements(body)
  return meaningOf(ddl, reader(routineContext(ddl.session, row, source, row.argTypes)), body, (b) =>
    nodes.map((node) => bind({ ...b, routine: { ...b.routine!, oid: row.oid } }, node)),
  )
}

// ── Storing ────────────────────────────────────────────────────────────────────────────────────────────────────

function nameEdits(catalog: Catalog, text: string, names: readonly Named[]): Edit[] {
  const tokens = wordsOf(text)
  return names.flatMap((each) => nameEdit(text, tokens, each, nameOf(catalog, each)) ?? [])
}

/** With schemas, and with literals as every session reads them. */
function qualified(ddl: Ddl, text: string, { names, constants }: Meaning, treeOf: (text: string) => unknown): string {
  const inSchemas = names.filter(({ schema }) => schema !== undefined)
  const unsure = constants.filter((each) => dependsOnSession(ddl, each))
  // BETWEEN may read one literal as two types.
  const plain = unsure.filter(({ at, type }) => unsure.every((other) => other.at !== at || other.type === type))
  const pinned = plain.flatMap((each) => plainEdit(ddl, text, each))
  const operators = operatorEdits(text, names, treeOf)
  return edited(text, [...nameEdits(ddl.editor, text, inSchemas), ...operators, ...pinned])
}

/** Bound statements do not name the columns that they write, nor the operators and constraints in the target of ON CONFLICT. */
function withNamed(catalog: Catalog, bound: readonly ObjectAddress[], meanings: readonly Meaning[]): ObjectAddress[] {
  const named = meanings.flatMap(({ names, columns }) => [
    ...names
      .filter(({ kind }) => kind === 'relation' || kind === 'column')
      .map(({ object, column = 0 }) => ({ object, sub: column })),
    ...columns
      .flatMap((each) => each.columns)
      .flatMap(({ relation, number }) =>
        relation !== undefined && number > 0 ? { object: relation, sub: number } : [],
      ),
  ])
  const all = [
    ...bound,
    ...meanings
      .flatMap(({ names }) => names)
      .filter(({ kind, schema }) => kind === 'operator' && schema !== undefined)
      .map(({ object }) => ({ classOid: CLASS.operator, object, sub: 0 })),
    ...meanings
      .flatMap(({ names }) => names)
      .filter(({ kind }) => kind === 'key')
      .map(({ object }) => ({ classOid: CLASS.constraint, object: constraintOf(catalog, object), sub: 0 })),
    ...named.filter(({ object }) => object >= FIRST_USER_OID).map((each) => ({ classOid: CLASS.relation, ...each })),
  ]
  // A column stands for its table.
  const withColumns = new Set(all.filter(({ sub }) => sub !== 0).map(({ object }) => object))
  const needed = all.filter(({ object, sub }) => sub !== 0 || !withColumns.has(object))
  return [...new Map(needed.map((each) => [`${each.classOid} ${each.object} ${each.sub}`, each])).values()]
}

function constraintOf(catalog: Catalog, index: Oid): Oid {
  const keys = catalog.relation(catalog.relation(index)!.index!.table)!.constraints
  return keys.find((each) => each.index === index && each.type !== 'f')!.oid
}

/** Throws 42501: its maker has to have USAGE on its types and the schemas of what it calls, and nobody is asked later. */
export function actionWithSchemas(ddl: Ddl, table: RelationRow, text: string): string {
  const meaning = inAction(ddl, table, text)
  requireUsageIn(ddl, meaning.queries)
  requireSchemas(ddl, meaning)
  return qualified(ddl, text, meaning, actionNodes)
}

function requireSchemas({ editor, session }: Ddl, { names }: Meaning): void {
  for (const { kind, object } of names) {
    const namespace = kind === 'function' || kind === 'operator' ? ROWS[kind](editor, object)!.namespace : PG_CATALOG
    if (namespace !== PG_CATALOG && !mayUseSchema(editor, session.userOid, namespace))
      throw sqlError('42501', schemaDenied(editor, namespace))
  }
}

/** What it uses itself: not what lies behind the views that it changes, or in the rules that it sets off. */
export function usesOfRule(ddl: Ddl, table: RelationRow, { actions, when }: RuleRow): ObjectAddress[] {
  const meanings = actions.map((text) => inAction(ddl, table, text))
  const trees = [when, meanings.map(({ queries }) => queries)]
  const bound = references(ddl.editor, trees, undefined).filter(({ object }) => object !== table.oid)
  return withNamed(ddl.editor, bound, meanings).filter(({ object, sub }) => object !== table.oid || sub !== 0)
}

/** Like a rule, a body depends only on what it uses itself. */
export function keptBody(ddl: Ddl, row: FunctionRow): Required<Pick<FunctionRow, 'body' | 'uses'>> {
  const meaning = inBody(ddl, row, row.body!)
  requireSchemas(ddl, meaning)
  const bound = references(ddl.editor, meaning.queries, undefined)
  return {
    body: qualified(ddl, row.body!, meaning, (body) => bodyStatements(body).nodes),
    uses: withNamed(ddl.editor, bound, [meaning]),
  }
}

// ── Following ──────────────────────────────────────────────────────────────────────────────────────────────────

/** What a value is after a label of an enum has been renamed. */
export type Relabel = (type: Oid, value: Value) => Value

/** Renames or moves something, in the kept texts too. One that would not mean the same afterwards stops it. */
export async function followedInTexts(ddl: Ddl, change: () => Promise<void> | void, relabel?: Relabel): Promise<void> {
  const { editor } = ddl
  const before = new Map([...keptTexts(ddl, editor)].map((kept) => [kept.key, tryReading(kept, kept.text, {})]))
  const mark = editor.mark()
  await change()
  const { names } = touchedSince(ddl, mark)
  // While it waited for a lock, others may have dropped or replaced some.
  for (const kept of [...keptTexts(ddl, editor)]) {
    const meant = before.get(kept.key)
    if (meant !== undefined && !follow(ddl, kept, meant, { under: {}, relabel, isTouched: (name) => names.has(name) }))
      throw notSupported(`a change of name that ${kept.what} cannot follow`)
  }
}

/** After any statement: what it has added or dropped since `mark` leaves the kept texts their meaning, or stops it. */
export function holdTexts(ddl: Ddl, mark: number): void {
  const { editor } = ddl
  const { names, reshaped, rivals, hasCast } = touchedSince(ddl, mark)
  if (reshaped.length === 0 && rivals.length === 0 && !hasCast) return
  const words = [...reshaped, ...rivals].map(({ name }) => name.replaceAll('"', '""').toLowerCase())
  const objects = new Set(reshaped.flatMap(({ oid, rowType }) => [oid, rowType]))
  const concerned = [...keptTexts(ddl, editor)].filter(({ text, uses }) => {
    const lower = text.toLowerCase()
    return hasCast || words.some((word) => lower.includes(word)) || uses.some((object) => objects.has(object))
  })
  if (concerned.length === 0) return
  const catalog = editor.before(mark)
  const earlier = new Map([...keptTexts(ddl, catalog)].map((kept) => [kept.key, kept]))
  // Whoever calls may have the newcomer's schema in the path.
  const behind = rivals.map(({ namespace }) => namespace)
  const isTouched = (name: string): boolean => hasCast || names.has(name)
  for (const kept of concerned) {
    const was = earlier.get(kept.key)
    const meant = was && tryReading(was, was.text, { catalog, behind })
    if (meant !== undefined && !follow(ddl, kept, meant, { under: { behind }, isTouched }))
      throw notSupported(`a change that ${kept.what} cannot follow`, { hint: 'Drop it first, and create it again.' })
  }
}

interface Touched {
  /** Of columns, functions and operators that have come, gone or been renamed. */
  readonly names: Set<string>
  /** Relations that have gained or lost columns. */
  readonly reshaped: RelationRow[]
  /** Functions and operators that a call may now take for another of their name. */
  readonly rivals: { readonly name: string; readonly namespace: Oid }[]
  hasCast: boolean
}

function touchedSince({ editor }: Ddl, mark: number): Touched {
  const touched: Touched = { names: new Set(), reshaped: [], rivals: [], hasCast: false }
  for (const { kind, row, old } of editor.changes.slice(mark)) {
    if (row === undefined) continue
    if (kind === 'cast') touched.hasCast ||= old === undefined
    else if (kind === 'function' || kind === 'operator') {
      const [now, was] = [row as FunctionRow, old as FunctionRow | undefined]
      touched.names.add(now.name).add((was ?? now).name)
      if (was === undefined || was.argDefaults !== now.argDefaults) touched.rivals.push(now)
    } else if (kind === 'relation' && old !== undefined) {
      const [now, was] = [row as RelationRow, old as RelationRow]
      for (const [i, { name, dropped }] of now.columns.entries()) {
        const before = was.columns[i]
        if (before?.name !== name) touched.names.add(name).add(before?.name ?? name)
        if (before?.dropped !== dropped) touched.reshaped.push(now)
      }
    }
  }
  return touched
}

interface Kept {
  readonly key: string
  readonly what: string
  readonly text: string
  /** The function whose body it is. */
  readonly routine?: string
  readonly uses: readonly Oid[]
  read(text: string, under: Under): Meaning
  store(text: string): void
}

function* keptTexts(ddl: Ddl, catalog: CatalogView): Generator<Kept> {
  const { editor } = ddl
  for (const table of catalog.objects.local.ruled())
    for (const rule of table.rules ?? [])
      for (const [i, text] of rule.actions.entries())
        yield {
          key: `${rule.oid} ${i} ${text}`,
          what: `rule "${rule.name}" on "${table.name}"`,
          text,
          uses: [table.oid, ...rule.uses.map(({ object }) => object)],
          read: (now, under) => inAction(ddl, table, now, asStored(table.owner, rule.uses, under)),
          store(now) {
            const row = editor.relation(table.oid)!
            const rules = row.rules!.map((each) =>
              each.oid === rule.oid ? { ...each, actions: each.actions.map((old, j) => (i === j ? now : old)) } : each,
            )
            editor.put('relation', { ...row, rules })
          },
        }
  for (const row of catalog.ownAll('function'))
    if (isStandard(row) && (row.uses !== undefined || row.statements?.every(isPrintable) === false))
      yield {
        key: `${row.oid} ${row.body!}`,
        what: `the body of "${row.name}"`,
        text: row.body!,
        routine: row.name,
        uses: [...row.argTypes, ...(row.uses ?? []).map(({ object }) => object)],
        read: (now, under) => inBody(ddl, row, now, asStored(row.owner, row.uses ?? [], under)),
        store: (body) => editor.put('function', { ...editor.function(row.oid)!, body }),
      }
}

/** undefined: the text names something that is not there. */
function tryReading(kept: Kept, text: string, under: Under): Meaning | undefined {
  try {
    return kept.read(text, under)
  } catch (error) {
    if (error instanceof SqlError && /^(42|3F|0A|22)/.test(error.code)) return undefined
    throw error
  }
}

interface Following {
  readonly under: Under
  readonly relabel?: Relabel | undefined
  isTouched(name: string): boolean
}

/** Stores the first wording that means what was meant: with new names and labels, then more and more spelled out. False: none does. */
function follow(ddl: Ddl, kept: Kept, meant: Meaning, { under, relabel, isTouched }: Following): boolean {
  const { editor } = ddl
  const context = plainContext(ddl, editor)
  const tokens = wordsOf(kept.text)
  const printed = (type: Oid, value: Value): string => (value === null ? '' : editor.type(type).output(value, context))
  const renamed = meant.names.filter((each) => {
    const { schema, name } = nameOf(editor, each)
    return schema !== each.schema || name !== each.name
  })
  const labels = meant.literals.flatMap(({ at, type, value }) => {
    const next = relabel === undefined ? value : relabel(type, value)
    return next === value ? [] : literalEdit(kept.text, at, printed(type, next))
  })
  const inLiterals = meant.constants
    .filter((each) => namesIn(ddl, editor, each) !== each.named)
    .flatMap((each) => plainEdit(ddl, kept.text, each))
  const hasLabels = ({ literals }: Meaning): boolean =>
    relabel === undefined ||
    meant.literals.every(({ type, value }, i) => {
      const now = literals[i]
      return now?.type === type && printed(type, now.value) === printed(type, relabel(type, value))
    })
  const references = meant.columns
    .filter(({ kind, columns }) => kind === 'reference' && isTouched(columns[0]!.name))
    .flatMap((each) => columnEdits(tokens, each, kept.routine))
  const stars = meant.columns
    .filter(({ kind }) => kind === 'star')
    .flatMap((each) => columnEdits(tokens, each, undefined))
  const calls = meant.names
    .filter(({ name }) => isTouched(name))
    .flatMap((each) => {
      if (each.kind === 'function') return argumentEdits(editor, tokens, each.at, editor.function(each.object)!)
      if (each.kind !== 'operator' || each.schema !== undefined) return []
      return nameEdit(kept.text, tokens, each, { schema: 'pg_catalog', name: each.name }) ?? []
    })
  const needed = [...nameEdits(editor, kept.text, renamed), ...labels, ...inLiterals]
  const titles = titleEdits(editor, tokens, meant, renamed)
  const spellings = [[], references, [...references, ...stars], calls]
  const wordings = [titles, []].flatMap((first) =>
    spellings.map((more) => edited(kept.text, [...first, ...needed, ...more])),
  )
  const text = [...new Set(wordings)].find((each) => {
    const now = tryReading(kept, each, under)
    return now !== undefined && hasSameNames(meant, now) && hasSameColumns(meant, now) && hasLabels(now)
  })
  if (text !== undefined && text !== kept.text) kept.store(text)
  return text !== undefined
}

/** Output columns keep what they were called where that came from something that has been renamed. */
function titleEdits(catalog: Catalog, tokens: readonly Token[], meant: Meaning, renamed: readonly Named[]): Edit[] {
  const nameNow = ({ relation, number, name }: MeantColumn): string =>
    (relation && catalog.relation(relation)?.columns.find((each) => each.number === number && !each.dropped)?.name) ||
    name
  const stars = meant.columns.filter(({ kind }) => kind === 'star')
  const gone = new Set(renamed.filter((each) => nameOf(catalog, each).name !== each.name).map(({ name }) => name))
  return meant.titles.flatMap(({ at, name }) => {
    const star = stars.find((each) => each.at === at)
    if (star === undefined) return gone.has(name) ? titleEdit(tokens, at, name) : []
    const column = star.columns.find((each) => each.name === name)
    return column === undefined || nameNow(column) === name ? [] : columnEdits(tokens, star, undefined, nameNow)
  })
}

/** What is spelled out names more: columns for `*`, types for arguments. */
function hasSameNames(meant: Meaning, now: Meaning): boolean {
  let found = 0
  for (const { kind, object, column } of now.names) {
    const next = meant.names[found]
    if (next?.kind === kind && next.object === object && next.column === column) found++
  }
  return found === meant.names.length
}

function hasSameColumns(meant: Meaning, now: Meaning): boolean {
  const before = meant.columns.flatMap(({ columns }) => columns)
  const after = now.columns.flatMap(({ columns }) => columns)
  // Only tables and views keep their columns' numbers.
  const isSame = (a: MeantColumn, b: MeantColumn): boolean =>
    a.source === b.source &&
    (a.number === b.number || (a.relation === undefined && a.number !== 0 && a.name === b.name))
  return before.length === after.length && before.every((each, i) => isSame(each, after[i]!))
}
