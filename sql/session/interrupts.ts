/**
 * What stops a session from outside. A cancel or a timeout fails one statement; a termination fails every one from then on. Both are
 * only noted here, and thrown where the running statement next looks.
 */
import { isTimeout, timedOut } from '../types/deadline.ts'
import { type SqlError, sqlError } from '../types/error.ts'

const ENDS = {
  command: { code: '57P01', cause: 'administrator command' },
  idle: { code: '57P05', cause: 'idle-session timeout' },
  'idle in transaction': { code: '25P03', cause: 'idle-in-transaction timeout' },
  'old snapshot': {
    code: '40001',
    cause: 'conflict with recovery',
    detail: 'User query might have needed to see row versions that must be removed.',
    hint: 'In a moment you should be able to reconnect to the database and repeat your command.',
  },
  'dropped database': {
    code: '57P04',
    cause: 'conflict with recovery',
    detail: 'User was connected to a database that must be dropped.',
  },
} as const

export function termination(reason: keyof typeof ENDS): SqlError {
  const { code, cause, ...fields } = ENDS[reason]
  return sqlError(code, `terminating connection due to ${cause}`, { severity: 'FATAL', ...fields })
}

export class Interrupts {
  terminated: SqlError | undefined
  /** When the statement that runs is to end, by performance.now(). */
  deadline = Number.POSITIVE_INFINITY
  #pending: SqlError | undefined
  #timer: NodeJS.Timeout | undefined
  readonly #wake: () => void

  /** `wake` makes a statement that waits look. */
  constructor(wake: () => void) {
    this.#wake = wake
  }

  get any(): boolean {
    return this.#pending !== undefined || this.terminated !== undefined
  }

  check(): void {
    if (this.terminated !== undefined) throw this.terminated
    const error = this.#pending
    if (error === undefined) return
    this.#pending = undefined
    throw error
  }

  interrupt(error: SqlError): void {
    this.#pending ??= error
    this.#wake()
  }

  /** What was meant for a statement that has ended. */
  forget(): void {
    this.#pending = undefined
  }

  /** From now; 0 is none. */
  setTimeout(ms: number): void {
    if (this.#timer !== undefined) clearTimeout(this.#timer)
    this.deadline = ms > 0 ? performance.now() + ms : Number.POSITIVE_INFINITY
    this.#timer = ms > 0 ? setTimeout(() => this.interrupt(timedOut()), ms) : undefined
  }

  /** A timeout strikes once, whether its timer or a long loop noticed it first. */
  timeoutCaught(): void {
    this.setTimeout(0)
    if (this.#pending !== undefined && isTimeout(this.#pending)) this.forget()
  }
}
