/**
 * How a session waits: for its next time slice, a row lock, a slow client, a timer. Every wait can be ended from outside:
 * a cancel or a terminate wakes whoever waits, who then throws what `checkInterrupts` throws.
 */

import type { Kv } from '../../storage/kv/kv.ts'
import { Pause, SLICE_OVER } from '../executor/operator.ts'
import type { Wait } from '../executor/suspend.ts'
import { clearDeadline } from '../types/deadline.ts'
import { SqlError } from '../types/error.ts'
import { type Account, nextSlice, startSlice } from './scheduler.ts'
import type { MaybePromise } from './session.ts'

interface WaitHost {
  readonly kv: Kv
  readonly pid: number
  readonly isInterrupted: boolean
  /** Others have run since: what the process has once is this session's again. */
  takeTurn(): void
  checkInterrupts(): void
  checkOwners(): void
  /** A promise where the client is behind with reading its notices. */
  noticesFlow(): Promise<void> | undefined
}

/** A function's call that has stopped for a pause. */
export interface Resting {
  readonly takesCancel: boolean
  cancel: SqlError | undefined
}

export class Waits {
  /** The calls that the next pause is for, the innermost first. */
  readonly resting: Resting[] = []
  /** What is waited for now, for pg_stat_activity. */
  waiting: Wait | undefined
  readonly #host: WaitHost
  readonly #account: Account = { spent: 0 }
  #wake: (() => void) | undefined

  constructor(host: WaitHost) {
    this.#host = host
  }

  /** Something inside the statement waits for this: the next pause lasts until then. `failed` is told what it failed with. */
  await(promise: Promise<unknown>, wait: Wait, failed: (error: unknown) => void): void {
    this.#awaited = { promise: promise.then(undefined, failed), wait }
  }
  #awaited: { readonly promise: Promise<unknown>; readonly wait: Wait } | undefined

  /** Ends the present wait, if there is one. */
  wake(): void {
    this.#wake?.()
  }

  /** The slice is over: resolves in the next one, or rejects when the statement is to end. */
  turn(): Promise<void> {
    const { promise, hurry } = nextSlice(this.#account)
    clearDeadline()
    this.#wake = hurry
    return promise.then(() => {
      startSlice()
      if (this.#wake === hurry) this.#wake = undefined
      this.#host.takeTurn()
      this.#host.checkInterrupts()
    })
  }

  /** Where a function handles a cancel, the statement goes on and the innermost call throws it. */
  pause(pause: Pause): Promise<unknown> {
    const calls = this.resting.splice(0)
    const over = this.#pause(pause)
    if (!calls.some((call) => call.takesCancel)) return over
    return over.catch((error: unknown) => {
      if (!(error instanceof SqlError) || error.code !== '57014') throw error
      calls[0]!.cancel = error
    })
  }

  #pause(pause: Pause): Promise<unknown> {
    if (pause === SLICE_OVER || pause.promise === undefined) {
      const awaited = this.#awaited
      if (awaited === undefined) {
        const slow = this.#host.noticesFlow()
        return slow === undefined ? this.turn() : this.interruptible(slow, 'Client')
      }
      this.#awaited = undefined
      return this.interruptible(awaited.promise, awaited.wait)
    }
    return this.interruptible(pause.promise, pause.wait)
  }

  /** Runs a generator to its end, waiting where it pauses; whatever else it yields is dropped. Gives what it returns. */
  drive<T>(steps: Generator<unknown, T, undefined>): MaybePromise<T> {
    this.#host.takeTurn()
    for (;;) {
      const step = steps.next()
      if (step.done) return step.value
      if (step.value instanceof Pause) {
        return this.pause(step.value).then(
          () => this.drive(steps),
          (error: unknown) => {
            steps.return(undefined as never)
            throw error
          },
        )
      }
    }
  }

  /** Waits for a promise, or for a cancel. Others have run meanwhile: the session's own deadline holds again afterwards. */
  interruptible<T>(promise: Promise<T>, wait: Wait | undefined): Promise<T> {
    clearDeadline()
    this.waiting = wait
    return new Promise<T>((resolve, reject) => {
      const woken = (): void => {
        if (wait === 'Lock') {
          this.#host.kv.cancelWaits(this.#host.pid)
          return
        }
        try {
          this.#host.checkInterrupts()
        } catch (error) {
          end()
          reject(error as Error)
        }
      }
      this.#wake = woken
      const end = (): void => {
        this.#host.takeTurn()
        this.waiting = undefined
        if (this.#wake === woken) this.#wake = undefined
      }
      promise.then(
        (value) => {
          end()
          startSlice()
          try {
            this.#host.checkOwners()
            resolve(value)
          } catch (error) {
            reject(error as Error)
          }
        },
        (error: unknown) => {
          end()
          try {
            this.#host.checkInterrupts()
            reject(error as Error)
          } catch (interrupt) {
            reject(interrupt as Error)
          }
        },
      )
      // It may have come before this wait.
      if (this.#host.isInterrupted) woken()
    })
  }
}
