/**
 * How far a statement reaches, told before it is bound: by its text, the functions that it calls and the views that it reads. Names
 * count in whatever schema they stand, since a needless way to the primary costs only time.
 */

import type { ExecuteStmt, FuncCall, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, RelationRow } from '../../catalog/catalog.ts'
import { OID } from '../../types/oids.ts'
import { SESSION_TOKEN } from '../settings/cluster.ts'

export interface Reach {
  readonly isForPrimary: boolean
  /** It needs the primary even in a READ ONLY block, where nothing can write. */
  readonly movesBlock: boolean
  /** SET TRANSACTION READ WRITE */
  readonly allowsWrites?: boolean
  readonly readsSequence: boolean
  /** The session is another one afterwards. */
  readonly leavesState: boolean
  /** SET: its effect is wanted wherever the next statement runs. */
  readonly sets: boolean
  /** Any node that has the data can answer it. */
  readonly isQuery: boolean
  /** It is one of the statements that read on a replica. */
  readonly takesSnapshot: boolean
  /** It shows nothing that could be stale. */
  readonly readsNothing?: boolean
  /** It may do what no rollback takes back, such as COMMIT or FETCH. */
  readonly runsOnce?: boolean
  /** The prepared statements that it names in an EXECUTE. */
  readonly executes?: readonly string[] | undefined
  /** Prepared statements that are gone afterwards. */
  readonly deallocates?: 'all' | readonly string[] | undefined
  /** Cursors that are gone afterwards, or whose names are those of new ones. */
  readonly closes?: Reach['deallocates']
  /** What a single FETCH or CLOSE names, and an EXECUTE or DEALLOCATE. */
  readonly cursor?: string | undefined
  readonly prepared?: string | undefined
}
export const ANYWHERE: Reach = {
  isForPrimary: false,
  movesBlock: false,
  readsSequence: false,
  leavesState: false,
  sets: false,
  isQuery: false,
  takesSnapshot: false,
}

/** Statements that a replica runs; of SELECT and the like it depends on what is in them. */
const HERE: ReadonlySet<string> = new Set([
  'VariableSetStmt',
  'VariableShowStmt',
  'DeallocateStmt',
  'DiscardStmt',
  'CheckPointStmt',
  'FetchStmt',
  'ClosePortalStmt',
  'LoadStmt',
])
const DEPENDS: ReadonlySet<string> = new Set(['SelectStmt', 'ExplainStmt', 'DeclareCursorStmt', 'CopyStmt'])
const WRITES: ReadonlySet<string> = new Set([
  'InsertStmt',
  'UpdateStmt',
  'DeleteStmt',
  'MergeStmt',
  'CreateTableAsStmt',
  'intoClause',
])
const REPEATABLE: ReadonlySet<string> = new Set(['ExplainStmt', 'VariableSetStmt', 'VariableShowStmt'])
const SETS: ReadonlySet<string> = new Set(['VariableSetStmt', 'DiscardStmt'])
const LEAVES_STATE: ReadonlySet<string> = new Set(['PrepareStmt', 'ListenStmt', 'UnlistenStmt'])

/** PostgreSQL's own functions that count for all nodes. */
const SHARED_FUNCTIONS =
  /^(?:nextval|setval|currval|lastval|pg_notify|txid_(?:current|current_snapshot|status)|pg_(?:current_xact_id|current_snapshot|xact_status)|pg_(?:try_)?advisory_\w+)$/
/** Others that a replica may refuse. */
const PRIMARY_FUNCTIONS =
  /^(?:txid_current_if_assigned|lo_\w+|alopex_enable|alopex_split|alopex_merge|alopex_move|alopex_(?:un)?drain|alopex_switchover|alopex_node_remove|alopex_txn_outcome)$/
