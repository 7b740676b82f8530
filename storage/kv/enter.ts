/**
 * Enters a draft (draft.ts) into its transaction: the same locks and writes, in the same order, as if its statements had run here
 * and had taken a little longer. Nothing is waited for. Where they would have waited, or met a newer row, all is taken back.
 */

import type { Key, Timestamp } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import { isRowKey } from '../keys/map.ts'
import { LOCK_STRENGTHS, TABLE_LOCK_MODES } from '../mvcc/lock-modes.ts'
import { KvError } from '../range/errors.ts'
import { STEP, STEP_WORDS } from './draft.ts'
import type { Draft } from './kv.ts'
import type { LocalKv } from './open-kv.ts'
import type { KvTxn } from './txn.ts'

const SCRATCH_BYTES = 16 * 1024
let scratch: Buffer | undefined

export function enterDraft(store: LocalKv, txn: KvTxn, draft: Draft): boolean {
  invariant(txn.isolation === 'read-committed', 'a draft has a snapshot of its own')
  txn.beginStatement()
  const before = txn.savepoint()
  try {
    if (hasTargets(store, txn, draft) && tookSteps(store, txn, draft)) return true
  } catch (error) {
    // Its statement will meet that too, and report it.
    if (!(error instanceof KvError)) throw error
  }
  txn.rollbackTo(before)
  return false
}

function hasTargets(store: LocalKv, txn: KvTxn, [snapshot, targets]: Draft): boolean {
  // A statement takes its snapshot when it has its tables.
  if (targets.length > 0 && snapshot < store.writersExcludedUntil) return false
  for (let at = 0; at < targets.length; at += 2)
    if (txn.lockTarget(targets[at] as string, TABLE_LOCK_MODES[targets[at + 1] as number]!, 'skip') === false)
      return false
  return true
}

function tookSteps(store: LocalKv, txn: KvTxn, [snapshot, , steps]: Draft): boolean {
  let signedAt: number | undefined
  for (let at = 0; at < steps.length; at += STEP_WORDS) {
    const key = steps[at + 1] as Key
    const argument = steps[at + 2]!
    switch (steps[at]) {
      case STEP.lock:
        if (txn.lock(key, LOCK_STRENGTHS[argument as number]!, 'skip') === false) return false
        if (store.range.isNewerThan(key, snapshot)) return false
        txn.noteReplaced()
        break
      case STEP.lockNew:
        if (txn.lockNew(key, 'skip') === false || store.range.isNewerThan(key, snapshot)) return false
        if (isRowKey(key)) txn.noteNewRow(key)
        break
      case STEP.unchanged:
        if (store.range.isNewerThan(key, snapshot)) return false
        break
      case STEP.unwritten:
        if (store.isBeingWritten(key, txn)) return false
        break
      case STEP.replaces:
        txn.noteVersion(key, argument as Timestamp)
        break
      case STEP.sign:
        signedAt = argument as number
        break
      case STEP.put:
        put(txn, key, argument as string, signedAt)
        signedAt = undefined
        break
      default:
        txn.remove(key)
    }
  }
  return true
}

function put(txn: KvTxn, key: Key, value: string, signedAt: number | undefined): void {
  const bytes =
    value.length > SCRATCH_BYTES
      ? Buffer.allocUnsafe(value.length)
      : (scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES))
  bytes.latin1Write(value, 0)
  if (signedAt !== undefined) bytes.writeInt32BE(txn.signAt(), signedAt)
  txn.put(key, bytes, value.length)
}
