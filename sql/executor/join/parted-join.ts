/**
 * A hash join whose inner rows outgrow work_mem: both sides are parted into files (parts.ts), and the parts are joined one after
 * another. An inner part that is still too large is parted again, with its outer one.
 *
 * Only columns that somebody reads are written. A side that is a scan goes from its pages to the files in the scan's own loop,
 * texts and uuids as the bytes that they are there; an outer row without a partner is never made.
 */
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { withoutTextLabel } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import { hasEffects } from '../effects.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import type { CodeWriter } from '../expression/generate.ts'
import { equalityKey, type HashKey, type KeyColumn, keyTable } from '../hashing.ts'
import { batchBytes, hashMemoryBytes, heldRowBytes } from '../memory/memory.ts'
import type { Encoder, SpillFile } from '../memory/spill.ts'
import { type Execution, Pause, type RowBatch, SLICE_OVER, type Step, type Steps } from '../operator.ts'
import { isReadAbove, readsColumn } from '../plan-walk.ts'
import { compileScanLoop, isLoopedScan, type ScanLoop } from '../scan/scan-loop.ts'
import { DifferingValues, differingColumns } from './differing.ts'
import { PartKeys, Parts } from './parts.ts'
import {
  byKey,
  givesInnerOnly,
  givesOuterOnly,
  type Hashed,
  type HashJoin,
  keepsInnerRows,
  keepsOuterRows,
  needsOneRowPerKey,
  type Probe,
} from './probe.ts'

/** Parts of parts of parts: rows that still do not fit then share few keys, and are joined as they are. */
const DEPTH_MAX = 4

/** One run. */
export interface PartedJoin {
  addInner(key: Value | Row, row: Row): void
  /** Where it is given, it reads all inner rows, from the first: none is to be added. */
  readonly scanInner: (() => Generator<Pause, void, undefined>) | undefined
  /** `isVoid`: it is a NOT IN, and has met a NULL. */
  join(outer: Iterable<Step>, isVoid: boolean): Steps
}

/** Its result takes how many inner rows were read before memory was full. */
export function compilePartedJoin(
  plan: HashJoin,
  env: CompileEnv,
  keys: readonly KeyColumn[],
  outerKey: Compiled<Value | Row>,
  probe: Probe,
): (x: Execution, read: number) => PartedJoin {
  const { catalog } = env
  const differing = differingColumns(plan, catalog)
  const keepsOuter = keepsOuterRows(plan)
  const onePerKey = needsOneRowPerKey(plan)
  const wanted = wantedColumns(plan, env)
  const looped = (side: Plan, sideKeys: readonly Expression[], columns: readonly boolean[]) =>
    differing === undefined ? compilePartingLoop(side, sideKeys, columns, keys, env) : undefined
  const outerLoop = looped(plan.outer, plan.outerKeys, wanted.outer)
  const innerLoop =
    plan.range !== undefined || hasEffects(plan.inner, catalog)
      ? undefined
      : looped(plan.inner, plan.innerKeys, wanted.inner)

  return (x, read) => {
    const writers = keys.map((key) => keyWriter(key, equalityKey(catalog, key)))
    const inner = new Parts(x, plan, keepsInnerRows(plan))
    const values = differing && new DifferingValues(differing, keyTable(catalog, keys, true), hashMemoryBytes(x))
    // Under EXPLAIN ANALYZE each node is to be counted by itself.
    const mayLoop = x.instruments === undefined
    const beginsAnew = mayLoop && innerLoop !== undefined && plan.inner.estimate.rows > 2 * read

    function add(parts: Parts, key: Value | Row, row: Row, columns: readonly boolean[]): void {
      for (let i = 0; i < writers.length; i++) {
        const value = writers.length === 1 ? (key as Value) : (key as Row)[i]!
        if (value === null) parts.isNull = true
        else writers[i]!(parts.key, value)
      }
      parts.add(row, columns)
    }

    /** Gives the rows that `values` decides. */
    function* partOuter(outer: Parts, steps: Iterable<Step>): Steps {
      const keyOf = outerKey.bind(x)
      for (const step of steps) {
        if (step instanceof Pause) {
          yield step
          continue
        }
        const out: RowBatch = []
        for (const row of step) {
          const key = keyOf(row)
          const found = values?.hasPartner(key, row)
          if (found === undefined) add(outer, key, row, wanted.outer)
          else if (found !== keepsOuter) out.push(row)
        }
        if (out.length > 0) yield out
        if (x.sliceOver()) yield SLICE_OVER
      }
    }

    return {
      addInner(key, row) {
        if (values?.add(key, row) !== true) add(inner, key, row, wanted.inner)
      },
      scanInner: beginsAnew ? () => innerLoop.run(x, { parts: inner, writers }) : undefined,
      *join(steps, isVoid) {
        // The inner side is not empty, so NOT IN does not hold for a NULL.
        const outer = new Parts(x, plan, keepsOuter && !plan.nullAware)
        try {
          if (isVoid || (plan.nullAware && inner.sawNull)) return
          yield* mayLoop && outerLoop !== undefined
            ? outerLoop.run(x, { parts: outer, writers })
            : partOuter(outer, steps)
          for (const [i, part] of inner.files.entries()) yield* joinPart(x, part, outer.files[i]!, 1)
        } finally {
          inner.close()
          outer.close()
        }
      },
    }
  }

  function* joinPart(x: Execution, inner: SpillFile, outer: SpillFile, depth: number): Steps {
    if (yield* joinedWhole(x, inner, outer, depth)) {
      inner.close()
      outer.close()
      return
    }
    const [inners, outers] = [new Parts(x, plan, true, depth), new Parts(x, plan, true, depth)]
    try {
      yield* inners.takeOver(x, inner)
      yield* outers.takeOver(x, outer)
      for (const [i, part] of inners.files.entries()) yield* joinPart(x, part, outers.files[i]!, depth + 1)
    } finally {
      inners.close()
      outers.close()
    }
  }

  /** False: the inner part does not fit, and no row has been given. */
  function* joinedWhole(
    x: Execution,
    inner: SpillFile,
    outer: SpillFile,
    depth: number,
  ): Generator<Step, boolean, undefined> {
    if (outer.rows === 0 && !keepsInnerRows(plan)) return true
    const known = new PartKeys()
    const hashed = yield* load(x, inner, known, depth < DEPTH_MAX ? hashMemoryBytes(x) : Number.POSITIVE_INFINITY)
    if (hashed === undefined) return false
    const ids: number[] = []
    let count = 0
    const take = (id: number): boolean => {
      if (id < 0 && !keepsOuter) return false
      ids[count++] = id
      return true
    }
    function* batches(): Steps {
      for (const batch of known.read(outer, false, take)) {
        if (batch.length > 0) yield batch
        count = 0
        if (x.sliceOver()) yield SLICE_OVER
      }
    }
    yield* probe(x, hashed, batches(), (_, at) => ids[at]!)
    return true
  }

  function* load(
    x: Execution,
    part: SpillFile,
    known: PartKeys,
    room: number,
  ): Generator<Pause, Hashed | undefined, undefined> {
    const rows: Row[] = []
    const ids: number[] = []
    const take = (id: number): boolean => !(onePerKey && id < ids.length) && ids.push(id) > 0
    let bytes = 0
    for (const batch of known.read(part, true, take)) {
      for (const row of batch) rows.push(row)
      bytes += batch.length === 1 ? heldRowBytes(batch[0]!) : batchBytes(batch)
      if (bytes + known.bytes > room && known.size > 1) return undefined
      if (x.sliceOver()) yield SLICE_OVER
    }
    return byKey(known.size, rows, ids)
  }
}