/** In a function's body, whatever its language. */
const CALLS = /\b(\w+)"?\s*\(/g
const SHARED_STATEMENTS = /(?:^|;|\b(?:begin|then|else|loop))\s*(?:lock|notify|listen)\s+[\w"]/i
const STRINGS_AND_COMMENTS = /('[^']*')|--.*|\/\*[\s\S]*?(?:\*\/|$)/g
const WORDS = /\w+/g
const SETTERS = /^(?:set_config|set_limit)$/
const SESSION_LOCKS = /^pg_(?:try_)?advisory_(?:lock|unlock)/
/** They tell of this server or session, or change it: another node's would be the wrong ones. */
const OWN_FUNCTIONS =
  /^(?:alopex_\w+|random|set_config|set_limit|setseed|current_query|query_to_xml\w*|ts_stat|pg_(?:listening_channels|notification_queue_usage|cursor|prepared_\w+|lock_status|safe_snapshot_blocking_pids|backend_pid|cancel_backend|terminate_backend|blocking_pids|reload_conf|rotate_logfile|export_snapshot|log_\w+|stat_\w+|read_\w*file|ls_\w+|promote|current_wal_lsn))$/
const OWN_RELATIONS =
  /^(?:alopex_\w+|pg_(?:stat\w*_\w+|locks|cursors|prepared_\w+|settings|file_settings|hba_file_rules))$/
const FIRST_USER_OID = 16_384
const WITH_HOLD = 0x20
const ACCESS_SHARE = 1

class Found {
  isForPrimary = false
  movesBlock = false
  readsSequence = false
  leavesState = false
  sets = false
  isOwn = false
  executes: string[] | undefined
}

/** A statement that begins otherwise than with these four words, or what would make one of those last. */
const MAY_LAST =
  /(?:^|;)\s*(?!(?:insert|update|delete|select)\b)[^\s;]|\btemp(?:orary)?\b|set_config|set_limit|setseed|advisory|u&/i

/** False: the text neither leaves state, nor sets, nor deallocates. That is far quicker to tell than to parse it. */
export const mayLast = (sql: string): boolean => MAY_LAST.test(sql)

/** Without a catalog, `isForPrimary` and `isQuery` know nothing of users' functions and views. */
export function reachOf(nodes: readonly Node[], catalog: Catalog | undefined): Reach {
  const found = new Found()
  let writes = false
  let isAsBefore = true
  let executesAhead = 0
  for (const node of nodes) {
    found.isForPrimary = false
    lookAt(node, catalog, found)
    // Those statements are parsed ahead of the whole text, which must not fail for what the text itself clears away first.
    isAsBefore &&= !(
      'DeallocateStmt' in node ||
      ('TransactionStmt' in node && /ROLLBACK/.test(node.TransactionStmt.kind!))
    )
    if (isAsBefore) executesAhead = found.executes?.length ?? 0
    writes ||= found.isForPrimary
  }
  const { leavesState, sets, readsSequence } = found
  const isForPrimary = writes || leavesState || (nodes.length === 1 && setsTransaction(nodes[0]!))
  const movesBlock = leavesState || (writes && found.movesBlock)
  const isQuery = !isForPrimary && !sets && !found.isOwn && !readsSequence && nodes.length > 0 && nodes.every(reads)
  const named = nodes.length === 1 ? namedBy(nodes[0]!) : {}
  return {
    isForPrimary,
    movesBlock,
    allowsWrites: nodes.some(allowsWrites),
    readsSequence,
    leavesState,
    sets,
    isQuery,
    takesSnapshot: nodes.some((node) => DEPENDS.has(Object.keys(node)[0]!)),
    readsNothing: nodes.length > 0 && nodes.every(readsNothing),
    runsOnce: !nodes.every((node) => reads(node) || REPEATABLE.has(Object.keys(node)[0]!)),
    executes: found.executes?.slice(0, executesAhead),
    deallocates: endedBy(nodes, statementOf),
    closes: endedBy(nodes, cursorOf),
    ...named,
  }
}

export const readsNothing = (node: Node): boolean =>
  'TransactionStmt' in node ||
  ('VariableShowStmt' in node && node.VariableShowStmt.name !== SESSION_TOKEN) ||
  ('VariableSetStmt' in node && node.VariableSetStmt.name?.startsWith('alopex.') === true)

/** In a pipeline it holds for the writes that follow. */
const setsTransaction = (node: Node): boolean =>
  'VariableSetStmt' in node &&
  /^transaction(?:_isolation|_read_only|_deferrable)?$/i.test(node.VariableSetStmt.name ?? '')

/** SET TRANSACTION READ WRITE, in either spelling. */
function allowsWrites(node: Node): boolean {
  if (!('VariableSetStmt' in node)) return false
  const { name = '', args = [] } = node.VariableSetStmt
  if (name.toLowerCase() === 'transaction_read_only') return isOff(args[0])
  return (
    name === 'TRANSACTION' &&
    args.some((arg) => 'DefElem' in arg && arg.DefElem.defname === 'transaction_read_only' && isOff(arg.DefElem.arg))
  )
}

const isOff = (node: Node | undefined): boolean =>
  node !== undefined &&
  'A_Const' in node &&
  /^(?:of|[fn0])/i.test(node.A_Const.sval?.sval ?? String(node.A_Const.ival?.ival ?? 0))

function namedBy(node: Node): Pick<Reach, 'cursor' | 'prepared'> {
  if ('FetchStmt' in node) return { cursor: node.FetchStmt.portalname }
  if ('ClosePortalStmt' in node) return { cursor: node.ClosePortalStmt.portalname }
  if ('ExecuteStmt' in node) return { prepared: node.ExecuteStmt.name }
  return 'DeallocateStmt' in node ? { prepared: node.DeallocateStmt.name } : {}
}

const statementOf = (node: Node): string | undefined =>
  'DeallocateStmt' in node ? (node.DeallocateStmt.name ?? '') : undefined

function cursorOf(node: Node): string | undefined {
  if ('DeclareCursorStmt' in node) return node.DeclareCursorStmt.portalname
  return 'ClosePortalStmt' in node ? (node.ClosePortalStmt.portalname ?? '') : undefined
}

/** An empty name stands for ALL. */
function endedBy(nodes: readonly Node[], nameOf: (node: Node) => string | undefined): Reach['deallocates'] {
  const names: string[] = []
  for (const node of nodes) {
    if ('DiscardStmt' in node && node.DiscardStmt.target === 'DISCARD_ALL') return 'all'
    const name = nameOf(node)
    if (name === undefined) continue
    if (name === '') return 'all'
    names.push(name)
  }
  return names.length === 0 ? undefined : names
}

/** Looks at everything in a tree: at any depth there may be a writing WITH, a locking clause, a function. */
function search(value: unknown, catalog: Catalog | undefined, found: Found): void {
  if (typeof value !== 'object' || value === null) return
  if (Array.isArray(value)) {
    for (const each of value) search(each, catalog, found)
    return
  }
  for (const [key, inner] of Object.entries(value)) {
    if (WRITES.has(key) || (key === 'lockingClause' && (inner as unknown[]).length > 0)) found.isForPrimary = true
    if (key === 'relpersistence' && inner === 't') found.leavesState = true
    if (key === 'ExecuteStmt') (found.executes ??= []).push((inner as ExecuteStmt).name!)
    if (key === 'relname') read(String(inner), catalog, found)
    if (key === 'FuncCall' || key === 'funccall') called(inner as FuncCall, catalog, found)
    if (key === 'fields') selected((inner as Node[]).slice(1), catalog, found)
    if (key === 'indirection') selected(inner as Node[], catalog, found)
    search(inner, catalog, found)
  }
}

/** `t.f` may stand for `f(t)`. */
function selected(fields: readonly Node[], catalog: Catalog | undefined, found: Found): void {
  for (const field of fields) {
    const takesRow = catalog
      ?.functionsByName(textOf(field))
      .some(
        ({ oid, argTypes: [first] }) =>
          oid >= FIRST_USER_OID && first !== undefined && catalog.typeRow(first)?.kind === 'c',
      )
    if (takesRow === true) called({ funcname: [field] }, catalog, found)
  }
}

function read(name: string, catalog: Catalog | undefined, found: Found): void {
  if (OWN_RELATIONS.test(name)) found.isOwn = true
  if (catalog === undefined) return
  const { writing, shared, own, sequences } = relationsOf(catalog)
  if (writing.has(name)) found.isForPrimary = true
  if (shared.has(name)) found.movesBlock = true
  if (own.has(name)) found.isOwn = true
  if (sequences.has(name) || name === 'pg_sequences') found.readsSequence = true
}

function called({ funcname = [], args = [] }: FuncCall, catalog: Catalog | undefined, found: Found): void {
  const last = funcname.at(-1) as { readonly String?: { readonly sval?: string } } | undefined
  const name = last?.String?.sval ?? ''
  if (SETTERS.test(name)) found.sets = true
  // It holds to the end of its transaction, in which a write may follow.
  if (name === 'set_config' && !isFalse(args[2])) found.isForPrimary = true
  if (SESSION_LOCKS.test(name) || name === 'setseed') found.leavesState = true
  if (isOwn(name, catalog)) found.isOwn = true
  // In this spelling pg_dump, libpq and other nodes ask whom they have connected to.
  if (name === 'pg_is_in_recovery' && funcname.length > 1) found.isOwn = true
  if (name === 'pg_sequence_last_value') found.readsSequence = true
  if (mayWrite(name, catalog)) found.isForPrimary = true
  if (isShared(name, catalog)) found.movesBlock = true
}

const isFalse = (node: Node | undefined): boolean =>
  node !== undefined && 'A_Const' in node && node.A_Const.boolval !== undefined && node.A_Const.boolval.boolval !== true

const isShared = (name: string, catalog: Catalog | undefined): boolean =>
  SHARED_FUNCTIONS.test(name) || holdsShared(bodiesOf(name, catalog), catalog)

const bodiesOf = (name: string, catalog: Catalog | undefined): string[] =>
  (catalog?.functionsByName(name) ?? []).flatMap(({ oid, body }) => (oid >= FIRST_USER_OID ? (body ?? []) : []))

const holdsShared = (bodies: readonly string[], catalog: Catalog | undefined): boolean =>
  someCode(
    bodies,
    catalog,
    (code) => SHARED_STATEMENTS.test(code) || callsIn(code).some((name) => SHARED_FUNCTIONS.test(name)),
  )

/** `views`: the session's own ones so far, while they are being found. */
const isOwn = (name: string, catalog: Catalog | undefined, views?: ReadonlySet<string>): boolean =>
  OWN_FUNCTIONS.test(name) ||
  (catalog?.functionsByName(name) ?? []).some(({ returnType }) => returnType === OID.refcursor) ||
  someCode(bodiesOf(name, catalog), catalog, (code) => {
    const own = views ?? relationsOf(catalog!).own
    return (
      // A replica would pass a write back, in a transaction apart from its pipeline's.
      callsIn(code).some((each) => OWN_FUNCTIONS.test(each) || isWriter(each, catalog)) ||
      wordsIn(code).some((word) => OWN_RELATIONS.test(word) || own.has(word))
    )
  })

const wordsIn = (code: string): string[] => (code.match(WORDS) ?? []).flatMap((word) => [word, word.toLowerCase()])

const callsIn = (code: string): string[] =>
  [...code.matchAll(CALLS)].flatMap(([, name]) => [name!, name!.toLowerCase()])

/** Also of the functions that they call, however those are declared. */
function someCode(first: readonly string[], catalog: Catalog | undefined, isSuch: (code: string) => boolean): boolean {
  const bodies = new Set(first)
  for (const body of bodies) {
    const code = body.replace(STRINGS_AND_COMMENTS, ' $1')
    if (isSuch(code)) return true
    for (const name of callsIn(code)) for (const inner of bodiesOf(name, catalog)) bodies.add(inner)
  }
  return false
}

const textOf = (node: Node | undefined): string =>
  node === undefined ? '' : 'DefElem' in node ? textOf(node.DefElem.arg) : ('String' in node && node.String.sval) || ''

/** By its name or declaration. */
const isWriter = (name: string, catalog: Catalog | undefined): boolean =>
  PRIMARY_FUNCTIONS.test(name) ||
  (catalog?.functionsByName(name) ?? []).some(({ oid, volatility }) => oid >= FIRST_USER_OID && volatility === 'v')

const mayWrite = (name: string, catalog: Catalog | undefined): boolean =>
  isWriter(name, catalog) || isShared(name, catalog)

interface Relations {
  readonly version: number
  readonly writing: ReadonlySet<string>
  readonly shared: ReadonlySet<string>
  readonly own: ReadonlySet<string>
  readonly sequences: ReadonlySet<string>
}
const knownRelations = new WeakMap<Catalog, Relations>()

function relationsOf(catalog: Catalog): Relations {
  let known = knownRelations.get(catalog)
  if (known?.version !== catalog.version) {
    const writing = viewsCalling(catalog, mayWrite)
    const shared = writing.size === 0 ? writing : viewsCalling(catalog, isShared)
    const own = ownViews(catalog)
    const sequences = new Set(
      [...catalog.ownAll('relation')].filter(({ kind }) => kind === 'S').map(({ name }) => name),
    )
    knownRelations.set(catalog, (known = { version: catalog.version, writing, shared, own, sequences }))
  }
  return known
}

/** A view's function may read another view: each round finds those one step further out. */
function ownViews(catalog: Catalog, known: ReadonlySet<string> = new Set()): ReadonlySet<string> {
  const found = viewsCalling(catalog, (name) => isOwn(name, catalog, known), OWN_RELATIONS)
  return found.size > known.size ? ownViews(catalog, found) : known
}

/** The names of views that lock rows, call such a function or read such a relation, also through other views. */
function viewsCalling(catalog: Catalog, isSuch: typeof mayWrite, relations?: RegExp): ReadonlySet<string> {
  const answers = new Map<Oid, boolean>()
  const isForPrimary = (relation: Oid): boolean => {
    if (!answers.has(relation)) {
      const row = catalog.relation(relation)
      answers.set(relation, false) // views can be made to refer to each other
      const isNamed = relations?.test(row?.name ?? '') === true
      answers.set(relation, isNamed || (row?.kind === 'v' && holdsWrite(partsOf(row))))
    }
    return answers.get(relation) === true
  }
  const ofFunctions = new Map<Oid, boolean>()
  const isSuchFunction = (fn: Oid): boolean => {
    if (!ofFunctions.has(fn)) ofFunctions.set(fn, isSuch(catalog.function(fn)?.name ?? '', catalog))
    return ofFunctions.get(fn) === true
  }
  const holdsWrite = ({ functions, tables, locksRows }: ViewParts): boolean =>
    locksRows || [...functions].some(isSuchFunction) || [...tables].some(isForPrimary)
  const names = new Set<string>()
  for (const { oid, name, kind } of catalog.ownAll('relation'))
    if (oid >= FIRST_USER_OID && (kind === 'v' ? isForPrimary(oid) : relations?.test(name))) names.add(name)
  return names
}

interface ViewParts {
  readonly functions: Set<Oid>
  readonly tables: Set<Oid>
  locksRows: boolean
}
/** All views are looked at after each change of the catalog, but their trees only once. */
const viewParts = new WeakMap<RelationRow, ViewParts>()

function partsOf(view: RelationRow): ViewParts {
  const known = viewParts.get(view)
  if (known !== undefined) return known
  const parts: ViewParts = { functions: new Set(), tables: new Set(), locksRows: false }
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
    const part = value as { kind?: string; function?: Oid; oid?: Oid; rowLocks?: readonly unknown[] }
    if (part.kind === 'call') parts.functions.add(part.function!)
    if (part.kind === 'table') parts.tables.add(part.oid!)
    parts.locksRows ||= (part.rowLocks?.length ?? 0) > 0
    Object.values(value).forEach(visit)
  }
  visit(view.view)
  viewParts.set(view, parts)
  return parts
}

