/** The tables of a session's running queries, loops and triggers: what they call must not alter, empty or drop these. */
import type { Oid } from '../../storage/keys/brand.ts'
import type { PlannedStatement } from '../plan/plan.ts'

interface Use {
  readonly reads: readonly Oid[]
  readonly writes: readonly Oid[]
  /** Of a query. */
  readonly command?: PlannedStatement['command'] | undefined
}

export class TablesInUse {
  readonly #uses: Use[] = []

  /** Gives the function that ends this use. */
  begin({ reads, writes, command }: Use): () => void {
    const uses = this.#uses
    const use = { reads, writes, command }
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

  /** Another object for each run of a query. */
  get innermost(): Use | undefined {
    return this.#uses.at(-1)
  }

  get mark(): number {
    return this.#uses.length
  }

  /** Ends the uses begun since a mark; without one, all of them. */
  release(mark = 0): void {
    if (this.#uses.length > mark) this.#uses.length = mark
  }
}
