/**
 * A query may write without showing it: behind a cast, an operator, a domain's check, a default or a STABLE function. Guessing would send
 * plain reads to the primary too. So a replica runs the query, and keeps what it needs to pass it on if a write is refused:
 *
 *     client ─▶ select 1 === 2 ─▶ here: 25006, rolled back, its output taken back ─▶ primary ─▶ client
 *
 * Nobody may be able to tell that it began twice. Otherwise the client gets the error.
 */
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import { SqlError } from '../../../sql/types/error.ts'
import { BIND, DESCRIBE, EXECUTE, FLUSH, PORTAL } from '../frontend.ts'
import type { Output } from '../writer.ts'
import { type Frame, HEADER } from './frames.ts'

export class LocalTry {
  /** A Query, Parse or Bind, or the Describe of a statement. */
  readonly first: Frame
  /** The first Execute of that Bind's portal. The Bind has had its answer by then. */
  execute: Frame | undefined
  readonly #passage: Passage
  readonly #output: Output
  readonly #doneOutside: number
  /** Where the answer to the last of the two begins. */
  #position: number

  constructor(first: Frame, passage: Passage, output: Output) {
    this.first = first
    this.#passage = passage
    this.#output = output
    this.#doneOutside = passage.doneOutside
    this.#position = output.position
  }

  /** Called with each later message. False: the statement is past the point where it could be repeated. */
  goOnWith(type: number, buffer: Buffer, start: number, end: number): boolean {
    if (this.first.type !== BIND || this.execute !== undefined) return false
    if (type !== EXECUTE) return type === FLUSH || (type === DESCRIBE && buffer[start] === PORTAL)
    const execute = { type, bytes: Buffer.from(buffer.subarray(start - HEADER, end)) }
    if (portalOf(execute) !== portalOf(this.first)) return false
    this.execute = execute
    this.#position = this.#output.position
    return true
  }

  isRepeatedAfter(error: unknown): boolean {
    const isRefusedWrite = error instanceof SqlError && error.code === '25006'
    return isRefusedWrite && this.#passage.doneOutside === this.#doneOutside && this.#output.holds(this.#position)
  }

  takeBack(): void {
    this.#output.takeBack(this.#position)
  }
}

const portalOf = ({ bytes }: Frame): string => bytes.toString('latin1', HEADER, bytes.indexOf(0, HEADER))
