/** Whether another thread may have a session's connection, and what it may then do without the session. */
import type { Key } from '../../../storage/keys/brand.ts'
import { LAST_KEY } from '../../../storage/keys/map.ts'
import type { OwnWrites, Txn } from '../../../storage/kv/kv.ts'
import { ANSWER_MS_MAX, MAY, type Standing } from '../../executor/exchange/loans.ts'
import type { Backend } from '../backend.ts'
import { shortPlan } from './offers.ts'
import { workersOf } from './parallel.ts'

/** What a transaction has written goes along with each answer of its session, up to so much. */
const WRITES_MAX = 64
const WRITTEN_BYTES_MAX = 16 * 1024

const NOTHING: Standing = [MAY.nothing, undefined]
const EVERYTHING = { from: '' as Key, to: LAST_KEY }

/**
 * It is between statements, nobody looks at each of them, and it has run a query of late that another thread could. Unless
 * cores are ample, that must have needed no message.
 */
export function isLendable(session: Backend, isAmple: boolean): boolean {
  const { transaction, settings, lastQuery } = session
  if (!isAmple && (transaction.block !== 'idle' || lastQuery?.planned.writes.length !== 0)) return false
  const { quick } = settings
  const outlasts = (ms: number): boolean => ms > ANSWER_MS_MAX
  const isWatched =
    quick.logStatement === 'all' ||
    quick.logsDurations ||
    (quick.logMinDurationMs >= 0 && !outlasts(quick.logMinDurationMs)) ||
    (quick.statementTimeoutMs > 0 && !outlasts(quick.statementTimeoutMs)) ||
    quick.idleSessionMs > 0
  if (isWatched || quick.defaultIsolation === 'serializable' || workersOf(settings) === 0) return false
  // The thread reads texts as they come.
  if (!settings.live.standardStrings || !quick.allowsEscapedQuote) return false
  if (!hasDatabase(session)) return false
  const newest = session.server.catalogs.catalog(session.databaseOid)
  if (!mayBeAway(session) || transaction.catalog !== newest || standingOf(session) === NOTHING) return false
  return lastQuery?.catalogVersion === newest.version && shortPlan(lastQuery, session) !== undefined
}

/** A replica's may be dropped under its sessions; whoever then asks for their catalog gets an error. */
export const hasDatabase = ({ server, databaseOid }: Backend): boolean =>
  server.catalogs.versionOf(databaseOid) !== undefined

/** That part of it which can change while its settings do not. */
export function mayBeAway(session: Backend): boolean {
  if (!needsNoOtherNode(session)) return false
  // Who listens for notifications or changes is told of them here.
  const isListening = session.onDiscard.length > 0
  return !isListening && !session.running && !session.isInterrupted && session.transaction.block !== 'implicit'
}

function needsNoOtherNode({ server: { cluster }, passage }: Backend): boolean {
  if (cluster === undefined) return true
  if (cluster.distribution !== undefined) return false
  if (passage?.isOfPrimary === false) return passage.readsAsItIs
  return !cluster.isReplica && passage?.isOpen !== true && cluster.leadsForMs > 0
}

export function standingOf(session: Backend): Standing {
  const { transaction, portals } = session
  const { quick } = session.settings
  // The thread's statements would not end it, nor read it to its end.
  const unnamed = portals.get('')
  if (
    portals.named.size > 0 ||
    (unnamed !== undefined && !(unnamed.done && unnamed.pendingAt >= unnamed.pending.length))
  )
    return NOTHING
  // Any statement may move a replica's block to the primary.
  if (session.passage?.isOfPrimary === false) return transaction.block === 'idle' ? [MAY.read, undefined] : NOTHING
  const mayWrite = (isReadOnly: boolean) => (isReadOnly || quick.logStatement === 'mod' ? MAY.read : MAY.write)
  if (transaction.block === 'idle')
    return [mayWrite(quick.defaultReadOnly || quick.defaultIsolation !== 'read committed'), undefined]
  if (transaction.block !== 'block' || transaction.isolation !== 'read-committed') return NOTHING
  const writes = writesOf(transaction.txn)
  if (writes === undefined) return NOTHING
  return [mayWrite(transaction.readOnly), [session.transactionStart, quick.idleInTransactionMs > 0, writes]]
}

/** undefined: they are too many. */
function writesOf(txn: Txn | undefined): OwnWrites | undefined {
  if (txn === undefined || txn.written === 0) return []
  if (txn.written > WRITES_MAX) return undefined
  const writes: string[] = []
  let bytes = 0
  txn.eachWritten(EVERYTHING, (key, value) => {
    bytes += key.length + (value?.length ?? 0)
    if (bytes <= WRITTEN_BYTES_MAX) writes.push(key, value?.toString('latin1') ?? '')
  })
  return bytes <= WRITTEN_BYTES_MAX ? writes : undefined
}
