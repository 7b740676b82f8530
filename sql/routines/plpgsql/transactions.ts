/**
 * COMMIT and ROLLBACK in a procedure or DO block that CALL or DO runs by itself (PostgreSQL 15 manual, 43.8). The next statement
 * begins another transaction.
 */

import { modifies } from '../../executor/effects.ts'
import type { Pause } from '../../executor/operator.ts'
import { clockMicros } from '../../session/call-context.ts'
import { holdRows } from '../../session/utilities/cursors.ts'
import { sqlError } from '../../types/error.ts'
import { silentSink } from '../silent-sink.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import { Frame, type Task, waitFor } from './machine.ts'
import { ownWork, renew } from './queries.ts'
import { OpenRows } from './taking.ts'

export function compileTransactionEnd(c: Compiler, { kind, line, chain }: StatementOf<'commit' | 'rollback'>): void {
  c.place(line, `at ${kind.toUpperCase()}`)
  c.endsTransactions = true
  const isHandled = c.active > 0
  c.emit((next) => (frame) => {
    if (!frame.isTop) throw sqlError('2D000', 'invalid transaction termination')
    if (isHandled || frame.active.length > 0)
      throw sqlError('2D000', `cannot ${kind === 'commit' ? 'commit' : 'roll back'} while a subtransaction is active`)
    if (frame.loops.some((loop) => loop instanceof OpenRows && loop.isChange)) throw loopWrites()
    return end(frame, kind, chain, next)
  })
}

const loopWrites = (): Error =>
  sqlError('55000', 'cannot perform transaction commands inside a cursor loop that is not read-only')

/** Those of its callers' loops too. */
function* holdLoopCursors(frame: Frame): Generator<Pause, void, undefined> {
  const { session } = frame
  for (const portal of session.portals.values()) {
    if (portal.cursor?.isOfLoop !== true || portal.cursor.held) continue
    if (modifies(portal.prepared!.planned.plan)) throw loopWrites()
    yield* ownWork(session, holdRows(session, portal, silentSink(session, 'PL/pgSQL')))
  }
}

function* end(frame: Frame, kind: 'commit' | 'rollback', chain: boolean, next: number): Task {
  const { session } = frame
  const { transaction } = session
  const { isolationName, readOnly, deferrable } = transaction
  yield* holdLoopCursors(frame)
  session.tablesInUse.release()
  if (kind === 'rollback') transaction.rollback()
  else {
    const committing = transaction.commit()
    if (committing !== undefined) yield* waitFor(session, committing)
  }
  session.beginImplicit(clockMicros())
  if (chain) {
    transaction.setIsolation(isolationName)
    transaction.readOnly = readOnly
    transaction.deferrable = deferrable
  }
  // A caller's block with EXCEPTION can now take back only what the new transaction does, but all of that.
  for (const caller of [...session.callers, ...(session.aroundUtility?.callers ?? [])])
    if (caller instanceof Frame) for (const block of caller.active) block.mark = transaction.statementMark()
  renew(frame)
  return next
}
