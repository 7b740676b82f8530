/**
 * Numbers of transactions and snapshots over them (manual 9.27, "Transaction ID and Snapshot Information"). Programs that read
 * a table as a queue rely on one thing: what is below a snapshot's xmin is over, and its rows are seen.
 */

import { oid } from '../../../storage/keys/brand.ts'
import type { Txn } from '../../../storage/kv/kv.ts'
import { rowSpan } from '../../access/keys.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Int64, Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { prolongSlice } from '../scheduler.ts'
import { readCommit } from '../sqlstate-of.ts'
import { ofSession } from './session-function.ts'

/** A replica knows neither which numbers the primary has given, nor which of them are over. */
function refuseOnReplica({ server }: Backend, name: string): void {
  if (server.cluster?.isReplica === true)
    throw sqlError('25006', `cannot execute ${name}() during recovery`, {
      hint: 'Only the primary knows the numbers of transactions.',
    })
}

/** Before a client is told how far the numbers have come: they are not to go back after a start. */
function reserveNumbers({ server, kv }: Backend): void {
  if (!server.isSnapshot) kv.reserveTxnIds()
}

/** Those whose client has been told their number. */
const told = new WeakSet<Txn>()
function transactionId(session: Backend): Int64 {
  refuseOnReplica(session, 'pg_current_xact_id')
  const txn = session.transaction.ensure()
  const number = txn.takeNumber()
  if (told.has(txn)) return number
  reserveNumbers(session)
  told.add(txn)
  // Event stores draw from a sequence next, and count on both numbers rising together. In PostgreSQL they mostly do.
  prolongSlice()
  return number
}

function assignedId(session: Backend): number | null {
  const number = session.transaction.txn?.number
  if (number !== undefined) reserveNumbers(session)
  return number ?? null
}

/** xmin:xmax:running. */
function currentSnapshot(session: Backend): Value {
  refuseOnReplica(session, 'pg_current_snapshot')
  reserveNumbers(session)
  const txn = session.transaction.ensure()
  const hidden = session.server.kv.unseenBy(txn)
  const unseen = new Set<number>(hidden.running)
  let xmax = hidden.from
  while (unseen.has(xmax - 1)) xmax--
  const running = [...unseen].filter((id) => id < xmax && id !== txn.number)
  const xmin = Math.min(running[0] ?? xmax, txn.number ?? xmax)
  return `${xmin}:${xmax}:${running.join(',')}`
}

/** Numbers below 3 are PostgreSQL's own: none, the first rows of a new cluster, frozen rows. */
const FIRST_NORMAL = 3
/** What the catalogs give as the oldest number of a table or database: rows need no freezing here, so it does not grow old. */
const FROZEN = 3
const AGE_MAX = 2_147_483_647

function ageOf(session: Backend, id: number): number {
  if (id < FIRST_NORMAL) return AGE_MAX
  if (id === FROZEN) return 0
  refuseOnReplica(session, 'age')
  return ((assignedId(session) ?? session.server.kv.lastTxnId + 1) - id) | 0
}

function outcome(session: Backend, id: Int64): Value {
  const { kv } = session.server
  if (id > kv.lastTxnId) throw sqlError('22023', `transaction ID ${id} is in the future`)
  if (id < FIRST_NORMAL) return Number(id) > 0 ? 'committed' : null
  return kv.outcomeOf(Number(id)) ?? null
}

/** Others have written rows that the snapshot does not show. For those who may put a trigger there, and so learn of all changes. */
function isChangedSinceSnapshot({ catalog, userOid, transaction }: Backend, relation: number | null): Value {
  const table = relation === null ? undefined : catalog.relation(oid(relation))
  if (table?.kind !== 'r' || table.virtual === true) return null
  if (!allows(catalog, userOid, securable(catalog, 'relation', table.oid)!, 't'))
    throw sqlError('42501', `permission denied for table ${table.name}`)
  return transaction.ensure().isSpanChanged(rowSpan(catalog.databaseOid, table))
}

export const TRANSACTION_FUNCTIONS: FunctionTable = {
  alopex_changed_since_snapshot: ofSession(isChangedSinceSnapshot),
  alopex_txn_outcome: ofSession((session, id: string) => {
    const commit = readCommit(id)
    if (commit === undefined)
      throw sqlError('22023', `"${id}" names no commit`, {
        hint: 'Errors with SQLSTATE 08007 name one in their DETAIL.',
      })
    const isCommitted = session.server.kv.isCommitted(commit)
    return isCommitted === undefined ? null : isCommitted ? 'committed' : 'aborted'
  }),
  pg_current_xact_id: ofSession(transactionId),
  pg_current_xact_id_if_assigned: ofSession(assignedId),
  pg_current_snapshot: ofSession(currentSnapshot),
  pg_xact_status: ofSession(outcome),
  xid_age: ofSession(ageOf),
  // There are no multixacts: the next one is the first.
  mxid_age: ofSession((_, id: number) => (id === 0 ? AGE_MAX : (1 - id) | 0)),
}
