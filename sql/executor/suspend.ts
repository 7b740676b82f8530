/**
 * The way out for what has to wait where nothing can: expressions are evaluated synchronously, and not every operator can ask
 * for a value again (pace.ts). Then Suspend is thrown through them all. The session waits for its promise and runs the whole
 * statement again, with its locks kept; what it has waited for answers at once.
 */
import { notSupported, sqlError } from '../types/error.ts'

/** What is waited for: pg_stat_activity's wait_event_type, and how a cancel ends it. */
export type Wait = 'Lock' | 'Client' | 'ClientRead' | 'Timeout' | 'IPC' | 'Gather'

/** What a wait resolves to that has failed, where the function that waited is to throw the error itself when it goes on. */
export class FailedWait {
  readonly error: unknown
  constructor(error: unknown) {
    this.error = error
  }
}

export class Suspend extends Error {
  readonly promise: Promise<unknown>
  readonly wait: Wait
  constructor(promise: Promise<unknown>, wait: Wait) {
    super('suspended')
    // Whoever waited is given up and cannot throw it: run again, it would wait again, past a cancel, a timeout or a deadlock.
    this.promise = promise.then((outcome) => {
      if (outcome instanceof FailedWait) throw outcome.error
    })
    this.wait = wait
    // A statement that cannot run again fails instead, and nobody hears how the wait ends.
    this.promise.catch(() => {})
  }
}

/** What a statement ends with that has to wait and cannot run again. Other errors stay as they are. */
export const unlessSuspend = (error: unknown): unknown =>
  error instanceof Suspend
    ? sqlError('55P03', 'a function cannot wait in this part of the statement', {
        detail:
          'The statement would have to begin anew, but it has committed, sent rows, moved in a cursor, used dblink or received too much data.',
        hint: 'Run the statement again.',
      })
    : error

/** What a statement ends with whose function has begun work of its own where it cannot wait for it. */
export const cannotWait = () =>
  notSupported('calling a function that runs DDL, LOCK or another utility statement from this part of a statement', {
    detail:
      'Such a function cannot be called beside a set-returning function, in an aggregate with ORDER BY, or in an expression that ALTER TABLE, CREATE INDEX or COPY computes for each row.',
    hint: 'Call the function in a statement of its own, or in the select list of a WITH query that is MATERIALIZED.',
  })
