/**
 * Calls out of an expression. The expression is evaluated in one stretch, so a call that has to wait, or whose time slice is over,
 * gives the evaluation up and goes on when it is begun again (types/calls.ts). Where that cannot be, it runs to its end; a lock
 * that is not to be had then has the calling statement run again.
 */
import { Pause, SLICE_OVER } from '../executor/operator.ts'
import { Suspend } from '../executor/suspend.ts'
import type { Backend } from '../session/backend.ts'
import { Calls } from '../types/calls.ts'
import { lookUp, withInterludes } from '../types/deadline.ts'
import { notSupported } from '../types/error.ts'

/** Yields what it waits for; returns its answer. */
export type Answering = Generator<Pause, unknown, undefined>

/** A pause for work that the caller has begun itself: to run it again would begin it again. */
export class OwnWork extends Pause {}

const cannotWait = () =>
  notSupported('calling a function that runs DDL, LOCK or another utility statement from this part of a statement', {
    detail:
      'Such a function cannot be called in RETURNING, beside a set-returning function, in an aggregate with ORDER BY, or in an expression that ALTER TABLE, CREATE INDEX or COPY computes for each row.',
    hint: 'Call the function in a statement of its own, or in the select list of a WITH query that is MATERIALIZED.',
  })

/** The answer of `start`, now or when the evaluation is repeated. */
export function answered(session: Backend, start: () => Answering): unknown {
  const { context } = session
  const { retry } = context
  const { mustAnswer } = session
  const calls = retry === undefined || mustAnswer ? undefined : (retry.calls ??= new Calls())
  if (calls?.isKnown) return calls.take()
  if (retry === undefined && !mustAnswer) session.runner.beforeCall()
  const answering = (calls?.running as Answering | undefined) ?? start()
  if (calls !== undefined) {
    const { failure } = calls
    calls.running = calls.failure = undefined
    if (failure !== undefined) {
      answering.return(undefined)
      throw failure.error
    }
  }
  context.retry = undefined
  session.mustAnswer = calls === undefined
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
      session.stopped.add(answering)
      if (promise !== undefined)
        session.waits.await(promise, 'Lock', (error) => {
          calls.failure = { error }
        })
      throw SLICE_OVER
    }
  } finally {
    context.retry = retry
    session.mustAnswer = mustAnswer
    if (calls?.running === undefined) session.stopped.delete(answering)
  }
}
