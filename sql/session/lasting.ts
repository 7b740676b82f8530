/**
 * What a statement does to its session that no rollback takes back: advisory locks of the session, PREPARE, DEALLOCATE. A statement
 * that begins anew would do it twice, so it is noted with its opposite, and undone for that alone.
 */
export class LastingEffects {
  /** How many there have been: a mark. */
  count = 0
  /** The opposites of the last ones, which one statement has had in one transaction. */
  #opposites: (() => void)[] = []
  #statement = 0
  #transaction: number | undefined

  /** `statement`: when the client's statement began. */
  note(statement: number, transaction: number | undefined, opposite: () => void): void {
    if (statement !== this.#statement || transaction !== this.#transaction) this.#opposites = []
    this.#statement = statement
    this.#transaction = transaction
    this.#opposites.push(opposite)
    this.count++
  }

  undoTo(mark: number): void {
    for (; this.count > mark; this.count--) this.#opposites.pop()?.()
  }
}
