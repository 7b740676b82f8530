/**
 * Cutting a table into ranges by its primary key, and looking at them (storage/router). A cut is no part of the transaction that
 * makes it, and belongs to the table's rows as they lie: it goes when they are dropped, truncated or written anew.
 */
import { type Key, oid } from '../../../storage/keys/brand.ts'
import { FIRST_KEY, type KeySpan, LAST_KEY, overlap } from '../../../storage/keys/map.ts'
import { printColumns, printKey } from '../../../storage/keys/print.ts'
import type { Kv, RangeState } from '../../../storage/kv/kv.ts'
import { clusteredIndex, keyColumn, keyWriter, rowPrefix, rowSpan } from '../../access/keys.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { ownedBy } from '../../catalog/privileges/privileges.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { bound, type CallInfo, type FunctionTable } from '../../types/function.ts'
import { ArrayValue, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { SessionCallContext } from '../call-context.ts'
import type { Cluster } from '../nodes/cluster.ts'
import { rowsOfSession } from './session-function.ts'

/** Each has a log, and every split looks at all of them. */
const RANGES_MAX = 4096
/** Keys of cuts are kept in memory. */
const KEY_BYTES_MAX = 2048
/** So many rows are counted in one turn of the event loop. */
const COUNTED_ROWS = 16_384

export const RANGE_FUNCTIONS: FunctionTable = {
  alopex_split: bound<[number | null, ...Value[]]>((call) => (relation, ...values) => {
    const session = (call.context as SessionCallContext).host as Backend
    if (relation === null) return null
    const table = tableToChange(session, relation, 'alopex_split')
    const { key, label } = cutAt(session, table, call, values)
    return session.suspend(() => split(session, table, key, label), 'IPC') as boolean
  }),
  alopex_merge: bound<[number | null, ...Value[]]>((call) => (relation, ...values) => {
    const session = (call.context as SessionCallContext).host as Backend
    if (call.argTypes.length === 0) return mergeStore(session)
    if (relation === null) return null
    const table = tableToChange(session, relation, 'alopex_merge')
    const key = values.length === 0 ? undefined : cutAt(session, table, call, values).key
    const span = key === undefined ? rowSpan(session.databaseOid, table) : { from: key, to: `${key}\0` as Key }
    return session.suspend(() => session.server.kv.cuts.merge(span), 'IPC') as boolean
  }),
  ...rowsOfSession('alopex_ranges', (session, ...[relation]: number[]) => {
    const table = relation === undefined ? undefined : ownTable(session, relation)
    const described = () => (table === undefined ? describeAll(session) : describe(session, table))
    return session.suspend(described, 'IPC') as readonly Value[][]
  }),
}

function split({ server, databaseOid }: Backend, table: RelationRow, key: Key, label: string): Promise<boolean> {
  const distribution = server.cluster?.distribution
  if ((server.cluster !== undefined && distribution === undefined) || server.steering?.consistency === 'ap')
    throw notSupported('cutting a store that has replicas into ranges')
  // A rollback would leave the cut behind, where no table is.
  if (server.catalogs.catalog(databaseOid).relation(table.oid)?.storageId !== table.storageId)
    throw sqlError('55000', `table "${table.name}" was created or rewritten in this transaction`, {
      hint: 'Commit first.',
    })
  const ranges = server.kv.cuts.ranges()
  if ((distribution?.isFull() ?? ranges.length >= RANGES_MAX) && !ranges.some(({ from }) => from === key))
    throw sqlError('54000', `there is no room for more than ${ranges.length} ranges`, {
      ...(distribution && {
        detail: 'Those that were merged while a node was away count until it is back, or removed.',
      }),
    })
  return server.kv.cuts.split(key, { label })
}

/** A cluster's backup also has cuts in indexes, and between tables. */
function mergeStore(session: Backend): boolean {
  if (!session.isSuperuser) throw sqlError('42501', 'must be superuser to merge all ranges')
  if (session.transaction.readOnly) throw sqlError('25006', 'cannot execute alopex_merge() in a read-only transaction')
  if (session.server.cluster?.distribution !== undefined)
    throw notSupported('merging all ranges of a distributed cluster')
  return session.suspend(() => session.server.kv.cuts.merge({ from: FIRST_KEY, to: LAST_KEY }), 'IPC') as boolean
}

/** Its keys, and the number of its rows, are none of others' business. Locked until the transaction ends. */
function ownTable(session: Backend, relation: number): RelationRow {
  const table = session.catalog.relation(oid(relation))
  if (table === undefined) throw sqlError('42P01', `could not open relation with OID ${relation}`)
  if (table.kind !== 'r' && table.kind !== 'm') throw sqlError('42809', `"${table.name}" is not a table`)
  if (table.partitioning !== undefined)
    throw sqlError('42809', `"${table.name}" is a partitioned table`, { hint: 'Name one of its partitions.' })
  if (!ownedBy(session.catalog, session.userOid, table.owner))
    throw sqlError('42501', `must be owner of table ${table.name}`)
  // The call begins anew when it has waited for that.
  session.runner.lockNow(table.oid, 'access-share')
  return table
}

function tableToChange(session: Backend, relation: number, name: string): RelationRow {
  if (session.transaction.readOnly) throw sqlError('25006', `cannot execute ${name}() in a read-only transaction`)
  const table = ownTable(session, relation)
  if (table.persistence === 't') throw notSupported('cutting a temporary table into ranges')
  return table
}

/** `values`: the first columns of the primary key, or all. They are read as the columns' types read their text. */
export function cutAt(
  session: Backend,
  table: RelationRow,
  call: CallInfo,
  values: readonly Value[],
): { readonly key: Key; readonly label: string } {
  const { catalog, typeContext } = session
  const keys = clusteredIndex(catalog, table)?.index?.keys
  if (keys === undefined)
    throw notSupported('cutting a table that has no primary key', { detail: 'A deferrable one does not count.' })
  if (call.variadic) throw notSupported('VARIADIC with the key of a range')
  if (values.length > keys.length)
    throw sqlError('22023', `the primary key of "${table.name}" has ${keys.length} column${keys.length > 1 ? 's' : ''}`)
  const columns = keys.slice(0, values.length).map((key) => keyColumn(key, catalog))
  const row = values.map((value, i) => {
    if (value === null) throw sqlError('22004', 'the key of a range must not be null')
    // The session's text may lose digits, or name a zone ambiguously.
    if (catalog.baseType(call.argTypes[i + 1]!) === catalog.baseType(keys[i]!.type)) return value
    return columns[i]!.type.input(catalog.type(call.argTypes[i + 1]!).output(value, typeContext), -1, typeContext)
  })
  const key = keyWriter(rowPrefix(session.databaseOid, table), columns, [...row.keys()])(row)
  if (key.length > KEY_BYTES_MAX) throw sqlError('54000', `the key of a range has at most ${KEY_BYTES_MAX} bytes`)
  return { key, label: row.map((value, i) => columns[i]!.type.output(value, typeContext)).join(', ') }
}

async function describe(session: Backend, table: RelationRow): Promise<readonly Value[][]> {
  const { kv, cluster } = session.server
  const span = rowSpan(session.databaseOid, table)
  const ranges = kv.cuts.ranges().filter(({ from, to }) => from < span.to && to > span.from)
  const parts = ranges.map((range) => overlap(range, span))
  // Before the wait: a range may be merged away meanwhile.
  const nodes = ranges.map((range) => nodesOf(cluster, range))
  const [counts, sizes] = await Promise.all([countRows(kv, parts), measure(session, ranges, span)])
  const startOf = (range: RangeState | undefined): string | null =>
    range === undefined || range.from <= span.from
      ? null
      : (range.label ?? labelOf(session, table, range.from.slice(span.from.length)))
  return ranges.map((range, i) => [
    range.id,
    startOf(range),
    startOf(ranges[i + 1]),
    ...nodes[i]!,
    counts[i]!,
    sizes[i] ?? null,
    range.requests ?? null,
  ])
}

/** Of a cut that has none. Keys tell their values themselves, but for dates and times, which lie there as whole numbers. */
function labelOf({ catalog, typeContext }: Backend, table: RelationRow, columns: string): string {
  const keys = clusteredIndex(catalog, table)?.index?.keys
  const shown = (printed: string, place: number): string => {
    if (printed.startsWith("'")) return printed.slice(1, -1).replaceAll("''", "'")
    const type = keys?.[place] && catalog.type(keys[place].type)
    const isCounted = type !== undefined && ['date', 'timestamp', 'int64'].includes(type.storage.kind)
    return isCounted && Number.isSafeInteger(Number(printed)) ? type.output(Number(printed), typeContext) : printed
  }
  return printColumns(columns).map(shown).join(', ')
}

/** What each range has of the span. */
function measure({ server: { kv, cluster } }: Backend, ranges: readonly RangeState[], span: KeySpan) {
  const parts = ranges.map((range) => [range, overlap(range, span)] as const)
  return cluster?.distribution?.sharding.measure(parts) ?? parts.map(([, part]) => kv.approximateBytes(part))
}

/** Of all databases, by the store's own keys. Rows are not counted. */
async function describeAll(session: Backend): Promise<readonly Value[][]> {
  const { kv, cluster } = session.server
  if (!session.isSuperuser) throw sqlError('42501', 'must be superuser to see all ranges: they are of all databases')
  const ranges = kv.cuts.ranges()
  const nodes = ranges.map((range) => nodesOf(cluster, range))
  const sizes = await measure(session, ranges, { from: FIRST_KEY, to: LAST_KEY })
  return ranges.map((range, i) => [
    range.id,
    range.from === FIRST_KEY ? null : printKey(range.from),
    range.to === LAST_KEY ? null : printKey(range.to),
    ...nodes[i]!,
    null,
    sizes[i] ?? null,
    range.requests ?? null,
  ])
}

export function nodesOf(cluster: Cluster | undefined, range: RangeState): readonly [leader: Value, members: Value] {
  const nodes = cluster?.nodes().filter(({ role }) => role !== 'witness') ?? []
  const { leader, members } = cluster?.distribution?.nodesOf(range) ?? {
    leader: nodes.find(({ role }) => role === 'primary')?.name,
    members: nodes.map(({ name }) => name),
  }
  return [leader ?? null, ArrayValue.of(members)]
}

/** What is committed, at one moment. */
async function countRows(kv: Kv, spans: readonly KeySpan[]): Promise<readonly number[]> {
  const txn = kv.begin({ isolation: 'repeatable-read', readOnly: true, pid: 0, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  const counts: number[] = []
  let sincePause = 0
  try {
    for (const span of spans) {
      const scanner = txn.scan(span, { countOnly: true })
      let count = 0
      try {
        for (let page = scanner.next(COUNTED_ROWS); page !== undefined; page = scanner.next(COUNTED_ROWS)) {
          count += page.count
          sincePause += page.count
          if (sincePause < COUNTED_ROWS) continue
          sincePause = 0
          await new Promise((resolve) => setImmediate(resolve))
        }
      } finally {
        scanner.close()
      }
      counts.push(count)
    }
  } finally {
    txn.rollback()
  }
  return counts
}
