/**
 * What a session has drawn from sequences: the answers of currval and lastval. A statement that begins anew must find them as they
 * were, and most statements may, so they are a list too that is never changed: remembering them is keeping its head.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Int64 } from '../types/value.ts'

export interface Drawn {
  readonly sequence: Oid
  /** undefined: it was forgotten. */
  readonly value: Int64 | undefined
  /** The sequence of the latest nextval. */
  readonly last: Oid | undefined
  readonly length: number
  readonly before: Drawn | undefined
}

/** Outdated links that the list may have, besides one for each sequence. */
const SPARE_LINKS = 64

export class DrawnValues {
  readonly #values = new Map<Oid, Int64>()
  #head: Drawn | undefined

  get head(): Drawn | undefined {
    return this.#head
  }

  of(sequence: Oid): Int64 | undefined {
    return this.#values.get(sequence)
  }

  set(sequence: Oid, value: Int64 | undefined, last = this.#head?.last): void {
    if (value === undefined) this.#values.delete(sequence)
    else this.#values.set(sequence, value)
    if (this.#link(sequence, value, last) <= 2 * this.#values.size + SPARE_LINKS) return
    this.#head = undefined
    for (const [each, kept] of this.#values) this.#link(each, kept, last)
  }

  #link(sequence: Oid, value: Int64 | undefined, last: Oid | undefined): number {
    const before = this.#head?.sequence === sequence ? this.#head.before : this.#head
    this.#head = { sequence, value, last, length: (before?.length ?? 0) + 1, before }
    return this.#head.length
  }

  returnTo(head: Drawn | undefined): void {
    const links: Drawn[] = []
    for (let link = head; link !== undefined; link = link.before) links.push(link)
    this.#values.clear()
    this.#head = undefined
    for (const { sequence, value, last } of links.reverse()) this.set(sequence, value, last)
  }
}
