/** Where the row with a key lies, or would: its partition, its range, and the nodes of that. It reads no row; but ranges are cut at rows' keys, so it is not for those from whom policies hide some. */
import { oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { partitionHash } from '../../catalog/partitions/partition-hash.ts'
import { partitionsOf } from '../../catalog/partitions/partitions.ts'
import { allows, hasPolicies, securable } from '../../catalog/privileges/privileges.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { type CallInfo, type FunctionTable, set } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { SessionCallContext } from '../call-context.ts'
import { cutAt, nodesOf } from './range-functions.ts'

const COLUMNS = [OID.int8, OID.text, OID.textArray, OID.regclass].map(oid)

export const ROUTE_FUNCTION: FunctionTable = {
  alopex_route: set<[number | null, ...Value[]]>((call) => (relation, ...values) => {
    const session = (call.context as SessionCallContext).host as Backend
    if (relation === null || values.includes(null)) return []
    const holder = holderOf(session, readable(session, relation), call, values)
    if (holder === undefined) return []
    const { key } = cutAt(session, holder, call, values)
    const range = session.server.kv.cuts.ranges().findLast(({ from }) => from <= key)!
    return [new RecordValue([range.id, ...nodesOf(session.server.cluster, range), holder.oid], COLUMNS)]
  }),
}

function readable({ catalog, userOid }: Backend, relation: number): RelationRow {
  const table = catalog.relation(oid(relation))
  if (table === undefined) throw sqlError('42P01', `could not open relation with OID ${relation}`)
  if (table.kind !== 'r' || table.virtual === true) throw sqlError('42809', `"${table.name}" is not a table`)
  if (!allows(catalog, userOid, securable(catalog, 'relation', table.oid)!, 'r'))
    throw sqlError('42501', `permission denied for table ${table.name}`)
  if (hasPolicies(catalog, table, userOid))
    throw sqlError('42501', `permission denied for the routes of table ${table.name}`, {
      detail: 'Row-level security applies, and ranges begin at the keys of rows.',
    })
  return table
}

/** undefined: no partition takes it. */
function holderOf(
  session: Backend,
  table: RelationRow,
  call: CallInfo,
  values: readonly Value[],
): RelationRow | undefined {
  const { catalog, typeContext } = session
  const { partitioning } = table
  const columns = table.constraints.find(({ type }) => type === 'p')?.columns
  if (columns === undefined) throw notSupported('the route of a table that has no primary key')
  if (call.variadic) throw notSupported('VARIADIC with the key of a row')
  if (values.length !== columns.length)
    throw sqlError(
      '22023',
      `the primary key of "${table.name}" has ${columns.length} column${columns.length > 1 ? 's' : ''}`,
    )
  if (partitioning === undefined) return table
  const row = partitioning.keys.map(({ column, type, typmod }) => {
    const at = columns.indexOf(column)
    const text = catalog.type(call.argTypes[at + 1]!).output(values[at]!, typeContext)
    return catalog.type(type).input(text, typmod, typeContext)
  })
  const hash =
    partitioning.strategy === 'hash'
      ? partitionHash(catalog, partitioning, call.context as SessionCallContext)
      : undefined
  const partition = partitionsOf(catalog, table).find(row, hash)
  return partition && holderOf(session, partition, call, values)
}
