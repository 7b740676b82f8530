/**
 * DDL, a cursor's commands and procedures in SQL go on asynchronously, after the function that began them has paused and its callers
 * have their snapshots back (stretches.ts). Such work gets its own view again before its next step, and gives it up when it ends:
 *
 *     the function's view ─ start ─► the work's ─ pause ─► the caller's ─ microtask ─► the work's ─ end ─► the caller's
 */
import type { ReadView } from '../../storage/kv/kv.ts'
import type { Backend } from '../session/backend.ts'

export function keepingView<T>(session: Backend, start: () => T | Promise<T>): T | Promise<T> {
  const { transaction, queryStart } = session
  if (transaction.stretches === 0 || session.mustAnswer) return start()
  const txn = transaction.ensure()
  // A statement that was cancelled does not wait for the work.
  const isAwaited = (): boolean => transaction.txn === txn && session.queryStart === queryStart
  const ofFunction = txn.switchView()
  let ofWork: ReadView | undefined
  let ofCaller: ReadView | undefined
  queueMicrotask(() => {
    if (ofWork === undefined || !isAwaited()) return
    ofCaller = txn.switchView(ofWork)
    txn.beginInner()
  })
  try {
    const running = start()
    if (!(running instanceof Promise)) return running
    ofWork = txn.switchView()
    transaction.worksBegun++
    return running.finally(() => {
      if (ofCaller === undefined) return
      txn.endInner()
      if (isAwaited()) txn.returnTo(ofCaller)
    })
  } finally {
    txn.returnTo(ofFunction)
  }
}
