/**
 * Tells the other nodes what commits have notified. It goes where the log goes, so in small parts and at a pace.
 */
import type { Notified } from '../../../sql/session/nodes/cluster.ts'

/** Sent in a millisecond, about. */
const PART_BYTES = 128 << 10
/** What a notification takes beside its texts. */
const FRAME_BYTES = 64

export class Notifier {
  readonly #send: (part: Notified) => void
  readonly #waiting: Notified[] = []
  /** Notifications of the first that have been sent. */
  #sent = 0

  constructor(send: (part: Notified) => void) {
    this.#send = send
  }

  tell(notified: Notified): void {
    if (this.#waiting.push(notified) === 1) this.#sendSome()
  }

  #sendSome(): void {
    for (let bytes = 0, [first] = this.#waiting; first !== undefined; [first] = this.#waiting) {
      if (bytes >= PART_BYTES) {
        setTimeout(() => this.#sendSome(), 1).unref()
        return
      }
      const { notifications } = first
      const from = this.#sent
      while (this.#sent < notifications.length && bytes < PART_BYTES) {
        const { channel, payload } = notifications[this.#sent++]!
        bytes += FRAME_BYTES + channel.length + payload.length
      }
      this.#send({ ...first, notifications: notifications.slice(from, this.#sent) })
      if (this.#sent < notifications.length) continue
      this.#waiting.shift()
      this.#sent = 0
    }
  }
}
