/**
 * Whether another thread is running a statement of a lent connection (loans.ts), in memory that both threads share. The session shows as
 * active meanwhile, and can be canceled: the thread then drops its answer and passes the statement on, and the session fails it.
 */
const NONE = 0
const UNDER_WAY = 1
const CANCELED = 2

export class Attempt {
  readonly word: Int32Array

  constructor(word: Int32Array = new Int32Array(new SharedArrayBuffer(4))) {
    this.word = word
  }

  /** By the thread. */
  begin(): void {
    Atomics.compareExchange(this.word, 0, NONE, UNDER_WAY)
  }

  /** By the thread, before it answers. False: it must not. */
  finish(): boolean {
    return Atomics.compareExchange(this.word, 0, UNDER_WAY, NONE) !== CANCELED
  }

  get isUnderWay(): boolean {
    return Atomics.load(this.word, 0) !== NONE
  }

  cancel(): void {
    Atomics.compareExchange(this.word, 0, UNDER_WAY, CANCELED)
  }

  /** The session takes the statement over. True: it was canceled. */
  takeOver(): boolean {
    return Atomics.exchange(this.word, 0, NONE) === CANCELED
  }
}
