/**
 * Hash join: a table of the inner rows by their keys, probed with the outer rows. When the inner rows outgrow work_mem,
 * both sides are parted into files by a hash of their keys and the parts are joined one after another.
 *
 *     inner rows by key number:  offsets  0 2 3 …      key 0 has rows 0 and 1; key 1 has row 2; …
 *
 * Right semi and right anti joins give inner rows: those that an outer row has found, or those that none has.
 */

import { hasByteEquality } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compileJoinPredicate, compileRow, compileValue } from '../expression/compile.ts'
import { hashKeyOf, type KeyColumn, type KeyTable, keyTable, mayHoldLooseFields, rowKey } from '../hashing.ts'
import { batchBytes, hashMemoryBytes, isFull } from '../memory/memory.ts'
import { SpillFile } from '../memory/spill.ts'
import {
  BATCH_ROWS,
  type Execution,
  grownBatch,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../operator.ts'
import { isRunInVain } from '../rescan.ts'
import { inBatches } from '../simple.ts'
import { areAsSeen, seenOf, surroundingsOf } from '../surroundings.ts'
import { DifferingValues, differingColumns } from './differing.ts'
import { rowJoiner } from './join-row.ts'
import type { KeepInner, KeptInner, Partners } from './kept.ts'
import { nulls, unmatched } from './nested-loop.ts'

type HashJoin = Extract<Plan, { kind: 'hash-join' | 'merge-join' }>

const PARTS = 16
/** Parts of parts of parts: rows that still do not fit then share one key, and are joined as they are. */
const DEPTH_MAX = 4

/** The partners of so many rows may be looked up (scan/sought.ts). */
const SOUGHT_ROWS_MAX = 1024
const keepsOuterRows = ({ join }: HashJoin): boolean => join === 'left' || join === 'full' || join === 'anti'

/** For the outer side of this plan, which runs after `keepHashed`. */
export const probingEnv = (plan: Plan | undefined, env: CompileEnv): CompileEnv =>
  env.isRescanned === true && plan?.kind === 'hash-join' && !keepsOuterRows(plan) && !plan.nullAware
    ? { ...env, probing: plan }
    : env

export function compileHashJoin(plan: HashJoin, env: CompileEnv): Operator {
  const outer = env.compilePlan(plan.outer, probingEnv(plan, env))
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

function compileInner(plan: HashJoin, env: CompileEnv): KeepInner {
  const inner = env.compilePlan(plan.inner, env)
  const outerWidth = plan.outer.columns.length
  const innerWidth = plan.inner.columns.length
  const outerKey = joinKey(plan.outerKeys, env)
  const innerKey = joinKey(plan.innerKeys, env)
  const on = plan.on && compileJoinPredicate(plan.on, outerWidth, env)
  const joined = rowJoiner(outerWidth, innerWidth, plan.estimate.rows)
  const { join, nullAware } = plan
  const outerOnly = join === 'semi' || join === 'anti'
  /** Whether there is a partner is all that is asked: one row a key is enough. */
  const onePerKey = outerOnly && on === undefined
  const differing = differingColumns(plan, env.catalog)
  const keepsOuter = keepsOuterRows(plan)
  const keepsInner = join === 'right' || join === 'full' || join === 'right-anti'
  const innerOnly = join === 'right-semi' || join === 'right-anti'
  const innerNulls = nulls(innerWidth)
  const outerNulls = nulls(outerWidth)
  const keys = plan.innerKeys.map((key, i): KeyColumn => {
    const collation = commonCollation([key, plan.outerKeys[i]!])
    return { type: key.type, ...(collation === undefined ? {} : { collation }) }
  })

  // Inner rows that are handed on are their receiver's.
  if (innerOnly || !isRunInVain(plan.inner, env) || !plan.innerKeys.every(isOfRowAlone))
    return (x) => keep(x, inner.run(x), 0)
  const watched = surroundingsOf(plan.inner)
  // A table that fits into memory serves the next run too.
  return function* (x) {
    const last = x.kept.get(keep) as { readonly kept: KeptInner; readonly seen: readonly unknown[] } | undefined
    if (last !== undefined && areAsSeen(watched, x, last.seen)) return last.kept
    const kept = yield* keep(x, inner.run(x), 0)
    if (kept.partners !== undefined) x.kept.set(keep, { kept, seen: seenOf(watched, x) })
    return kept
  }

  function* keep(x: Execution, innerSteps: Iterable<Step>, depth: number): Generator<Pause, KeptInner, undefined> {
    const built = yield* build(x, innerSteps, depth)
    const { parts, sawNull, values } = built
    if (parts !== undefined)
      return { partners: undefined, join: (outer) => joinParts(x, parts, values, sawNull, outer, depth) }
    const partners = byKey(built)
    return { partners, join: (outer) => (innerOnly ? mark(x, partners, outer) : probe(x, partners, sawNull, outer)) }
  }

  /** Reads the inner side. With `parts`, it did not fit and lies in files. */
  function* build(x: Execution, steps: Iterable<Step>, depth: number): Generator<Pause, Built, undefined> {
    const table = keyTable(env.catalog, keys, true)
    const key = innerKey.bind(x)
    const single = innerKey.single
    let rows: MutableRow[] = []
    let ids = new Int32Array(BATCH_ROWS)
    let bytes = 0
    let sawNull = false
    let [least, greatest]: Value[] = [null, null]
    let parts: SpillFile[] | undefined
    let values: DifferingValues | undefined
    const part = partOf(env, keys, depth)
    const spill = (row: MutableRow, k: Value | Row): void => {
      if (values?.add(k, row) !== true) parts![part(k)]!.write(row)
    }
    for (const step of steps) {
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
        if (parts !== undefined) spill(row, k)
        else {
          const id = isNull ? -1 : single ? table.addOne(k as Value) : table.add(k as Row)
          if (onePerKey && id < rows.length) continue
          ids[rows.length] = id
          rows.push(row)
        }
      }
      if (parts !== undefined) continue
      // The table's share of a row is about 40 bytes.
      bytes += ((batchBytes(step) + step.length * 40) * (rows.length - before)) / step.length
      // Rows of one key would all go to one part.
      if (bytes > hashMemoryBytes(x) && depth < DEPTH_MAX && table.size > 1) {
        parts = Array.from({ length: PARTS }, () => new SpillFile(x, plan))
        values = differing && new DifferingValues(differing, keyTable(env.catalog, keys, true), hashMemoryBytes(x))
        for (let i = 0; i < rows.length; i++) {
          spill(rows[i]!, key(rows[i]!))
          if (i % BATCH_ROWS === 0 && x.sliceOver()) yield SLICE_OVER
        }
        rows = []
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    if (plan.range !== undefined && depth === 0) {
      x.outer[plan.range.least] = least!
      x.outer[plan.range.greatest] = greatest!
    }
    return { table, rows, ids, sawNull, parts, values }
  }

  function* joinParts(
    x: Execution,
    innerParts: readonly SpillFile[],
    values: DifferingValues | undefined,
    sawNull: boolean,
    outerSteps: Iterable<Step>,
    depth: number,
  ): Steps {
    const outerParts = Array.from({ length: PARTS }, () => new SpillFile(x, plan))
    const key = outerKey.bind(x)
    const part = partOf(env, keys, depth)
    try {
      for (const step of outerSteps) {
        if (step instanceof Pause) {
          yield step
          continue
        }
        if (nullAware && sawNull) continue
        const out: RowBatch = []
        for (const row of step) {
          const k = key(row)
          const isNull = outerKey.single ? k === null : (k as Row).includes(null)
          const found = isNull ? false : values?.hasPartner(k, row)
          if (found === undefined) outerParts[part(k)]!.write(row)
          // The inner side is not empty, so NOT IN does not hold for a NULL.
          else if (found ? join === 'semi' : keepsOuter && !nullAware)
            out.push(outerOnly ? row : joined(row, innerNulls))
        }
        if (out.length > 0) yield out
        if (x.sliceOver()) yield SLICE_OVER
      }
      for (let i = 0; i < PARTS; i++) {
        yield* (yield* keep(x, innerParts[i]!.read(), depth + 1)).join(outerParts[i]!.read())
        innerParts[i]!.close()
        outerParts[i]!.close()
      }
    } finally {
      for (const file of [...innerParts, ...outerParts]) file.close()
    }
  }

  /** Finds out which inner rows have a partner; the outer rows are read only until all have. */
  function* mark(x: Execution, { table, rows, offsets }: Hashed, outerSteps: Iterable<Step>): Steps {
    const key = outerKey.bind(x)
    const matches = on?.bind(x)
    const matched = new Uint8Array(rows.length)
    /** Of each key, rows without a partner so far. */
    const open = Int32Array.from({ length: table.size }, (_, id) => (offsets ? offsets[id + 1]! - offsets[id]! : 1))
    /** Their places come first among those of their key. */
    const places = new Int32Array(rows.length).map((_, at) => at)
    let openKeys = table.size
    const markPartners = (row: Row): void => {
      const k = key(row)
      const id = outerKey.single ? table.findOne(k as Value) : table.find(k as Row)
      if (id < 0 || open[id] === 0) return
      const first = offsets?.[id] ?? id
      let end = first
      for (let i = first; i < first + open[id]!; i++) {
        const at = places[i]!
        if (matches === undefined || matches(row, rows[at]!)) matched[at] = 1
        else places[end++] = at
      }
      open[id] = end - first
      if (end === first) openKeys--
    }
    for (const step of openKeys === 0 ? [] : outerSteps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (let i = 0; i < step.length; i++) {
        markPartners(step[i]!)
        if (matches !== undefined && x.sliceOver()) yield SLICE_OVER
      }
      if (openKeys === 0) break
    }
    const wanted = join === 'right-semi' ? 1 : 0
    yield* inBatches(rows.filter((_, at) => matched[at] === wanted) as MutableRow[], () => x.sliceOver())
  }

  function* probe(x: Execution, { table, rows, offsets }: Hashed, sawNull: boolean, outerSteps: Iterable<Step>): Steps {
    if (nullAware && sawNull) return
    if (rows.length === 0 && !keepsOuter) return
    const key = outerKey.bind(x)
    const single = outerKey.single
    const matches = on?.bind(x)
    const matched = keepsInner ? new Uint8Array(rows.length) : undefined
    const emptyInner = rows.length === 0 && !sawNull
    let out: RowBatch = []
    let full = 1
    for (const step of outerSteps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (const row of step) {
        const k = key(row)
        let found = false
        const id = single
          ? k === null
            ? -1
            : table.findOne(k as Value)
          : (k as Row).includes(null)
            ? -1
            : table.find(k as Row)
        if (id >= 0) {
          const end = offsets === undefined ? id + 1 : offsets[id + 1]!
          for (let at = offsets === undefined ? id : offsets[id]!; at < end; at++) {
            const innerRow = rows[at]!
            if (matches !== undefined && !matches(row, innerRow)) continue
            found = true
            if (outerOnly) break
            if (matched !== undefined) matched[at] = 1
            out.push(joined(row, innerRow))
            if (out.length >= BATCH_ROWS) {
              yield out
              out = []
              if (x.sliceOver()) yield SLICE_OVER
            }
          }
        } else if (nullAware && !emptyInner && (single ? k === null : (k as Row).includes(null))) continue
        if (join === 'semi' ? found : keepsOuter && !found) out.push(outerOnly ? row : joined(row, innerNulls))
      }
      if (isFull(out, full)) {
        yield out
        full = grownBatch(full)
        out = []
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    if (matched !== undefined) yield* unmatched(rows, matched, joined, outerNulls, out)
    else if (out.length > 0) yield out
  }
}

const isOfRowAlone = (key: HashJoin['innerKeys'][number]): boolean =>
  !some(key, ({ kind }) => kind === 'outer' || kind === 'subplan')

interface Built {
  readonly table: KeyTable
  readonly rows: readonly MutableRow[]
  /** Key number of each row, -1 for one with a NULL in its key. */
  readonly ids: Int32Array
  readonly sawNull: boolean
  readonly parts: readonly SpillFile[] | undefined
  /** Stands for the rows that are not in `parts`. */
  readonly values: DifferingValues | undefined
}

type Hashed = Partners & { readonly table: KeyTable }

function byKey({ table, rows, ids }: Built): Hashed {
  // When every key is there once, a key's number is its row's.
  if (table.size === rows.length) return { table, rows, offsets: undefined, widest: Math.min(1, rows.length) }
  const placeOf = (i: number): number => (ids[i]! < 0 ? table.size : ids[i]!)
  const offsets = new Int32Array(table.size + 3)
  let widest = 0
  for (let i = 0; i < rows.length; i++) widest = Math.max(widest, ++offsets[placeOf(i) + 2]!)
  for (let i = 2; i < offsets.length; i++) offsets[i]! += offsets[i - 1]!
  const ordered = rows.slice()
  for (let i = 0; i < rows.length; i++) ordered[offsets[placeOf(i) + 1]!++] = rows[i]!
  return { table, rows: ordered, offsets, widest }
}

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

/** Which part a key belongs to; another one at each depth. NULLs are together in one. */
export function partOf(env: CompileEnv, keys: readonly KeyColumn[], depth: number): (key: Value | Row) => number {
  const hashes = keys.map(
    ({ type, collation }) =>
      (!hasByteEquality(env.catalog, collation)
        ? () => 0 // strings that look different may be equal: all are in one part
        : NUMBERLIKE.has(type)
          ? (value: Value) => value
          : mayHoldLooseFields(env.catalog, type)
            ? rowKey(env.catalog, type, () => () => 0)
            : hashKeyOf(env.catalog.type(type))) as (value: Value) => Value,
  )
  const single = keys.length === 1
  return (key) => {
    let h = Math.imul(depth + 1, 0x9e3779b1)
    for (let i = 0; i < hashes.length; i++) {
      const value = single ? (key as Value) : (key as Row)[i]!
      h = mix(h, value === null ? 0 : hashOf(hashes[i]!(value)))
    }
    return (h >>> 16) % PARTS
  }
}
const NUMBERLIKE: ReadonlySet<number> = new Set([
  OID.int2,
  OID.int4,
  OID.int8,
  OID.float4,
  OID.float8,
  OID.text,
  OID.varchar,
])
const mix = (h: number, n: number): number => {
  const m = Math.imul(h ^ n, 0x85ebca6b)
  return Math.imul(m ^ (m >>> 13), 0xc2b2ae35)
}
function hashOf(value: Value): number {
  if (typeof value === 'number') return (value | 0) === value ? value : hashText(String(value))
  return hashText(String(value))
}
function hashText(s: string): number {
  let h = 0x811c9dc5
  for (let i = 0; i < s.length; i++) h = Math.imul(h ^ s.charCodeAt(i), 0x01000193)
  return h
}
