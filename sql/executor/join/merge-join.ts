/**
 * Merge join: both inputs ordered by their keys, ascending, NULLs last. Inner rows with equal keys are held together while
 * the outer rows with that key pass. NULL keys match nothing.
 */
import { collationPart } from '../../plan/collation.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compileJoinPredicate } from '../expression/compile.ts'
import { isFull } from '../memory/memory.ts'
import {
  BATCH_ROWS,
  grownBatch,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from '../operator.ts'
import { Pace } from '../pace.ts'
import { isOrderedByNumber, rowOrder } from '../sort/order.ts'
import { joinKey } from './hash-join.ts'
import { rowJoiner } from './join-row.ts'
import { nulls } from './nested-loop.ts'

type MergeJoin = Extract<Plan, { kind: 'hash-join' | 'merge-join' }>

/** Of one column the bare value. */
type Key = Value | Row

/** An input read row by row with its keys. */
class Cursor {
  row: MutableRow | undefined
  key: Key = null
  readonly #steps: Steps
  readonly #keyOf: (row: Row) => Key
  #batch: RowBatch = []
  #at = 0
  constructor(steps: Steps, keyOf: (row: Row) => Key) {
    this.#steps = steps
    this.#keyOf = keyOf
  }
  /** To the next row; false: a step is needed first. At the end `row` is undefined. */
  advance(): boolean {
    const row = this.#batch[this.#at++]
    if (row === undefined) return false
    this.row = row
    this.key = this.#keyOf(row)
    return true
  }
  *next(): Generator<Pause, void, undefined> {
    while (!this.advance()) {
      const { value, done } = this.#steps.next()
      if (done) {
        this.row = undefined
        return
      }
      if (value instanceof Pause) yield value
      else {
        this.#batch = value
        this.#at = 0
      }
    }
  }
  close(): void {
    this.#steps.return(undefined)
  }
}

export function compileMergeJoin(plan: MergeJoin, env: CompileEnv): Operator {
  const outerInput = env.compilePlan(plan.outer, env)
  const innerInput = env.compilePlan(plan.inner, env)
  const outerWidth = plan.outer.columns.length
  const outerKeys = joinKey(plan.outerKeys, env)
  const innerKeys = joinKey(plan.innerKeys, env)
  const on = plan.on && compileJoinPredicate(plan.on, outerWidth, env)
  const byColumns = rowOrder(
    env.catalog,
    plan.outerKeys.map((key, i) => ({
      column: i,
      type: key.type,
      descending: false,
      nullsFirst: false,
      ...collationPart(key),
    })),
  )
  const { single } = outerKeys
  const isNumber = single && isOrderedByNumber(plan.outerKeys[0]!.type)
  const order = (a: Key, b: Key): number => {
    if (isNumber && a !== null && b !== null) {
      if (a === b) return 0
      if (a < b) return -1
      if (a > b) return 1
    }
    return single ? byColumns([a as Value], [b as Value]) : byColumns(a as Row, b as Row)
  }
  const joined = rowJoiner(outerWidth, plan.inner.columns.length, plan.estimate.rows)
  const innerNulls = nulls(plan.inner.columns.length)
  const outerNulls = nulls(outerWidth)
  const { join } = plan
  const outerOnly = join === 'semi' || join === 'anti'
  const keepsOuter = join === 'left' || join === 'full' || join === 'anti'
  const keepsInner = join === 'right' || join === 'full'
  return {
    *run(x) {
      const matches = on?.bind(x)
      const outer = new Cursor(outerInput.run(x), outerKeys.bind(x))
      const inner = new Cursor(innerInput.run(x), innerKeys.bind(x))
      let out: RowBatch = []
      let full = 1
      const pace = new Pace(x)
      /** Inner rows of one key, and which of them found a partner. */
      const group: MutableRow[] = []
      let members = 0
      let groupKey: Key | undefined
      const found: boolean[] = []
      let passed = 0
      /** False: the batch is full, and it has to be called again. */
      const leaveGroup = (): boolean => {
        while (keepsInner && passed < members) {
          const at = passed++
          if (found[at]) continue
          out.push(joined(outerNulls, group[at]!))
          if (isFull(out, BATCH_ROWS)) return false
        }
        members = passed = 0
        groupKey = undefined
        return true
      }
      try {
        yield* outer.next()
        yield* inner.next()
        while (outer.row !== undefined) {
          const { row, key } = outer
          const isNull = single ? key === null : (key as Row).includes(null)
          if (!isNull && (groupKey === undefined || order(groupKey, key) !== 0)) {
            while (!leaveGroup()) yield out.splice(0)
            // Inner rows before this key have no partner.
            while (inner.row !== undefined && order(inner.key, key) < 0) {
              if (keepsInner) out.push(joined(outerNulls, inner.row))
              if (isFull(out, full)) {
                yield out
                full = grownBatch(full)
                out = []
              }
              if (!inner.advance()) yield* inner.next()
            }
            groupKey = key
            while (inner.row !== undefined && order(inner.key, key) === 0) {
              group[members] = inner.row
              found[members++] = false
              if (!inner.advance()) yield* inner.next()
            }
          }
          let any = false
          if (!isNull) {
            for (let i = 0; i < members; i++) {
              if (pace.over()) yield SLICE_OVER
              if (matches !== undefined && !matches(row, group[i]!)) continue
              any = true
              if (outerOnly) break
              found[i] = true
              out.push(joined(row, group[i]!))
              if (!isFull(out, full)) continue
              yield out
              full = grownBatch(full)
              out = []
            }
          }
          if (join === 'semi' ? any : keepsOuter && !any) out.push(outerOnly ? row : joined(row, innerNulls))
          if (isFull(out, full)) {
            yield out
            full = grownBatch(full)
            out = []
            if (x.sliceOver()) yield SLICE_OVER
          }
          if (!outer.advance()) yield* outer.next()
        }
        while (!leaveGroup()) yield out.splice(0)
        while (keepsInner && inner.row !== undefined) {
          out.push(joined(outerNulls, inner.row))
          if (isFull(out, full)) {
            yield out
            full = grownBatch(full)
            out = []
          }
          if (!inner.advance()) yield* inner.next()
        }
        if (out.length > 0) yield out
      } finally {
        outer.close()
        inner.close()
      }
    },
  }
}
