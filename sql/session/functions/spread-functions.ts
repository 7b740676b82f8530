/**
 * Where the rows with given values of a column lie, without reading any: for work that goes range by range, as a walk over a graph
 * does (catalog/own-routines/graph.ts), and for writes that wait for several copies.
 *
 *     alopex_spread('edges', 'source', '{a,b,x}')      {a,b} in range 2, held by node1 and node3;  {x} in range 5 …
 *
 * A value names its ranges where the column is a partition key, or the first of the primary key. Otherwise it may be in any of them.
 * So it may for a role from which policies hide rows: ranges begin at rows' keys, which could be found by asking.
 */
import { oid } from '../../../storage/keys/brand.ts'
import { type KeySpan, prefixSpan } from '../../../storage/keys/map.ts'
import type { RangeState } from '../../../storage/kv/kv.ts'
import { clusteredIndex, keyColumn, keyWriter, relationSpan, rowPrefix, rowSpan } from '../../access/keys.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { partitionHash } from '../../catalog/partitions/partition-hash.ts'
import { hasFamily, partitionsOf } from '../../catalog/partitions/partitions.ts'
import { allows, hasPolicies, securable } from '../../catalog/privileges/privileges.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import { bound, type CallInfo, type FunctionTable, set } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, RecordValue, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { SessionCallContext } from '../call-context.ts'
import { nodesOf } from './range-functions.ts'

const INT8_ARRAY = 1016
const COLUMNS = [OID.textArray, INT8_ARRAY, OID.textArray].map(oid)

type Texts = ArrayValue | null
/** undefined: any value. */
type Locator = (text: string | undefined) => readonly KeySpan[]

interface Part {
  readonly texts: string[]
  readonly ranges: readonly RangeState[]
}

export const SPREAD_FUNCTIONS: FunctionTable = {
  alopex_spread: set<[number, string, ArrayValue]>((call) => (relation, column, values) => {
    const session = sessionOf(call)
    const locate = locatorOf(call, relation, column)
    if (locate === undefined) return [new RecordValue([values, null, null], COLUMNS)]
    return partsOf(session, locate, textsOf(values)).map(({ texts, ranges }) => {
      const holders = ranges.flatMap((range) => (nodesOf(session.server.cluster, range)[1] as ArrayValue).elements)
      const row = [texts, ranges.map(({ id }) => id), [...new Set(holders)].sort()]
      return new RecordValue(
        row.map((elements) => ArrayValue.of(elements)),
        COLUMNS,
      )
    })
  }),
  alopex_require_copies: ofCopies(({ server: { cluster } }, ranges, copies) => {
    const there = cluster!.nodes().flatMap(({ name, state }) => (state === 'unreachable' ? [] : name))
    for (const range of ranges) {
      const { length } = cluster!.distribution!.nodesOf(range).members.filter((name) => there.includes(name))
      if (length < copies)
        throw sqlError(
          'AX002',
          `the quorum is ${copies} nodes, and ${length} that hold range ${range.id} can be reached`,
        )
    }
  }),
  alopex_await_copies: ofCopies((session, ranges, copies) => {
    const timeoutMs = session.settings.number('alopex.sync_timeout')
    const waiting = () => session.server.cluster!.distribution!.untilCopied(ranges, copies, timeoutMs)
    if (session.suspend(waiting, 'IPC') !== true)
      throw sqlError('AX003', `the write is committed, but fewer than ${copies} nodes have said that they have it`)
  }),
}

const sessionOf = (call: CallInfo): Backend => (call.context as SessionCallContext).host as Backend
const textsOf = (values: ArrayValue): readonly string[] => values.elements.filter((each) => each !== null) as string[]

/** Of the ranges where the rows with these values lie; without values, of all the table's. */
function ofCopies(body: (session: Backend, ranges: readonly RangeState[], copies: number) => void) {
  return bound<[number | null, number | null, string | null, Texts]>((call) => (relation, copies, column, values) => {
    const session = sessionOf(call)
    if (relation === null || copies === null) return null
    if (session.server.cluster?.distribution === undefined)
      throw sqlError('55000', 'this server is no node of a distributed cluster')
    const locate = locatorOf(call, relation, column ?? '')
    if (locate === undefined) throw sqlError('42501', 'copies are counted only of a table that the role may read')
    const spans = values === null ? locate(undefined) : textsOf(values).flatMap(locate)
    body(session, rangesIn(session.server.kv.cuts.ranges(), spans), copies)
    return ''
  })
}

