/**
 * Hash join: a table of the inner rows by their keys, probed with the outer rows (probe.ts). When the inner rows outgrow work_mem,
 * both sides go to files (parted-join.ts).
 */

import { commonCollation } from '../../plan/collation.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import type { Row, Value } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compileRow, compileValue } from '../expression/compile.ts'
import { type KeyColumn, type KeyTable, keyTable } from '../hashing.ts'
import { batchBytes, hashMemoryBytes } from '../memory/memory.ts'
import { BATCH_ROWS, type Execution, type MutableRow, type Operator, Pause, SLICE_OVER } from '../operator.ts'
import { singly } from '../pace.ts'
import { mayStop } from '../plan-walk.ts'
import { isRunInVain } from '../rescan.ts'
import { areAsSeen, seenOf, surroundingsOf } from '../surroundings.ts'
import type { KeepInner, KeptInner } from './kept.ts'
import { compilePartedJoin, type PartedJoin } from './parted-join.ts'
import {
  byKey,
  compileProbe,
  givesInnerOnly,
  type HashJoin,
  keepsInnerRows,
  keepsOuterRows,
  NULL_KEY,
  type NumberOf,
  needsOneRowPerKey,
} from './probe.ts'

/** The partners of so many rows may be looked up (scan/sought.ts). */
const SOUGHT_ROWS_MAX = 1024

/** For the outer side of this plan, which runs after `keepHashed`. */
export const probingEnv = (plan: Plan | undefined, env: CompileEnv): CompileEnv =>
  env.isRescanned === true && plan?.kind === 'hash-join' && !keepsOuterRows(plan) && !plan.nullAware
    ? { ...env, probing: plan }
    : env

/** A batch's keys are computed without a pause. */
const forKeys = (side: Operator, keys: HashJoin['outerKeys'], env: CompileEnv): Operator =>
  keys.some((key) => mayStop(key, env.catalog)) ? singly(side) : side

export function compileHashJoin(plan: HashJoin, env: CompileEnv): Operator {
  const outer = forKeys(env.compilePlan(plan.outer, probingEnv(plan, env)), plan.outerKeys, env)
  const keep = keepHashed(plan, env)
  return {
    *run(x) {
      yield* (yield* keep(x)).join(outer.run(x))
    },
  }
}

export function keepHashed(plan: HashJoin, env: CompileEnv): KeepInner {
  const keep = compileInner(plan, env)
  if (probingEnv(plan, env) === env) return keep
  return function* (x) {
    const kept = yield* keep(x)
    const rows = kept.partners?.rows
    x.kept.set(plan.innerKeys, rows !== undefined && rows.length <= SOUGHT_ROWS_MAX ? rows : undefined)
    return kept
  }
}

interface LastRun {
  readonly kept: KeptInner
  readonly seen: readonly unknown[]
  /** Its least and greatest key, where the outer side reads them. */
  readonly range: Row
}

