/**
 * Guests do not keep their host running. But a statement of the host may wait for one's lock, with nothing else left in the event
 * loop: Node would end the program in the midst of its `await`.
 */
import { clearInterval, setInterval } from 'node:timers'

const LOOK_MS = 200

export class Wakefulness {
  readonly #timer: NodeJS.Timeout
  readonly #hasGuests: () => boolean
  #waiting = 0

  constructor(hasGuests: () => boolean) {
    this.#hasGuests = hasGuests
    this.#timer = setInterval(this.look, LOOK_MS).unref()
  }

  /** A statement that only waits for the program itself would do so for ever: without guests it keeps nothing running. */
  readonly look = (): void => {
    if (this.#waiting > 0 && this.#hasGuests()) this.#timer.ref()
    else this.#timer.unref()
  }

  /** A statement waits. */
  until(ended: PromiseLike<unknown>): void {
    this.#waiting++
    this.#timer.ref()
    ended.then(this.#ended, this.#ended)
  }
  readonly #ended = (): void => {
    if (--this.#waiting === 0) this.#timer.unref()
  }

  close(): void {
    clearInterval(this.#timer)
  }
}
