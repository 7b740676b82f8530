/**
 * The way out for what has to wait where nothing can: expressions are evaluated synchronously, and not every operator can ask
 * for a value again (pace.ts). Then Suspend is thrown through them all. The session waits for its promise and runs the whole
 * statement again, with its locks kept; what it has waited for answers at once.
 */
import { sqlError } from '../types/error.ts'

/** What is waited for: pg_stat_activity's wait_event_type, and how a cancel ends it. */
export type Wait = 'Lock' | 'Client' | 'Timeout' | 'IPC' | 'Gather'

export class Suspend extends Error {
  readonly promise: Promise<unknown>
  readonly wait: Wait
  constructor(promise: Promise<unknown>, wait: Wait) {
    super('suspended')
    this.promise = promise
    this.wait = wait
    // A statement that cannot run again fails instead, and nobody hears how the wait ends.
    promise.catch(() => {})
  }
}

/** What a statement ends with that has to wait and cannot run again. Other errors stay as they are. */
export const unlessSuspend = (error: unknown): unknown =>
  error instanceof Suspend
    ? sqlError('55P03', 'a function cannot wait in this part of the statement', {
        detail: 'The statement would have to begin anew, but it has committed, sent rows or received too much data.',
        hint: 'Run the statement again.',
      })
    : error
