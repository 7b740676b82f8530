/**
 * Calls out of an expression. The expression is evaluated in one stretch, so a call that has to wait, or whose time slice is over,
 * gives the evaluation up and goes on when it is begun again (types/calls.ts). Where that cannot be, it runs to its end; a lock
 * that is not to be had then has the calling statement run again.
 */
import { OwnWork, type Pause, SLICE_OVER } from '../executor/operator.ts'
import { cannotWait, Suspend } from '../executor/suspend.ts'
import type { Backend } from '../session/backend.ts'
import { type Callee, Calls } from '../types/calls.ts'
import { lookUp, withInterludes } from '../types/deadline.ts'

/** Yields what it waits for; returns its answer. */
export type Answering = Generator<Pause, unknown, undefined>

/** The answer of `start`, now or when the evaluation is repeated. */
export function answered(session: Backend, start: () => Answering, callee: Callee = 'query'): unknown {
  const { context } = session
  const { retry } = context
  const { mustAnswer } = session
  const calls = retry === undefined || mustAnswer ? undefined : (retry.calls ??= new Calls())
  if (calls?.knows(callee)) return calls.take()
  if (retry === undefined && !mustAnswer) session.runner.beforeCall()
  const answering = (calls?.running as Answering | undefined) ?? start()
  if (calls !== undefined) {
    calls.resume(answering)
    const { failure } = calls
    calls.running = calls.failure = undefined
    if (failure !== undefined) {
      answering.return(undefined)
      throw failure.error
    }
  }
  context.retry = undefined
  context.mustAnswer = calls === undefined
  try {
    for (;;) {
      const { value, done } = withInterludes(() => answering.next(), false)
      if (done) {
        calls?.add(value)
        return value
      }
      const { promise } = value as Pause
      if (calls === undefined) {
        if (value instanceof OwnWork) throw cannotWait()
        if (promise !== undefined) throw new Suspend(promise, 'Lock')
        lookUp()
        continue
      }
      calls.running = answering
      calls.stop(answering)
      session.stopped.add(answering)
      if (promise !== undefined)
        session.waits.await(promise, 'Lock', (error) => {
          calls.failure = { error }
        })
      throw SLICE_OVER
    }
  } catch (error) {
    // Nobody will go on with it: the triggers and scans that it is in the middle of have to end.
    if (calls === undefined) answering.return(undefined)
    throw error
  } finally {
    context.retry = retry
    context.mustAnswer = mustAnswer
    if (calls?.running === undefined) session.stopped.delete(answering)
  }
}