function compileInner(plan: HashJoin, env: CompileEnv): KeepInner {
  const inner = forKeys(env.compilePlan(plan.inner, env), plan.innerKeys, env)
  const outerKey = joinKey(plan.outerKeys, env)
  const innerKey = joinKey(plan.innerKeys, env)
  const { single } = innerKey
  const probe = compileProbe(plan, env)
  const onePerKey = needsOneRowPerKey(plan)
  const keepsInner = keepsInnerRows(plan)
  const keys = plan.innerKeys.map((key, i): KeyColumn => {
    const collation = commonCollation([key, plan.outerKeys[i]!])
    return { type: key.type, ...(collation === undefined ? {} : { collation }) }
  })
  let inParts: ReturnType<typeof compilePartedJoin> | undefined

  // Inner rows that are handed on are their receiver's.
  if (givesInnerOnly(plan) || !isRunInVain(plan.inner, env) || !plan.innerKeys.every(isOfRowAlone)) return keep
  const watched = surroundingsOf(plan.inner)
  const slots = plan.range === undefined ? [] : [plan.range.least, plan.range.greatest]
  // A table that fits into memory serves the next run too.
  return function* (x) {
    const last = x.kept.get(keep) as LastRun | undefined
    if (last !== undefined && areAsSeen(watched, x, last.seen)) {
      for (let i = 0; i < slots.length; i++) x.outer[slots[i]!] = last.range[i]!
      return last.kept
    }
    const kept = yield* keep(x)
    if (kept.partners !== undefined)
      x.kept.set(keep, { kept, seen: seenOf(watched, x), range: slots.map((slot) => x.outer[slot]) })
    return kept
  }

  function* keep(x: Execution): Generator<Pause, KeptInner, undefined> {
    const table = keyTable(env.catalog, keys, true)
    const key = innerKey.bind(x)
    let rows: MutableRow[] = []
    let ids = new Int32Array(0)
    let bytes = 0
    let read = 0
    let sawNull = false
    let [least, greatest]: Value[] = [null, null]
    let parted: PartedJoin | undefined
    for (const step of inner.run(x)) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      if (rows.length + step.length > ids.length) {
        const larger = new Int32Array(Math.max(ids.length * 2, rows.length + step.length))
        larger.set(ids)
        ids = larger
      }
      const before = rows.length
      for (const row of step) {
        const k = key(row)
        const isNull = single ? k === null : (k as Row).includes(null)
        if (isNull) {
          sawNull = true
          if (!keepsInner) continue
        } else if (plan.range !== undefined) {
          const first = single ? (k as number) : ((k as Row)[0] as number)
          if (least === null || first < (least as number)) least = first
          if (greatest === null || first > (greatest as number)) greatest = first
        }
        if (parted !== undefined) parted.addInner(k, row)
        else {
          const id = isNull ? NULL_KEY : single ? table.addOne(k as Value) : table.add(k as Row)
          if (onePerKey && id < rows.length) continue
          ids[rows.length] = id
          rows.push(row)
        }
      }
      read += step.length
      // The table's share of a row is about 40 bytes.
      if (rows.length > before) bytes += ((batchBytes(step) + step.length * 40) * (rows.length - before)) / step.length
      // Rows of one key would all go to one part.
      if (parted === undefined && bytes > hashMemoryBytes(x) && table.size > 1) {
        parted = (inParts ??= compilePartedJoin(plan, env, keys, outerKey, probe))(x, read)
        if (parted.scanInner !== undefined) break
        for (let i = 0; i < rows.length; i++) {
          parted.addInner(key(rows[i]!), rows[i]!)
          if (i % BATCH_ROWS === 0 && x.sliceOver()) yield SLICE_OVER
        }
        rows = []
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    if (plan.range !== undefined) {
      x.outer[plan.range.least] = least!
      x.outer[plan.range.greatest] = greatest!
    }
    if (parted?.scanInner !== undefined) {
      rows = []
      yield* parted.scanInner()
    }
    const isVoid = plan.nullAware && sawNull
    if (parted !== undefined) return { partners: undefined, join: (outer) => parted.join(outer, isVoid) }
    const hashed = byKey(table.size, rows, ids)
    return {
      partners: { table, ...hashed },
      join: (outer) => probe(x, hashed, isVoid ? [] : outer, numbersIn(table, outerKey.bind(x))),
    }
  }

  function numbersIn(table: KeyTable, key: (row: Row) => Value | Row): NumberOf {
    return (row) => {
      const k = key(row)
      if (single) return k === null ? NULL_KEY : table.findOne(k as Value)
      return (k as Row).includes(null) ? NULL_KEY : table.find(k as Row)
    }
  }
}

const isOfRowAlone = (key: HashJoin['innerKeys'][number]): boolean =>
  !some(key, ({ kind }) => kind === 'outer' || kind === 'subplan')

/** A key of one column is the bare value, of several a row. */
export function joinKey(
  keys: HashJoin['outerKeys'],
  env: CompileEnv,
): Compiled<Value | Row> & { readonly single: boolean } {
  const [only] = keys
  if (keys.length === 1 && only !== undefined) {
    const compiled = compileValue(only, env)
    return {
      bind(x) {
        return compiled.bind(x)
      },
      single: true,
    }
  }
  const compiled = compileRow(keys, env)
  return {
    bind(x) {
      return compiled.bind(x)
    },
    single: false,
  }
}
