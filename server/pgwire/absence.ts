/**
 * What stands in for a connection's socket while another thread has it (sql/executor/exchange/loans.ts). The answer to what that thread
 * has passed on goes back to it whole. Whatever cannot wait for that (a long result, COPY, a notice before a wait) is held, and the
 * socket is asked back for it.
 */
import type { Away } from '../../sql/session/session.ts'
import type { Pumping } from '../socket-pump.ts'
import type { Output } from './writer.ts'

export class Absence implements Pumping {
  readonly descriptor = undefined
  readonly isAway = true
  readonly away: Away
  readonly held: Buffer[] = []
  readonly #output: Output

  constructor(away: Away, output: Output) {
    this.away = away
    this.#output = output
  }

  /** All that has come is answered. */
  answer(isBetween: boolean): void {
    if (!this.away.isAsked) return
    const early = this.held.length === 0 ? '' : Buffer.concat(this.held.splice(0)).toString('latin1')
    this.away.answered(early + this.#output.take(), isBetween)
  }

  /** The connection ends when its socket is back. */
  end(): void {
    this.answer(false)
    this.away.recall()
  }

  send(bytes: Buffer, length: number): boolean {
    this.held.push(Buffer.from(bytes.subarray(0, length)))
    this.away.recall()
    return true
  }

  // Reading is the other thread's.
  pause(): void {}
  resume(): void {}
  hurry(): void {}
  detach(): void {}
}
