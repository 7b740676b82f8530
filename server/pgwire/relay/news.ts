/**
 * Whether the primary's answers tell a client of something that its replica may not show yet: its own commit, a notification, or
 * another's commit that a write has met (ON CONFLICT DO NOTHING, a duplicate key). What only queries have seen does not count, where they are
 * on the primary for their block's or their session's sake: each would cost another round trip.
 */
import { COMMAND_COMPLETE, ERROR, HEADER, IDLE, NOTIFICATION, READY } from './frames.ts'

const QUIET_TAG =
  /^(?:SELECT|FETCH|MOVE|SHOW|SET|RESET|BEGIN|START|COMMIT\0|ROLLBACK\0|SAVEPOINT|RELEASE|DECLARE|CLOSE|DEALLOCATE|DISCARD)/

export class News {
  /** The primary has begun one: what it says next comes after it. */
  isCommitting = false
  #mayHaveWritten = false
  #wasInBlock = false
  #isTold = false

  /** Each message that goes to the client. `isForGood`: all of the session's statements go there. */
  hear(bytes: Buffer, at: number, end: number, isForGood: boolean): void {
    const type = bytes[at]
    if (this.isCommitting || type === NOTIFICATION) this.#isTold = true
    this.isCommitting = false
    if (type === ERROR) this.#mayHaveWritten = true
    else if (type === COMMAND_COMPLETE) this.#mayHaveWritten ||= !QUIET_TAG.test(bytes.latin1Slice(at + HEADER, end))
    else if (type === READY) {
      const isOver = bytes[end - 1] === IDLE
      // A lone query is there because it may write, as setval does.
      if (isOver && (this.#mayHaveWritten || !(this.#wasInBlock || isForGood))) this.#isTold = true
      if (isOver) this.#mayHaveWritten = false
      this.#wasInBlock = !isOver
    }
  }

  /** Since it was last asked. */
  take(): boolean {
    const isTold = this.#isTold
    this.#isTold = false
    return isTold
  }
}