function lookAt(node: Node, catalog: Catalog | undefined, found: Found): void {
  const [tag, body] = Object.entries(node)[0]!
  if (SETS.has(tag)) found.sets = true
  if ('VariableSetStmt' in node && node.VariableSetStmt.is_local === true) found.isForPrimary = true
  if (LEAVES_STATE.has(tag) || ('VariableSetStmt' in node && node.VariableSetStmt.name === 'seed'))
    found.leavesState = true
  if ('DeclareCursorStmt' in node && ((node.DeclareCursorStmt.options ?? 0) & WITH_HOLD) !== 0) found.leavesState = true
  if ('NotifyStmt' in node || ('LockStmt' in node && node.LockStmt.mode !== ACCESS_SHARE)) found.movesBlock = true
  if ('VacuumStmt' in node || allowsWrites(node)) found.isForPrimary = found.movesBlock = true
  if ('DoStmt' in node && holdsShared((node.DoStmt.args ?? []).map(textOf), catalog)) found.movesBlock = true
  search('ExecuteStmt' in node ? node : body, catalog, found)
  if ('TransactionStmt' in node) {
    const { kind, options = [] } = node.TransactionStmt
    const isReadOnly = options.some(
      (option) =>
        'DefElem' in option &&
        option.DefElem.defname === 'transaction_read_only' &&
        JSON.stringify(option.DefElem.arg).includes('"ival":1'),
    )
    const staysHere = isReadOnly && !JSON.stringify(options).includes('serializable')
    if ((kind === 'TRANS_STMT_BEGIN' || kind === 'TRANS_STMT_START') && !staysHere) found.isForPrimary = true
    if (kind === 'TRANS_STMT_COMMIT_PREPARED' || kind === 'TRANS_STMT_ROLLBACK_PREPARED') found.isForPrimary = true
    if (kind === 'TRANS_STMT_PREPARE') found.isForPrimary = found.movesBlock = true
  } else if ('CopyStmt' in node) found.isForPrimary ||= node.CopyStmt.is_from === true
  else if ('ExplainStmt' in node) {
    // Without ANALYZE nothing is carried out.
    const runs = (node.ExplainStmt.options ?? []).some(
      (option) => 'DefElem' in option && option.DefElem.defname === 'analyze',
    )
    found.isForPrimary &&= runs
  } else if ('AlterSystemStmt' in node) {
    // Each node has its own settings, but for what all have agreed on.
    found.isForPrimary = node.AlterSystemStmt.setstmt?.name?.toLowerCase() === 'alopex.replication'
  } else if (!HERE.has(tag) && !DEPENDS.has(tag)) found.isForPrimary = true
}

/** SELECT, VALUES, TABLE, and COPY to the client. */
const reads = (node: Node): boolean =>
  'SelectStmt' in node ||
  ('CopyStmt' in node && node.CopyStmt.is_from !== true && (node.CopyStmt.filename ?? '') === '')