/** The columns of each side that the join's condition reads, or whoever takes its rows. */
function wantedColumns(plan: HashJoin, env: CompileEnv): Record<'outer' | 'inner', readonly boolean[]> {
  const width = plan.outer.columns.length
  const isAsked = (index: number): boolean => plan.on !== undefined && readsColumn(plan.on, index)
  const innerOnly = givesInnerOnly(plan)
  return {
    outer: plan.outer.columns.map((_, i) => isAsked(i) || (!innerOnly && isReadAbove(plan, i, env))),
    inner: plan.inner.columns.map(
      (_, i) => isAsked(width + i) || (!givesOuterOnly(plan) && isReadAbove(plan, innerOnly ? i : width + i, env)),
    ),
  }
}

/** Of a value that is not NULL. */
type KeyWriter = (to: Encoder, value: Value) => void

function keyWriter({ type }: KeyColumn, hashKey: HashKey | undefined): KeyWriter {
  if (type === OID.uuid) return (to, value) => to.uuid(value as string)
  return hashKey === undefined ? writeAlike : (to, value) => writeAlike(to, hashKey(value))
}

/** Both zeros are one key, and so are all NaNs. */
function writeAlike(to: Encoder, value: Value): void {
  if (typeof value === 'number') to.number(Number.isNaN(value) ? Number.NaN : value + 0)
  else to.value(value)
}

interface Parting {
  readonly parts: Parts
  readonly writers: readonly KeyWriter[]
}

/** Undefined: the side is no scan, or its keys are computed. */
function compilePartingLoop(
  side: Plan,
  sideKeys: readonly Expression[],
  wanted: readonly boolean[],
  keys: readonly KeyColumn[],
  env: CompileEnv,
): ScanLoop<Parting> | undefined {
  const columns = sideKeys.map(withoutTextLabel)
  if (!isLoopedScan(side, env) || columns.some(({ kind }) => kind !== 'column')) return undefined
  return compileScanLoop<Parting>(side, env, (w) => {
    columns.forEach((column, i) => {
      const key = keys[i]!
      const isAsStored = STORED[column.type] === STORED[key.type] && equalityKey(env.catalog, key) === undefined
      const written = (value: string) =>
        `if (${value} === null) parts.isNull = true; else keyWriter${i}(parts.key, ${value})`
      w.lines.push((isAsStored && copied(w, column, 'parts.key', 'parts.isNull = true')) || written(w.value(column)))
    })
    w.lines.push(`const part = parts.begin(); if (part === undefined) continue
      const record = part.encoder; record.uint32(${wanted.length})`)
    side.columns.forEach(({ type, typmod }, index) => {
      const column: Expression = wanted[index]
        ? { kind: 'column', index, type, typmod }
        : { kind: 'const', value: null, type, typmod }
      w.lines.push(copied(w, column, 'record', 'record.value(null)') ?? `record.value(${w.value(column)})`)
    })
    w.lines.push('part.end()')
    return {
      before: `const { parts, writers: [${keys.map((_, i) => `keyWriter${i}`).join(', ')}] } = state`,
      after: '',
    }
  })
}

/** How an Encoder takes a value from a page. */
const STORED: Readonly<Record<number, keyof Encoder>> = {
  [OID.uuid]: 'storedUuid',
  [OID.text]: 'storedText',
  [OID.varchar]: 'storedText',
}

/** Source that copies a column's bytes to an Encoder. Undefined: it has to be decoded. */
function copied(w: CodeWriter, column: Expression, to: string, ifNull: string): string | undefined {
  const method = STORED[column.type]
  const place = method && w.stored(column)
  return place && `if (${place.isNull ?? false}) ${ifNull}; else ${to}.${method}(v, ${place.start}, ${place.end})`
}
