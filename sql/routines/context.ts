/**
 * Where an error happened, as its CONTEXT tells: the innermost first.
 *
 *     SQL statement "INSERT INTO t VALUES (1)"
 *     PL/pgSQL function add(integer) line 4 at SQL statement
 *     SQL function "twice" statement 1
 *
 * Each caller stands in the session's list while something runs inside of it; an error takes down the list where it is first met.
 */
import { SLICE_OVER } from '../executor/operator.ts'
import { Suspend } from '../executor/suspend.ts'
import type { Backend } from '../session/backend.ts'
import { toSqlError } from '../session/sqlstate-of.ts'
import { SqlError } from '../types/error.ts'

export interface Caller {
  /** One line; undefined: nothing to say. */
  readonly context: string | undefined
}

/** Runs one stretch of something; its errors say where they happened. */
export function inside<T, C extends Caller>(session: Backend, caller: C, work: (caller: C) => T): T {
  const { callers } = session
  callers.push(caller)
  try {
    return work(caller)
  } catch (thrown) {
    throw told(session, thrown)
  } finally {
    callers.pop()
  }
}

/** For work that goes on after its callers have paused, until the answer is called. `isTop`: it may end the transaction. */
export function keepCallers(session: Backend, isTop: boolean, ownLines: readonly string[] = []): () => void {
  const outer = session.aroundUtility
  session.aroundUtility = {
    lines: [...ownLines, ...session.contextNow()],
    callers: [...session.callers, ...(outer?.callers ?? [])],
    isAtomic: !isTop,
  }
  return () => {
    session.aroundUtility = outer
  }
}

const known = new WeakSet<SqlError>()

/** The error with its context. What only interrupts an evaluation stays as it is. */
function told(session: Backend, thrown: unknown): unknown {
  if (thrown === SLICE_OVER || thrown instanceof Suspend) return thrown
  const error = toSqlError(thrown)
  if (!(error instanceof SqlError) || known.has(error)) return error
  known.add(error)
  const lines = session.contextNow()
  const { context } = error.fields
  const all = context === undefined ? lines : [context, ...lines]
  if (all.length > 0) error.fields = { ...error.fields, position: undefined, context: all.join('\n') }
  return error
}
