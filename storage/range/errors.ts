import { EngineError, type EngineReason } from '../engine/engine.ts'
import type { Key, RangeId, Timestamp, TxnId } from '../keys/brand.ts'

/** By one of its writes a commit can be found later, on any node: no other one has written the key at that moment. */
export interface CommitMark {
  readonly key: Key
  readonly at: Timestamp
}

/** What can go wrong below SQL. sql/session/sqlstate-of.ts maps every kind to one SQLSTATE. */
export type KvReason =
  /** REPEATABLE READ and above: a row this transaction writes was changed since its snapshot. 40001 */
  | { readonly kind: 'write-conflict'; readonly key: Key; readonly deleted: boolean }
  /** SERIALIZABLE: no serial order would explain what this transaction and others have read. `key`: where they met. 40001 */
  | {
      readonly kind: 'read-conflict'
      readonly key: Key
      readonly role: 'reader' | 'pivot'
      readonly pivot: TxnId
      readonly during: 'conflict in checking' | 'write' | 'commit attempt'
    }
  /** NOWAIT. 55P03 */
  | { readonly kind: 'lock-not-available' }
  /** lock_timeout. 55P03 */
  | { readonly kind: 'lock-timeout' }
  /** 40P01; `detail` as PostgreSQL's: which process waits for which. */
  | { readonly kind: 'deadlock'; readonly detail: string }
  | { readonly kind: 'not-leader'; readonly leader: number | undefined }
  | { readonly kind: 'range-moved' }
  /** No node that holds the range has answered a read in time, or this one `cannotAsk` them. 57P03 */
  | { readonly kind: 'out-of-reach'; readonly range: number; readonly cannotAsk?: true }
  /** The range has no leader, and nothing was committed. 57P03; 40001 where it `mayPass` and only the wait was not possible */
  | { readonly kind: 'range-away'; readonly range: RangeId; readonly mayPass?: true }
  /** The commit was sent but its outcome is not known. 08007 */
  | { readonly kind: 'commit-unknown'; readonly commit?: CommitMark }
  /** The store failed and takes no writes: disk full 53100 and too many files 53000 until there is room; 58030, damage XX001 */
  | { readonly kind: 'engine'; readonly reason: EngineReason }
  /** A transaction's writes outgrew their limit. 53200 */
  | { readonly kind: 'too-large' }
  | { readonly kind: 'cancelled' }

export class KvError extends Error {
  override readonly name = 'KvError'
  readonly reason: KvReason
  constructor(reason: KvReason, message: string = reason.kind) {
    super(message)
    this.reason = reason
  }
}

/** It passes: whoever works in the background tries again later. */
export const isOutOfReach = (error: unknown): boolean =>
  error instanceof KvError && error.reason.kind === 'out-of-reach'

export const rangeAway = (range: RangeId): KvError =>
  new KvError({ kind: 'range-away', range }, `range ${range} has no leader`)

export const isAway = (error: unknown): error is KvError & { readonly reason: { readonly kind: 'range-away' } } =>
  error instanceof KvError && error.reason.kind === 'range-away'

const AGAIN_MS = 250
const AGAIN_TIMES = 60

/** For long work that nobody is blocked by: it reads again while a range is out of reach, for a quarter of a minute. */
export async function whenInReach<T>(read: () => T, isOver: () => boolean = () => false): Promise<T> {
  for (let times = 0; ; times++) {
    try {
      return read()
    } catch (error) {
      if (!isOutOfReach(error) || times === AGAIN_TIMES || isOver()) throw error
      await new Promise((resolve) => setTimeout(resolve, AGAIN_MS))
    }
  }
}

/** A read that the disk has failed comes as the engine's own error. */
export const ofFailedRead = (error: unknown): unknown =>
  error instanceof EngineError && (error.reason === 'corruption' || error.reason === 'io')
    ? new KvError({ kind: 'engine', reason: error.reason }, error.message)
    : error
