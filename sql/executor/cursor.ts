/**
 * An operator's steps by plain calls, for those that a nested loop runs once for each of its rows. Starting a generator costs as
 * much as finding a row; and V8 takes several times as long to compile one as a method that does the same, again whenever it meets
 * the generators of another plan. Either form can be read as the other:
 *
 *     cursorOf(operator, x)        of any operator
 *     opening((x) => cursor)       the operator whose runs are such cursors
 */
import type { Cursor, Execution, Operator, RowBatch, Step, Steps } from './operator.ts'

export const cursorOf = (operator: Operator, x: Execution): Cursor =>
  operator.open === undefined ? new Stepping(operator.run(x)) : operator.open(x)

export const opening = (open: (x: Execution) => Cursor): Operator => ({ open, run: (x) => stepsOf(open, x) })

export function* stepsOf(open: (x: Execution) => Cursor, x: Execution): Steps {
  const cursor = open(x)
  try {
    for (let step = cursor.next(); step !== undefined; step = cursor.next()) yield step
  } finally {
    cursor.close()
  }
}

/** Over a generator. */
export class Stepping implements Cursor {
  readonly #steps: Steps
  constructor(steps: Steps) {
    this.#steps = steps
  }
  next(): Step | undefined {
    return this.#steps.next().value as Step | undefined
  }
  close(): void {
    this.#steps.return(undefined)
  }
}

/** Over one batch that is there already, or none. */
export class Given implements Cursor {
  #rows: RowBatch | undefined
  constructor(rows: RowBatch | undefined) {
    this.#rows = rows
  }
  next(): Step | undefined {
    const rows = this.#rows
    this.#rows = undefined
    return rows
  }
  close(): void {
    this.#rows = undefined
  }
}
