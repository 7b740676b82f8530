/**
 * A nested loop whose inner plan runs again for each outer row, with that row's values in its outer slots.
 *
 *     next outer row → its values to the slots → open the inner plan → its batches, joined → close it → next outer row
 */
import type { Plan, PlanJoin } from '../../plan/plan.ts'
import type { Row } from '../../types/value.ts'
import { cursorOf } from '../cursor.ts'
import type { Compiled, CompiledPair } from '../env.ts'
import { isFull } from '../memory/memory.ts'
import {
  type Cursor,
  type Execution,
  grownBatch,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
  upToFirst,
} from '../operator.ts'
import { repeatable, stopOf } from '../pace.ts'
import type { ExpectPartners } from './coming-partners.ts'
import type { InnerOpener } from './remembered.ts'

/** What all runs have in common. */
export interface SlotJoin {
  readonly join: PlanJoin
  readonly params: Extract<Plan, { kind: 'nested-loop' }>['params']
  readonly outer: Operator
  readonly inner: Operator
  /** In its place, where its runs are remembered. */
  readonly remembered: InnerOpener | undefined
  /** Of the slots. */
  readonly values: Compiled<MutableRow>
  readonly expectPartners: ExpectPartners | undefined
  readonly asksSubquery: boolean
  readonly on: CompiledPair<boolean> | undefined
  readonly joined: (outer: Row, inner: Row) => MutableRow
  readonly innerNulls: Row
  readonly firstRows: number | undefined
  /** Rows of the first batch. */
  readonly firstBatch: number
  /** The inner side has effects (effects.ts): batches do not grow. */
  readonly isRowByRow: boolean
}

const NO_ROWS: RowBatch = []
const NO_VALUES: Row = []

export class SlotLoop implements Cursor {
  readonly #of: SlotJoin
  readonly #x: Execution
  readonly #valuesOf: (row: Row) => MutableRow
  readonly #matches: ((outer: Row, inner: Row) => boolean) | undefined
  readonly #outer: Cursor
  readonly #remembered: ReturnType<InnerOpener> | undefined
  #rows = NO_ROWS
  /** The outer row that is being joined, its values, and whether it has had a partner. */
  #at = 0
  #values = NO_VALUES
  #found = false
  #inner: Cursor | undefined
  #isEnded = false
  #out: RowBatch = []
  #full: number
  #grown: number
  #given = 0

  constructor(of: SlotJoin, x: Execution) {
    this.#of = of
    this.#x = x
    this.#full = this.#grown = of.firstBatch
    this.#matches = of.on?.bind(x)
    this.#valuesOf = of.values.bind(x)
    this.#remembered = of.remembered?.(x)
    this.#outer = cursorOf(of.outer, x)
  }

  next(): Step | undefined {
    // Another operator above may have used the slots meanwhile.
    if (this.#inner !== undefined) this.#fillSlots()
    while (!isFull(this.#out, this.#full) && !this.#isEnded) {
      let pause: Pause | undefined
      if (this.#inner !== undefined) pause = this.#readInner(this.#inner)
      else pause = this.#at < this.#rows.length ? this.#beginRow() : this.#readOuter()
      if (pause !== undefined) return pause
    }
    const out = this.#out
    if (out.length === 0) return undefined
    this.#out = []
    this.#given += out.length
    if (!this.#of.isRowByRow) this.#grown = grownBatch(this.#grown)
    this.#full = upToFirst(this.#grown, this.#given, this.#of.firstRows)
    return out
  }

  close(): void {
    try {
      this.#inner?.close()
    } finally {
      this.#outer.close()
    }
  }

  #readOuter(): Pause | undefined {
    const step = this.#outer.next()
    if (step instanceof Pause) return step
    this.#isEnded = step === undefined
    this.#rows = step ?? NO_ROWS
    this.#at = 0
    this.#of.expectPartners?.(this.#x, this.#rows)
    return undefined
  }

  #beginRow(): Pause | undefined {
    const x = this.#x
    const row = this.#rows[this.#at]!
    const values = this.#of.asksSubquery ? repeatable(x, this.#valuesOf, row) : this.#valuesOf(row)
    if (values === undefined) return stopOf(x)
    this.#values = values
    this.#fillSlots()
    this.#found = false
    this.#inner = this.#remembered?.(values) ?? cursorOf(this.#of.inner, x)
    return undefined
  }

  #fillSlots(): void {
    const { params } = this.#of
    for (let i = 0; i < params.length; i++) this.#x.outer[params[i]!.slot] = this.#values[i]!
  }

  #readInner(inner: Cursor): Pause | undefined {
    const step = inner.next()
    if (step instanceof Pause) return step
    if (step !== undefined && !this.#isDecidedBy(step)) return undefined
    this.#inner = undefined
    inner.close()
    this.#endRow()
    return this.#x.sliceOver() ? SLICE_OVER : undefined
  }

  /** Joins the outer row with these. True: further ones would change nothing. */
  #isDecidedBy(partners: RowBatch): boolean {
    const { join, joined } = this.#of
    const row = this.#rows[this.#at]!
    for (let i = 0; i < partners.length; i++) {
      if (this.#matches !== undefined && !this.#matches(row, partners[i]!)) continue
      this.#found = true
      if (join === 'semi' || join === 'anti') return true
      this.#out.push(joined(row, partners[i]!))
    }
    return false
  }

  #endRow(): void {
    const { join, joined, innerNulls } = this.#of
    const row = this.#rows[this.#at++]!
    if (join === (this.#found ? 'semi' : 'anti')) this.#out.push(row)
    else if (join === 'left' && !this.#found) this.#out.push(joined(row, innerNulls))
  }
}
