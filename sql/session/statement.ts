/**
 * A statement from text to something that can run. It is kept (statement-cache.ts); under a newer catalog it is bound
 * anew when it is next used, or only compiled anew if the change did not concern it (grounds.ts).
 *
 *     text → parse → bind → plan → compile        each step at most once while the catalog stays the same
 */

import type { Node } from '@pgsql/types'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { type BindContext, bind, isQuery, outputColumns, type Reader, secured } from '../binder/binder.ts'
import type { BodyBinder } from '../binder/rewrite/written-out.ts'
import type { BodyReader } from '../binder/routine-body.ts'
import type { Catalog, FunctionRow, TypeRow } from '../catalog/catalog.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { BACKUP_FUNCTION_OIDS, CLUSTER_FUNCTION_OIDS, RANGE_FUNCTION_OIDS } from '../catalog/system-tables/own-views.ts'
import { type Origin, originOf } from '../catalog/types/carried.ts'
import { jsonCastsBehind } from '../catalog/types/json-casts.ts'
import { chooseMode, compileEnv, compilePlan } from '../executor/executor.ts'
import {
  constantError,
  constantFold,
  constantTester,
  type FoldNotes,
  givenConstants,
  givenError,
  presentValue,
} from '../executor/expression/evaluate.ts'
import { isRunBySession } from '../executor/expression/functions.ts'
import type { Operator } from '../executor/operator.ts'
import { catalogEditOf } from '../parser/catalog-edit.ts'
import { tagOf } from '../parser/parser.ts'
import type { Expression } from '../plan/expression.ts'
import type { PlannedStatement, TableLock } from '../plan/plan.ts'
import type { ColumnInfo, Query } from '../plan/query.ts'
import { some } from '../plan/walk.ts'
import type { TableSizes } from '../planner/level.ts'
import { plan } from '../planner/planner.ts'
import { passNode, withInterludes } from '../types/deadline.ts'
import { SqlError, sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import type { TypeContext } from '../types/type.ts'
import type { Value } from '../types/value.ts'
import { type Accesses, checkAccess, type ViewAccess, type Wanted } from './access.ts'
import type { SessionContext } from './call-context.ts'
import { Fitting, type Peek, peeksOf, variantOf } from './fitted-plans.ts'
import { type Grounded, grounded } from './grounds.ts'
import { withFunctionsInlined } from './inlining.ts'
import { type LocksFor, partitionLocks } from './partition-locks.ts'
import { type PointRead, pointRead } from './point.ts'
import { type Assumed, RecentFits } from './recent-fits.ts'
import { selectInto } from './select-into.ts'
import type { Field } from './session.ts'
import { DISABLED_RULES, rulesIn } from './settings/planner.ts'
import type { SessionSettings } from './settings/settings.ts'
import { refuseStrayParameters } from './stray-parameters.ts'

/** Plans a statement may have by its parameters' values. */
const VARIANTS_MAX = 20

export interface PreparedQuery {
  readonly query: Query
  readonly planned: PlannedStatement
  /** Where a run needs fewer locks than the plan has. */
  readonly locksFor: LocksFor | undefined
  /** Its plan holds large values, such as `repeat('x', 100000000)` makes. */
  readonly isLarge: boolean
  /** It fails before it begins. Described it can be. */
  readonly failure: SqlError | undefined
  /** What its parameters make constant, and may refuse. */
  readonly given: readonly Expression[]
  readonly fields: readonly Field[] | undefined
  readonly operator: Operator
  readonly isRepeated: boolean
  /** The shortest way, for a look-up of one row. */
  readonly point: PointRead | undefined
  readonly parameterTypes: readonly Oid[]
  readonly parameterUnits: ParameterUnits
  readonly relationsUsed: ReadonlySet<Oid>
  readonly accesses: Accesses
  readonly viewAccesses: readonly ViewAccess[]
  readonly catalogVersion: number
  /** What it is compiled under: its parameters have to be of that, and its rows are. */
  readonly catalog: Catalog
  readonly origin: Origin | undefined
  /** Those that chose its statement's cache, unless they changed between finding the statement and planning it. */
  readonly searchPath: readonly Oid[]
  readonly planning: string
  /** Settings the statement's literals were read under; undefined: they do not matter. */
  readonly settingsEpoch: number | undefined
  readonly labels: BindContext['labels']
  /** Comparisons whose parameters decide which plan is best. */
  readonly peeks: readonly Peek[]
  /** Calls a function that waits (pg_sleep …): its rows are held back until it is complete. */
  readonly suspends: boolean
  /** Calls a user's function, which may read any table. */
  readonly callsRoutine: boolean
  /** A materialized view among its relations has no rows yet: it may be planned, not run. */
  readonly unpopulated: string | undefined
  /** Planned with the policies that hold for this role; undefined: there are none. */
  readonly reader: Reader | undefined
  /** Bound with the clock in it ('now'): for one execution only. */
  readonly once: boolean
  /** Binds and plans a query inside another statement once more, under the catalog as it is then. */
  readonly again?: () => PreparedQuery
}

/** What decides about the meaning of literals ('01/02/2003', 'now') and of `= NULL`. */
export type Reading = Pick<TypeContext, 'settings' | 'transactionTimestamp'>

export interface Statement {
  readonly node: Node
  readonly tag: string
  /** It is bound and planned; else a utility runs it. */
  readonly isQuery: boolean
  /** For pg_stat_activity, logs and positions. */
  readonly text: string
  /** The whole string the locations in `node` count from. */
  readonly source: string
  readonly givenTypes: readonly Oid[]
  /** Of the query or call inside a statement that is no query itself. */
  readonly parameterUnits?: ParameterUnits
  /** Names for its parameters: PL/pgSQL's variables. */
  readonly variables?: NonNullable<BindContext['variables']>
  /** The same for a statement of an SQL function. */
  readonly routine?: NonNullable<BindContext['routine']>
  /** A DECLARE that stands for PL/pgSQL's OPEN, whose query may write. */
  readonly isOpened?: boolean
  /** That query as the function has planned it. */
  readonly keptPlan?: PreparedQuery | undefined
  /** OPEN or FETCH in a function that is not volatile: it writes nothing, and takes no snapshot of its own. */
  readonly readsAsCaller?: boolean
  /** A trigger's transition tables. */
  readonly transitions?: BindContext['transitions']
  /** How it is read whenever it is bound; absent: as the session's settings and clock are then. */
  readonly reading?: Reading | undefined
  /** The labels and attributes that its literals mean, whatever becomes of their types. */
  readonly labels?: BindContext['labels']
  prepared: PreparedQuery | undefined
  /** The same with other plans, by what literals or parameters select (fitted-plans.ts). */
  variants?: Map<string, Statement>
  /** Takes it out of the cache that all sessions share. */
  forget?: () => void
  /** Times it was bound, to choose between walking and generated code. */
  uses: number
}

export interface StatementHost {
  readonly catalog: Catalog
  readonly searchPath: readonly Oid[]
  readonly settings: SessionSettings
  readonly context: SessionContext
  readonly sizes: TableSizes
  readonly tempNamespace: Oid
  readonly strings: BodyReader
  readonly transaction?: { readonly txn: { readonly hasBeneath: boolean } | undefined }
  /** Makes its deadline the one that holds. */
  takeTurn?(): void
  /** Throws Suspend while another transaction has one of them to itself. */
  awaitAlterations?(relations: Iterable<Oid>): void
}

const CONSTANT_BYTES_MAX = 256 << 10

export const isQueryNode = (node: Node): boolean => isQuery(node) && catalogEditOf(node) === undefined

export function makeStatement(parsed: Node, text: string, source: string, types: readonly Oid[]): Statement {
  refuseStrayParameters(parsed, source)
  const node = selectInto(parsed)
  return {
    node,
    tag: tagOf(node),
    isQuery: isQueryNode(node),
    text,
    source,
    givenTypes: types,
    prepared: undefined,
    uses: 0,
  }
}

/**
 * As what PREPARE and a named Parse keep: DateStyle, TimeZone, array_nulls, transform_null_equals and the others that it was
 * read under go on to hold for it. What functions and output look at follows the session.
 */
export function readOnce(host: StatementHost, statement: Statement): Statement {
  const { settingsEpoch, labels } = statement.prepared ?? {}
  if (settingsEpoch === undefined && labels === undefined) return statement
  const { variants: _, ...own } = statement
  return { ...own, labels, reading: settingsEpoch === undefined ? statement.reading : readingNow(host) }
}

/** How literals are read now, to be kept. */
export function readingNow({ context: { settings, transactionTimestamp } }: Pick<StatementHost, 'context'>): Reading {
  return { settings: { ...settings }, transactionTimestamp }
}

/** The session's context, but for how literals are read. */
function contextOf({ context }: StatementHost, reading: Reading | undefined): TypeContext {
  if (reading === undefined) return context
  const { names, searchPath } = context
  return {
    ...reading,
    names,
    searchPath,
    type: (type) => context.type(type),
    checkDomain: (domain, value) => context.checkDomain(domain, value),
  }
}

export function bindContext(
  host: StatementHost,
  source: string,
  types: readonly Oid[],
  fixed: boolean,
  reading?: Reading,
): BindContext {
  host.takeTurn?.()
  return {
    catalog: host.catalog,
    searchPath: host.searchPath,
    user: host.context.userOid,
    typeContext: contextOf(host, reading),
    source,
    parameters: [...types],
    parametersFixed: fixed,
    parameterUnits: new Map(),
    dependsOnSettings: false,
    dependsOnClock: false,
    relationsUsed: new Set(),
    accesses: new Map(),
    viewAccesses: [],
    fold: (e) => constantFold(e, host.catalog, host.context),
    notice: (severity, code, message) => host.context.notice(severity, code, message),
  }
}

export const bodyBinder = (host: StatementHost): BodyBinder => ({
  catalog: host.catalog,
  strings: host.strings,
  contextFor: (source, parameters) => bindContext(host, source, parameters, true),
})

/** Ready to run under the catalog as it is now. `parameters`: false when the protocol gives none (a simple query). */
export function prepareQuery(
  host: StatementHost,
  statement: Statement,
  parameters: boolean,
  peek?: readonly Value[],
): PreparedQuery {
  const known = statement.prepared
  if (known !== undefined && isCurrent(host, statement, known)) {
    checkAllowed(host, known, known.query)
    return known
  }
  const make = (): PreparedQuery => {
    const context = bindContext(host, statement.source, statement.givenTypes, !parameters, statement.reading)
    if (statement.labels !== undefined) context.labels = new Map(statement.labels)
    const b = statement.variables === undefined ? context : { ...context, variables: statement.variables }
    return planQuery(host, b, bindSettled(host, b, statement.node), statement.uses++ > 0 || parameters, peek)
  }
  // Most statements never see the catalog change, and are spared noting what they rest on.
  const hasSeenChange = known !== undefined && known.catalogVersion !== host.catalog.version
  const prepared = withInterludes(() => (hasSeenChange ? (carriedOver(host, known) ?? toLast(host, make)) : make()))
  statement.prepared = prepared
  if (prepared.isLarge) statement.forget?.()
  return prepared
}

/** What does not fit a table now may fit it once the migration that has locked it is committed. */
export function bindSettled(host: StatementHost, b: BindContext, node: Node): Query {
  try {
    return bind(b, node)
  } catch (error) {
    if (error instanceof SqlError && /^(42|22)/.test(error.code)) host.awaitAlterations?.(b.relationsUsed)
    throw error
  }
}

const grounds = new WeakMap<PreparedQuery, Grounded<PreparedQuery>['holds']>()

/** `make` binds and plans a query, which `carriedOver` can then bring to later catalogs. */
export function toLast(host: StatementHost, make: () => PreparedQuery): PreparedQuery {
  const { made, holds } = grounded(host, make, tablesWeighed)
  grounds.set(made, holds)
  return made
}

/** The same for all that `carriedOver` makes of one plan: a key for what follows from the plan alone. */
export const lineageOf = (prepared: PreparedQuery): object => grounds.get(prepared) ?? prepared

export const tablesWeighed = ({ planned, point }: PreparedQuery): readonly Oid[] =>
  point === undefined ? planned.reads : []

/** The same plan under the present catalog; undefined: it has to be made anew. */
export function carriedOver(host: StatementHost, known: PreparedQuery): PreparedQuery | undefined {
  const holds = grounds.get(known)
  const prepared = holds?.(host) ? compiledAnew(host, known) : undefined
  if (prepared !== undefined) grounds.set(prepared, holds!)
  return prepared
}

/** The same for a plan whose grounds are known to hold. Operators belong to the catalog that they were compiled under. */
export function compiledAnew(host: StatementHost, known: PreparedQuery): PreparedQuery | undefined {
  if (known.once || !hasSamePolicies(known, host)) return undefined
  host.takeTurn?.()
  const { catalog } = host
  // Copies, since what others have compiled of a query or a plan is kept with it.
  const query = { ...known.query }
  const planned = { ...known.planned, plan: { ...known.planned.plan } }
  const env = compileEnv(catalog.steady(), chooseMode(planned.plan, known.isRepeated))
  const prepared: PreparedQuery = {
    ...known,
    query,
    planned,
    locksFor: known.locksFor && partitionLocks(catalog, planned, known.relationsUsed),
    fields: known.fields && fieldsOf(catalog, query, outputColumns(query)),
    operator: compilePlan(planned.plan, env),
    point: known.point && pointRead(planned, env),
    catalogVersion: catalog.version,
    catalog: env.catalog,
    origin: known.origin && { ...known.origin, catalog: env.catalog },
  }
  const [fitting, byKey] = [fittings.get(known), distinctByKey.get(known.planned.plan)]
  if (fitting !== undefined) fittings.set(prepared, { ...fitting, recent: new RecentFits() })
  if (byKey !== undefined) distinctByKey.set(planned.plan, byKey)
  return prepared
}

/**
 * The statement, ready to run with parameters of the types that were found for them once. The client writes them so, whatever has
 * become of the columns since. Others who share the statement have it with today's types, so this may be a copy.
 */
export function withParameterTypes(host: StatementHost, statement: Statement, types: readonly Oid[]): Statement {
  try {
    if (hasTypes(prepareQuery(host, statement, true), types)) return statement
  } catch (error) {
    // Types may no longer be found from the text. Any other mistake comes again below.
    if (!(error instanceof SqlError) || !error.code.startsWith('42')) throw error
  }
  const { variants: _, ...same } = statement
  const own: Statement = { ...same, givenTypes: types, prepared: undefined }
  prepareQuery(host, own, true)
  return own
}

export const hasTypes = ({ parameterTypes }: PreparedQuery, types: readonly Oid[]): boolean =>
  parameterTypes === types || parameterTypes.every((type, i) => type === types[i])

/** Whether what the statement was prepared as still holds for this session. */
export const isCurrent = (host: StatementHost, statement: Statement, known: PreparedQuery): boolean =>
  known.catalogVersion === host.catalog.version &&
  (statement.reading !== undefined || isReadAsNow(known, host)) &&
  hasSamePolicies(known, host) &&
  isPlannedAsNow(known, host)

function isPlannedAsNow({ searchPath, planning }: PreparedQuery, host: StatementHost): boolean {
  const now = host.searchPath
  if (planning !== host.settings.planning || searchPath.length !== now.length) return false
  for (let i = 0; i < now.length; i++) if (searchPath[i] !== now[i]) return false
  return true
}

/** Whether the role and row_security are those that the query was planned for, where they matter. */
export const hasSamePolicies = ({ reader }: PreparedQuery, host: StatementHost): boolean =>
  reader === undefined || isSameReader(reader, readerOf(host))

const isReadAsNow = ({ once, settingsEpoch }: PreparedQuery, { settings }: StatementHost): boolean =>
  !once && (settingsEpoch === undefined || settingsEpoch === settings.epoch)

export const readerOf = ({ context, settings }: Pick<StatementHost, 'context' | 'settings'>): Reader => ({
  role: context.userOid,
  isOn: settings.bool('row_security'),
})
const isSameReader = (a: Reader, b: Reader): boolean => a.role === b.role && a.isOn === b.isOn

/** The statement with the plan that fits these values, and ready to run. */
export function variantFor(
  host: StatementHost,
  statement: Statement,
  prepared: PreparedQuery,
  values: readonly Value[],
): Statement {
  if (prepared.peeks.length === 0) return statement
  const name = variantOf(prepared.peeks, host.catalog, host.sizes, values)
  statement.variants ??= new Map()
  let variant = statement.variants.get(name)
  if (variant === undefined) {
    if (statement.variants.size >= VARIANTS_MAX) return statement
    const { variants: _, ...same } = statement
    variant = { ...same, prepared: undefined, uses: 0 }
    statement.variants.set(name, variant)
  }
  prepareQuery(host, variant, true, values)
  return variant
}

/** Whether the query's tables have vector indexes: how to search them depends most on what filters keep. */
export const searchesVectors = (catalog: Catalog, { relationsUsed, query }: PreparedQuery): boolean =>
  query.orderBy.length > 0 && hasVectorIndex(catalog, relationsUsed)

export function hasVectorIndex(catalog: Catalog, tables: Iterable<Oid>): boolean {
  for (const table of tables)
    for (const oid of catalog.relation(table)?.indexes ?? []) {
      const method = catalog.relation(oid)?.index?.method
      if (method === 'hnsw' || method === 'ivfflat') return true
    }
  return false
}

/** Plans and compiles a bound query (also of EXPLAIN, DECLARE CURSOR, CREATE TABLE AS, COPY). */
export function planQuery(
  host: StatementHost,
  b: BindContext & { readonly isOnlyExplained?: boolean },
  query: Query,
  repeated: boolean,
  peek?: readonly Value[],
): PreparedQuery {
  const calls = callsRoutine(query, host.catalog)
  const allowed = forPlanner(host, b, query, calls !== undefined)
  if (b.isOnlyExplained === true) checkAccess(host.catalog, host.context.userOid, b, query)
  else checkAllowed(host, b, query)
  const folded: FoldNotes = { hasError: false, bytes: 0 }
  const plan = planOnly(host, allowed, { peek, folded })
  const views = viewLocks(host.catalog, b)
  const unread = unreadLocks(host.catalog, b, plan)
  const planned = views.length + unread.length === 0 ? plan : { ...plan, locks: [...views, ...plan.locks, ...unread] }
  const env = compileEnv(host.catalog.steady(), chooseMode(planned.plan, repeated))
  const columns = outputColumns(query)
  const prepared: PreparedQuery = {
    query,
    planned,
    locksFor: partitionLocks(host.catalog, planned, b.relationsUsed),
    isLarge: folded.bytes > CONSTANT_BYTES_MAX,
    failure: folded.hasError ? constantError(planned.plan, host.catalog, host.context) : undefined,
    given: b.parameters.length === 0 ? [] : givenConstants(planned.plan, host.catalog),
    fields:
      (query.replaces ?? query.command) !== 'select' && columns.length === 0
        ? undefined
        : fieldsOf(host.catalog, query, columns),
    operator: compilePlan(planned.plan, env),
    isRepeated: repeated,
    point: calls === undefined ? pointRead(planned, env) : undefined,
    parameterTypes: parameterTypesIn(b),
    parameterUnits: b.parameterUnits?.size ? b.parameterUnits : undefined,
    relationsUsed: b.relationsUsed,
    accesses: b.accesses,
    viewAccesses: b.viewAccesses,
    catalogVersion: host.catalog.version,
    catalog: env.catalog,
    origin: originOf(
      env.catalog,
      columns.map(({ type }) => type),
    ),
    searchPath: host.searchPath,
    planning: host.settings.planning,
    settingsEpoch: b.dependsOnSettings ? host.settings.epoch : undefined,
    labels: b.labels,
    peeks: repeated && query.command === 'select' && peek === undefined ? peeksOf(query, host.catalog) : [],
    suspends: calls === 'volatile' || callsOne(query, WAITING),
    callsRoutine: calls !== undefined,
    once: b.dependsOnClock,
    reader: host.catalog.hasRowSecurity ? readerOf(host) : undefined,
    unpopulated: unpopulatedOf(host.catalog, b.relationsUsed),
  }
  return fittable(host, prepared, allowed)
}

function fittable(host: StatementHost, prepared: PreparedQuery, allowed: Query, rowsWanted?: number): PreparedQuery {
  const fitting =
    prepared.parameterTypes.length > 0 && !searchesVectors(host.catalog, prepared) && Fitting.of(prepared.planned)
  if (fitting) fittings.set(prepared, { fitting, allowed, rowsWanted, recent: new RecentFits() })
  return prepared
}

/** With the plan of a query that has more columns, or of which fewer rows are wanted. It holds the same locks. */
export function replanned(
  host: StatementHost,
  { again: _, ...prepared }: PreparedQuery,
  query: Query,
  rowsWanted?: number,
): PreparedQuery {
  const allowed = forPlanner(host, bindContext(host, '', [], true), query, prepared.callsRoutine)
  const planned = { ...planOnly(host, allowed, { rowsWanted }), locks: prepared.planned.locks }
  const operator = compilePlan(planned.plan, compileEnv(host.catalog.steady(), 'often'))
  return fittable(host, { ...prepared, planned, operator, point: undefined }, allowed, rowsWanted)
}

/** Once all is bound. Throws 42P18. */
export const parameterTypesIn = ({ parameters }: BindContext): Oid[] =>
  parameters.map((type, i) => {
    if (type === 0 || type === OID.unknown) throw untypedParameter(i + 1)
    return type
  })

export type ParameterUnits = ReadonlyMap<number, number | null> | undefined

/** An interval without words, or with a last number that has none: 30, 1:30, 1 day 30. */
const LACKS_UNIT = /^[^a-z]*$|\s[+-]?[\d.]+\s*$/i
/** Whatever unit follows: 26:30:00, and 1-2 for a year and two months. */
const SHOWS_UNITS = /\d:\d+:[\d.]+\s*$|^\s*[+-]?\d+-\d+\s*$/

/** With which a parameter's text is read: the 30 of INTERVAL $1 DAY counts days. */
export function inputModifier(units: ParameterUnits, number: number, text: string): number {
  const unit = units?.get(number)
  if (unit === undefined || !LACKS_UNIT.test(text) || SHOWS_UNITS.test(text)) return -1
  if (unit !== null) return unit
  throw sqlError('42P08', `parameter $${number} stands before different units, and its value names none`, {
    hint: 'Give each unit a parameter of its own.',
  })
}

export const untypedParameter = (number: number): SqlError =>
  sqlError('42P18', `could not determine data type of parameter $${number}`)

/** The query with its tables' policies, and with functions in SQL written out. `hasCalls`: of users' functions. */
export function forPlanner(host: StatementHost, b: BindContext, query: Query, hasCalls: boolean): Query {
  const reader = readerOf(host)
  const governed = secured(b, query, reader)
  const inlines =
    (hasCalls || governed !== query) && !rulesIn(host.settings.get(DISABLED_RULES)).has('inline-functions')
  return inlines ? withFunctionsInlined(bodyBinder(host), b, governed, reader) : governed
}

/** As in PostgreSQL, that the transaction is read-only is said before that a privilege is missing. */
function checkAllowed({ catalog, context, settings }: StatementHost, wanted: Wanted, query: Query): void {
  try {
    checkAccess(catalog, context.userOid, wanted, query)
  } catch (error) {
    const written = [...wanted.accesses].flatMap(([table, letters]) => (/[awd]/.test(letters) ? [table] : []))
    if (settings.get('transaction_read_only') === 'on') refuseReadOnly(catalog, query, written)
    throw error
  }
}

/** In a read-only transaction: 25006, unless all that the query writes or locks is temporary. */
export function refuseReadOnly(catalog: Catalog, query: Query, written: readonly Oid[]): void {
  if (written.every((table) => catalog.relation(table)?.persistence === 't')) return
  const command = query.replaces ?? query.command
  const strength = command === 'select' ? query.rowLocks[0]?.strength : undefined
  const words = strength === undefined ? command : `select for ${strength.replaceAll('-', ' ')}`
  throw sqlError('25006', `cannot execute ${words.toUpperCase()} in a read-only transaction`)
}

/** What a run with these parameters has to lock. */
export const locksOf = (
  { context }: StatementHost,
  { planned, locksFor }: PreparedQuery,
  parameters: readonly Value[],
): readonly TableLock[] => (locksFor === undefined ? planned.locks : locksFor(parameters, context))

/** Not a field: a copy with another plan must not have it. */
const fittings = new WeakMap<
  PreparedQuery,
  {
    readonly fitting: Fitting
    readonly allowed: Query
    readonly rowsWanted: number | undefined
    readonly recent: RecentFits<PreparedQuery>
  }
>()

/** The query as it is best run with these values, and with no others (fitted-plans.ts). It holds the same locks. */
export function fittedTo(host: StatementHost, prepared: PreparedQuery, values: readonly Value[]): PreparedQuery {
  const query = seesKeysTwice(host) ? distinctByKey.get(prepared.planned.plan) : undefined
  if (query !== undefined) return withPlan(host, prepared, planOnly(host, query))
  const known = prepared.point === undefined && values.length > 0 ? fittings.get(prepared) : undefined
  if (known === undefined || prepared.catalogVersion !== host.catalog.version) return prepared
  const { fitting, allowed, rowsWanted, recent } = known
  const mode = () => host.settings.get('plan_cache_mode')
  const mayShare = () => mode() === 'auto' && !seesKeysTwice(host)
  const kept = recent.find(values)
  if (kept !== undefined && mayShare()) return kept
  const plan = (assumed: Assumed) => planOnly(host, allowed, { peek: values, assumed, rowsWanted })
  const all = () => Array.from(values, (value) => value ?? null)
  const own = fitting.planFor(values, mode, () => plan(all()))
  if (own === undefined) return prepared
  if (mayShare()) recent.note(all(), own, (assumed) => withPlan(host, prepared, plan(assumed)))
  return withPlan(host, prepared, own)
}

function withPlan(host: StatementHost, prepared: PreparedQuery, own: PlannedStatement): PreparedQuery {
  const operator = compilePlan(own.plan, compileEnv(host.catalog.steady(), chooseMode(own.plan, false)))
  return {
    ...prepared,
    planned: { ...prepared.planned, plan: own.plan, outerSlots: own.outerSlots, cteSlots: own.cteSlots },
    operator,
    point: undefined,
  }
}

/** Views are locked as the tables behind them are: nobody replaces one that an open transaction has used. */
function viewLocks(catalog: Catalog, { relationsUsed, accesses, viewAccesses }: BindContext): TableLock[] {
  const locks: TableLock[] = []
  for (const oid of relationsUsed) {
    if (oid < FIRST_USER_OID || catalog.relation(oid)?.kind !== 'v') continue
    const letters = [
      accesses.get(oid),
      ...viewAccesses.map((each) => (each.relation === oid ? each.letters : '')),
    ].join('')
    locks.push({ target: relationLock(catalog, oid), mode: /[awd]/.test(letters) ? 'row-exclusive' : 'access-share' })
  }
  return locks
}

/** A table that is named is locked, even where the plan does without it (WHERE false, a WITH query that nothing uses). */
function unreadLocks(
  catalog: Catalog,
  { relationsUsed, readByCalls }: BindContext,
  { reads, writes }: PlannedStatement,
): TableLock[] {
  const locks: TableLock[] = []
  for (const oid of readByCalls === undefined ? relationsUsed : new Set([...relationsUsed, ...readByCalls])) {
    if (oid < FIRST_USER_OID || reads.includes(oid) || writes.includes(oid)) continue
    if (catalog.relation(oid)?.kind !== 'v') locks.push({ target: relationLock(catalog, oid), mode: 'access-share' })
  }
  return locks
}

function unpopulatedOf(catalog: Catalog, used: ReadonlySet<Oid>): string | undefined {
  for (const each of used) {
    const row = catalog.relation(each)
    if (row?.populated === false) return row.name
  }
  return undefined
}

interface Foreseen {
  /** Values that the parameters will have, for estimates. */
  readonly peek?: readonly Value[] | undefined
  /** It runs with no others. */
  readonly assumed?: Assumed
  readonly folded?: FoldNotes
  readonly rowsWanted?: number | undefined
}

export function planOnly(
  host: StatementHost,
  query: Query,
  { peek, assumed, folded, rowsWanted }: Foreseen = {},
): PlannedStatement {
  const disabled = rulesIn(host.settings.get(DISABLED_RULES))
  const planned = plan(query, host.catalog, {
    sizes: host.sizes,
    rowsWanted,
    tempNamespace: host.tempNamespace,
    peek: (e) => presentValue(e, host.catalog, host.context, peek),
    context: host.context,
    fold: (e) => constantFold(e, host.catalog, host.context, folded, assumed),
    tester: (e) => constantTester(e, host.catalog, host.context),
    enabled: (name) => host.settings.bool(name),
    disabledRules: seesKeysTwice(host) ? new Set([...disabled, 'distinct-by-key']) : disabled,
  })
  if (planned.isDistinctByKey === true) distinctByKey.set(planned.plan, query)
  return planned
}

/** The queries of such plans, to be planned again for a transaction that may see two rows with one key. */
const distinctByKey = new WeakMap<PlannedStatement['plan'], Query>()
const seesKeysTwice = (host: StatementHost): boolean => host.transaction?.txn?.hasBeneath === true

export function fieldOf(catalog: Catalog, column: ColumnInfo, tableOid: Oid = oid(0), columnNumber = 0): Field {
  const type = column.type === OID.unknown ? OID.text : column.type
  const domain = innermostDomain(catalog, type)
  const base = domain?.baseType ?? type
  return {
    name: column.name,
    tableOid,
    columnNumber,
    type: catalog.type(base),
    typeOid: base,
    ...(domain && { domain: type }),
    typeLength: catalog.typeRow(base)?.length ?? -1,
    typmod: domain?.typmod ?? column.typmod,
  }
}
function innermostDomain(catalog: Catalog, type: Oid): TypeRow | undefined {
  const row = catalog.typeRow(type)
  return row?.kind === 'd' ? (innermostDomain(catalog, row.baseType) ?? row) : undefined
}

/** Throws what a constant part of the query throws. */
export function refuseFailed({ failure }: PreparedQuery): void {
  if (failure !== undefined) throw sqlError(failure.code, failure.message, failure.fields)
}

/** The same with the parameters that it runs with. */
export function refuseGiven(
  { catalog, context }: StatementHost,
  { given }: PreparedQuery,
  parameters: readonly Value[],
): void {
  const error = given.length === 0 ? undefined : givenError(given, catalog, context, parameters)
  if (error !== undefined) throw error
}

/** Throws 55000. */
export function refuseUnpopulated({ unpopulated }: PreparedQuery): void {
  if (unpopulated !== undefined)
    throw sqlError('55000', `materialized view "${unpopulated}" has not been populated`, {
      hint: 'Use the REFRESH MATERIALIZED VIEW command.',
    })
}

/** The client was told of other rows than the statement would give now. */
export const changedResult = (): SqlError => sqlError('0A000', 'cached plan must not change result type')

/** Whether a client that was told of the one kind of rows can read the other. */
export function sameFields(a: readonly Field[] | undefined, b: readonly Field[] | undefined): boolean {
  if (a === b) return true
  if (a === undefined || b === undefined || a.length !== b.length) return false
  return a.every((field, i) => {
    const other = b[i]!
    return field.name === other.name && field.typeOid === other.typeOid && field.typmod === other.typmod
  })
}

function fieldsOf(catalog: Catalog, query: Query, columns: readonly ColumnInfo[]): Field[] {
  const targets = (query.command === 'select' ? query.targets : query.modify!.returning).filter(
    (target) => !target.junk,
  )
  return columns.map((column, i) => fieldOf(catalog, column, targets[i]!.tableOid, targets[i]!.columnNumber))
}

/** pg_sleep, pg_sleep_for, pg_sleep_until, the advisory locks that wait, and backups. */
const WAITING: ReadonlySet<number> = new Set([
  ...[2626, 3935, 3936, 2880, 2881, 2882, 2883, 3089, 3090, 3091, 3092],
  // pg_stat_get_activity, pg_terminate_backend and pg_cancel_backend ask the other nodes.
  ...[2022, 2096, 2171],
  ...Object.values(BACKUP_FUNCTION_OIDS),
  ...Object.values(CLUSTER_FUNCTION_OIDS),
  ...Object.values(RANGE_FUNCTION_OIDS),
])

/** Whether only the select list waits, which can stop at a row and go on there: the statement never has to begin anew. */
export function waitsInPlace({ query, planned }: PreparedQuery, catalog: Catalog): boolean {
  const top = planned.plan.kind === 'limit' ? planned.plan.input : planned.plan
  if (top.kind !== 'project' || callsRoutine(query, catalog) !== undefined || callsOne(top.input, WAITING)) return false
  return !top.targets.some((target) => some(target, (node) => node.kind === 'subplan'))
}

/** Whether users' volatile functions are called in the select list alone, where they too can wait at a row. */
export function callsInPlace({ planned }: PreparedQuery, catalog: Catalog): boolean {
  const { plan, writes } = planned
  const top = plan.kind === 'limit' ? plan.input : plan
  if ((top.kind !== 'project' && top.kind !== 'result') || writes.length > 0) return false
  const mayWait = (tree: unknown): boolean => callsRoutine(tree, catalog) === 'volatile' || callsOne(tree, WAITING)
  if (
    mayWait(top.kind === 'project' ? top.input : top.filter) ||
    (plan.kind === 'limit' && mayWait([plan.limit, plan.offset]))
  )
    return false
  return (
    callsRoutine(top.targets, catalog) === 'volatile' &&
    !top.targets.some((target) => some(target, (node) => node.kind === 'subplan' && mayWait(node)))
  )
}

/** Whether users' functions are called: a volatile one may write and wait, so that the statement may have to run again. */
export function callsRoutine(tree: unknown, catalog: Catalog): 'volatile' | 'other' | undefined {
  if (typeof tree !== 'object' || tree === null) return undefined
  const node = tree as { kind?: unknown; function?: unknown }
  passNode()
  if (node.kind === 'const') return undefined
  if (!Array.isArray(tree) && Object.getPrototypeOf(tree) !== Object.prototype) return undefined
  let found: 'other' | undefined
  if (typeof node.function === 'number') {
    const row = catalog.function(node.function as Oid)
    const routines = row === undefined ? [] : routinesOf(row, catalog)
    if (routines.some(({ volatility }) => volatility === 'v')) return 'volatile'
    if (routines.length > 0) found = 'other'
  }
  for (const each of Object.values(tree)) {
    const inside = callsRoutine(each, catalog)
    if (inside === 'volatile') return inside
    found ??= inside
  }
  return found
}
const FIRST_USER_OID = 16384

/** The users' functions that a call of this one runs. */
function routinesOf(row: FunctionRow, catalog: Catalog): readonly FunctionRow[] {
  if (row.aggregate === undefined) return isRunBySession(row) ? [row] : jsonCastsBehind(catalog, row)
  return [row.aggregate.step, row.aggregate.final]
    .flatMap((each) => (each && catalog.function(each)) || [])
    .filter(isRunBySession)
}

export function callsOne(tree: unknown, functions: { has(oid: number): boolean }): boolean {
  if (typeof tree !== 'object' || tree === null) return false
  passNode()
  if (Array.isArray(tree)) return tree.some((each) => callsOne(each, functions))
  const node = tree as { kind?: unknown; function?: unknown }
  if (node.kind === 'const' || Object.getPrototypeOf(tree) !== Object.prototype) return false
  if (node.kind === 'call' && functions.has(node.function as number)) return true
  return Object.values(tree).some((value) => callsOne(value, functions))
}

/** What a routine's statement can name besides the catalog's objects. */
export const routineNamesOf = ({
  variables,
  routine,
  transitions,
}: Statement): Pick<Statement, 'variables' | 'routine' | 'transitions'> => ({
  transitions,
  ...(variables === undefined ? {} : { variables }),
  ...(routine === undefined ? {} : { routine }),
})
