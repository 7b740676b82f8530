/** The tables of a session's running queries, loops and triggers: what they call must not alter, empty or drop these. */
import type { Oid } from '../../storage/keys/brand.ts'

interface Use {
  readonly reads: readonly Oid[]
  readonly writes: readonly Oid[]
}

export class TablesInUse {
  readonly #uses: Use[] = []

  /** Gives the function that ends this use. */
  begin({ reads, writes }: Use): () => void {
    const uses = this.#uses
    const use = { reads, writes }
    uses.push(use)
    return () => {
      if (uses.at(-1) === use) uses.pop()
      else if (uses.includes(use)) uses.splice(uses.indexOf(use), 1)
    }
  }

  has(table: Oid): boolean {
    return this.#uses.some(({ reads, writes }) => reads.includes(table) || writes.includes(table))
  }

  isWritten(table: Oid): boolean {
    return this.#uses.some(({ writes }) => writes.includes(table))
  }

  get mark(): number {
    return this.#uses.length
  }

  /** Ends the uses begun since a mark; without one, all of them. */
  release(mark = 0): void {
    if (this.#uses.length > mark) this.#uses.length = mark
  }
}