const rangesIn = (ranges: readonly RangeState[], spans: readonly KeySpan[]): readonly RangeState[] =>
  ranges.filter((range) => spans.some(({ from, to }) => range.from < to && range.to > from))

/** Values that lie in the same ranges go together. */
function partsOf({ server }: Backend, locate: Locator, texts: readonly string[]): readonly Part[] {
  const ranges = rangesIn(server.kv.cuts.ranges(), locate(undefined))
  if (ranges.length <= 1) return [{ texts: [...texts], ranges }]
  const parts = new Map<string, Part>()
  for (const text of texts) {
    const own = rangesIn(ranges, locate(text))
    const name = own.map(({ id }) => id).join()
    if (!parts.has(name)) parts.set(name, { texts: [], ranges: own })
    parts.get(name)!.texts.push(text)
  }
  return [...parts.values()]
}

/** undefined: it is not known where its rows come from, or that is none of the role's business. */
function locatorOf(call: CallInfo, relation: number, column: string): Locator | undefined {
  const { catalog, userOid } = sessionOf(call)
  const table = catalog.relation(oid(relation))
  if (table === undefined) throw sqlError('42P01', `could not open relation with OID ${relation}`)
  const isStored = (table.kind === 'r' || table.kind === 'm') && table.virtual !== true
  const hasHeirs = table.partitioning === undefined && hasFamily(catalog, table)
  if (!isStored || hasHeirs || !allows(catalog, userOid, securable(catalog, 'relation', table.oid)!, 'r'))
    return undefined
  const locate = locatorIn(call, table, column)
  return hasPolicies(catalog, table, userOid) ? () => locate(undefined) : locate
}

function locatorIn(call: CallInfo, table: RelationRow, name: string): Locator {
  const { catalog, databaseOid, typeContext } = sessionOf(call)
  const column = table.columns.find((each) => each.name === name)
  /** undefined: no row has it, and whoever reads says so. */
  const read = (text: string): Value | undefined => {
    try {
      return catalog.type(column!.type).input(text, -1, typeContext)
    } catch (error) {
      if (error instanceof SqlError && error.code.startsWith('22')) return undefined
      throw error
    }
  }
  const { partitioning } = table
  if (partitioning !== undefined) {
    const locators = new Map(partitionsOf(catalog, table).all.map((child) => [child.oid, locatorIn(call, child, name)]))
    const isKey =
      column !== undefined && partitioning.keys.length === 1 && partitioning.keys[0]!.column === column.number
    const context = call.context as SessionCallContext
    const hash = isKey && partitioning.strategy === 'hash' ? partitionHash(catalog, partitioning, context) : undefined
    return (text) => {
      const value = isKey && text !== undefined ? read(text) : undefined
      if (value === undefined) return [...locators.values()].flatMap((locate) => locate(text))
      const partition = partitionsOf(catalog, table).find([value], hash)
      return partition === undefined ? [] : locators.get(partition.oid)!(text)
    }
  }
  const first = clusteredIndex(catalog, table)?.index?.keys[0]
  if (column === undefined || first?.column !== column.number) {
    const indexes = table.indexes.map((index) => catalog.relation(index)!)
    const used = indexes.filter(({ index }) => column !== undefined && index?.keys[0]?.column === column.number)
    const spans = [rowSpan(databaseOid, table), ...used.map((index) => relationSpan(databaseOid, index))]
    return () => spans
  }
  const keyOf = keyWriter(rowPrefix(databaseOid, table), [keyColumn(first, catalog)], [0])
  return (text) => {
    const value = text === undefined ? undefined : read(text)
    return [value === undefined ? rowSpan(databaseOid, table) : prefixSpan(keyOf([value]))]
  }
}
