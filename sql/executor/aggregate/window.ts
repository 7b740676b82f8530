/**
 * Window functions over input sorted by partition and order keys: a partition has in memory what they read of its rows, and each
 * call gives one column of results. Small partitions are worked off together, as many as a batch completes, and long ones in
 * pieces where the calls allow it (window-reach.ts).
 *
 * An aggregate over a frame that only grows is stepped forward; over one that slides, rows are taken out again when the
 * aggregate can (`inverse`), else it is computed anew for each frame that differs from the one before.
 */
import { notSupported, sqlError } from '../../types/error.ts'
import { heapBytesMax } from '../../types/heap.ts'
import type { Int64, Row, Value } from '../../types/value.ts'
import { isVolatileExpression } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileRow, compileValue } from '../expression/compile.ts'
import { rowWidener } from '../join/join-row.ts'
import { nulls } from '../join/nested-loop.ts'
import { BATCH_BYTES, heldBytes, Memory, outgrowsHeap, ownBytes } from '../memory/memory.ts'
import {
  BATCH_ROWS,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
} from '../operator.ts'
import { Pace } from '../pace.ts'
import { sameRows } from '../same.ts'
import { plainAggregate } from './accumulate.ts'
import {
  compileFrames,
  type Frames,
  framePositions,
  frameSpans,
  NONE_GONE,
  type Partition,
  partitionAt,
  type Stretch,
  type WindowPlan,
} from './frame.ts'
import { Passengers, passengerColumns } from './passengers.ts'
import { compileReach, pieceEnd } from './window-reach.ts'

type Call = WindowPlan['calls'][number]
/** Fills in one call's value for each row. Where they weigh much, it yields how many are ready, for those to be handed on first. */
type Column = (stretch: Stretch, frames: () => Frames, results: Value[]) => Generator<Pause | number, void, undefined>

/** Steps between two looks at the time slice, less one: a mask. */
const STEPS = 1023

/** A partition may hold so much even when work_mem is less: it cannot go to a file. */
const PARTITION_BYTES_MIN = Math.max(256 << 20, Math.min(2 ** 31, heapBytesMax() / 2))

export function compileWindow(plan: WindowPlan, env: CompileEnv): Operator {
  const input = env.compilePlan(plan.input, env)
  const partition = sameRows(env, plan.partition)
  const order =
    plan.order.length > 0 && !plan.calls.every((call) => goesByPosition(call, env))
      ? sameRows(
          env,
          plan.order.map((key) => key.expression),
        )
      : undefined
  const frames = compileFrames(plan, env)
  const widened = rowWidener(plan.input.columns.length, plan.calls.length)
  const calls = plan.calls.map((call) =>
    call.aggregate ? compileFrameAggregate(plan, call, env) : compileWindowFunction(plan, call, env),
  )
  const carried = passengerColumns(plan)
  const reachOf = compileReach(plan, env)
  return {
    *run(x) {
      const samePartition = partition(x)
      const run = { x, samePeers: order?.(x), framesOf: frames(x), columns: calls.map((call) => call(x)) }
      const memory = new Memory(Math.max(x.workMemBytes, PARTITION_BYTES_MIN), 'window partition')
      let passengers: Passengers | undefined
      /** Of the partition that may go on. */
      let rows: MutableRow[] = []
      let own = 0
      const reach = reachOf(x)
      let gone = NONE_GONE
      /** So many of `rows` are handed on, and only looked back at. */
      let first = 0
      try {
        for (const step of input.run(x)) {
          if (step instanceof Pause) {
            yield step
            continue
          }
          own += ownBytes(step, rows.at(-1))
          if (passengers === undefined && carried.length > 0 && outgrowsHeap(x, own)) {
            passengers = new Passengers(x, carried)
            yield* passengers.takeFrom(rows.slice(first))
            memory.bytes = 0
            memory.addRows(rows)
          }
          if (passengers !== undefined) yield* passengers.takeFrom(step)
          memory.addRows(step)
          const starts = append(rows, step, samePartition)
          if (starts.length > 1) {
            const whole = rows
            rows = whole.splice(starts.at(-1)!)
            memory.bytes = own = 0
            yield* withResults(run, { rows: whole, partitionStart: starts, gone, first, end: whole.length }, passengers)
            gone = NONE_GONE
            first = 0
          }
          const end = reach && pieceEnd(reach, rows, first, run.samePeers)
          if (end !== undefined) {
            const piece = { rows, partitionStart: [0, rows.length], gone, first, end }
            const { groupOf } = yield* withResults(run, piece, passengers)
            // One row stays in any case, to tell whether the next is of its partition.
            const dropped = Math.max(0, end - Math.max(1, reach!.back))
            gone = { rows: gone.rows + dropped, groups: gone.groups + groupOf[dropped]! }
            rows = rows.slice(dropped)
            first = end - dropped
            memory.bytes = own = 0
          }
          if (x.sliceOver()) yield SLICE_OVER
        }
        const end = rows.length
        if (end > first) yield* withResults(run, { rows, partitionStart: [0, end], gone, first, end }, passengers)
      } finally {
        passengers?.close()
      }
    },
  }

  function* withResults(
    { x, samePeers, framesOf, columns }: Run,
    piece: Piece,
    passengers: Passengers | undefined,
  ): Generator<Step, Stretch, undefined> {
    const stretch = yield* withPeers(x, piece, samePeers)
    const { rows, first, end } = stretch
    let made: Frames | undefined
    const results = columns.map(() => nulls(rows.length))
    const filling = columns.map((column, k) => column(stretch, () => (made ??= framesOf(stretch)), results[k]!))
    const ready = columns.map(() => first)
    for (let from = first; from < end;) {
      for (let k = 0; k < filling.length; k++) {
        while (ready[k] === from) {
          const { value } = filling[k]!.next()
          if (value instanceof Pause) yield value
          else ready[k] = value ?? end
        }
      }
      if (x.sliceOver()) yield SLICE_OVER
      const batch = takeBatch(rows, results, from, Math.min(end, from + BATCH_ROWS, ...ready))
      from += batch.length
      if (passengers === undefined) yield batch
      else yield* passengers.restore(batch)
    }
    return stretch
  }

  function takeBatch(rows: readonly MutableRow[], results: readonly Value[][], from: number, to: number): RowBatch {
    const batch: RowBatch = []
    for (let i = from; i < to; i++) batch.push(widened(rows[i]!, results, i))
    for (const column of results) column.fill(null, from, to)
    return batch
  }
}

interface Run {
  readonly x: Execution
  readonly samePeers: Same | undefined
  readonly framesOf: (stretch: Stretch) => Frames
  readonly columns: readonly Column[]
}
type Same = (a: Row, b: Row) => boolean
type Piece = Omit<Stretch, 'groupOf' | 'groupStart'>

/** Adds a batch to the rows of one partition; answers where partitions begin among them all. */
function append(rows: MutableRow[], batch: RowBatch, samePartition: Same): number[] {
  const starts = [0]
  for (let i = 0; i < batch.length; i++) {
    if (rows.length > 0 && !samePartition(rows[rows.length - 1]!, batch[i]!)) starts.push(rows.length)
    rows.push(batch[i]!)
  }
  return starts
}

/** Neither peers nor frames matter to it. */
const goesByPosition = (call: Call, { catalog }: CompileEnv): boolean =>
  !call.aggregate && /^window_(row_number|ntile|lag|lead)/.test(catalog.function(call.function)?.source ?? '')

/** Peers are equal in the order keys; without an order all rows of a partition are. */
function* withPeers(
  x: Execution,
  { gone, first, end, rows, partitionStart }: Piece,
  same: Same | undefined,
): Generator<Pause, Stretch, undefined> {
  const groupOf = new Int32Array(rows.length)
  const groupStart: number[] = []
  for (let i = 0, partition = 0; i < rows.length; i++) {
    const isFirst = i === partitionStart[partition]
    if (isFirst) partition++
    if (isFirst || (same !== undefined && !same(rows[i - 1]!, rows[i]!))) groupStart.push(i)
    groupOf[i] = groupStart.length - 1
    if ((i & STEPS) === STEPS && x.sliceOver()) yield SLICE_OVER
  }
  groupStart.push(rows.length)
  return { gone, first, end, rows, partitionStart, groupOf, groupStart }
}

function compileFrameAggregate(plan: WindowPlan, call: Call, env: CompileEnv): (x: Execution) => Column {
  const isMoving =
    plan.start.kind !== 'unbounded-preceding' &&
    ![...call.args, call.filter].some((e) => e !== undefined && isVolatileExpression(e, env.catalog))
  const aggregate = plainAggregate({ ...call, isMoving }, env)
  const args = compileRow(call.args, env)
  const single = call.args.length === 1
  const first = compileValue(call.args[0] ?? { kind: 'const', value: null, type: call.type, typmod: -1 }, env)
  const filter = compilePredicate(call.filter, env)
  const { strict } = aggregate
  return (x) => {
    const body = aggregate.make(x.context)
    const argsOf = args.bind(x)
    const only = first.bind(x)
    const holds = filter.bind(x)
    const pace = new Pace(x)
    const inputOf = (row: Row): unknown => {
      if (!holds(row)) return undefined
      const input = single ? only(row) : argsOf(row)
      return strict && (single ? input === null : (input as Row).includes(null)) ? undefined : input
    }
    const running: FrameAggregate = { plan, body, single, inputOf, pace, left: undefined }
    return (stretch, frames, results) => aggregateFrames(running, stretch, frames, results)
  }
}

/** An aggregate in one run. */
interface FrameAggregate {
  readonly plan: WindowPlan
  readonly body: ReturnType<ReturnType<typeof plainAggregate>['make']>
  /** It has one argument. */
  readonly single: boolean
  readonly inputOf: (row: Row) => unknown
  readonly pace: Pace
  /** What the last piece has left: the state, and so many of the partition's rows are in it. */
  left: { readonly state: unknown; readonly rows: number } | undefined
}

/** No frame reaches into another partition, so each one's first is computed anew. */
function* aggregateFrames(
  aggregate: FrameAggregate,
  stretch: Stretch,
  framesOf: () => Frames,
  results: Value[],
): ReturnType<Column> {
  const { plan, body, single, inputOf, pace, left } = aggregate
  const { rows, gone, first } = stretch
  const frames = framesOf()
  // Each row's arguments once (a single one bare); undefined: the row takes no part.
  const inputs: unknown[] = []
  for (let i = 0; i < rows.length; i++) {
    inputs.push(inputOf(rows[i]!))
    if (pace.over()) yield SLICE_OVER
  }
  const stepOne = (at: number) => {
    const value = inputs[at]
    if (value !== undefined) state = body.step(state, value as Value)
  }
  const stepMany = (at: number) => {
    const values = inputs[at]
    if (values !== undefined) state = body.step(state, ...(values as Value[]))
  }
  const step = single ? stepOne : stepMany
  const inverse = body.inverse?.bind(body)
  const excludes = plan.exclude !== 'none'
  // The frames of these rows begin among those that are gone, and go on from the last piece's state.
  const continued = gone.rows > 0 && plan.start.kind === 'unbounded-preceding' ? stretch.partitionStart[1]! : 0
  let state = continued > 0 ? left!.state : body.init()
  let result: Value = null
  let bytes = 0
  let start = continued > 0 ? -1 : 0
  let end = continued > 0 ? left!.rows - gone.rows : 0
  for (let i = first; i < stretch.end; i++) {
    const from = i < continued ? -1 : frames.start[i]!
    const to = frames.end[i]!
    if (excludes) {
      state = body.init()
      for (const at of framePositions(plan, stretch, frames, i)) {
        step(at)
        if (pace.over()) yield SLICE_OVER
      }
    } else if (i > first && from === start && to === end) {
      results[i] = result
      continue
    } else {
      let anew = from >= end || (from > start && inverse === undefined) || from < start || to < end
      for (let at = start; at < from && !anew; at++) {
        const values = inputs[at]
        if (values === undefined) continue
        state = single ? inverse!(state, values as Value) : inverse!(state, ...(values as Value[]))
        anew = state === undefined
        if (pace.over()) yield SLICE_OVER
      }
      if (anew) state = body.init()
      for (let at = anew ? from : end; at < to; at++) {
        step(at)
        if (pace.over()) yield SLICE_OVER
      }
    }
    start = from
    end = to
    results[i] = result = body.final(state)
    bytes += heldBytes(result)
    if (bytes > BATCH_BYTES && i + 1 < stretch.end) {
      bytes = 0
      yield i + 1
    }
    if (pace.over()) yield SLICE_OVER
  }
  aggregate.left = { state, rows: gone.rows + end }
}

/** What a window function sees: its arguments on any row of the partition. */
interface Scope {
  readonly plan: WindowPlan
  readonly p: Partition
  readonly frames: () => Frames
  /** Argument `index` evaluated on row `at`. */
  arg(index: number, at: number): Value
}
type WindowFunction = (scope: Scope) => (i: number) => Value

function compileWindowFunction(plan: WindowPlan, call: Call, env: CompileEnv): (x: Execution) => Column {
  const row = env.catalog.function(call.function)
  const body = WINDOW_FUNCTIONS[row?.source ?? '']
  const args = call.args.map((arg) => compileValue(arg, env))
  return (x) => {
    if (body === undefined) throw notSupported(`window function ${row?.name ?? call.function}`)
    const bound = args.map((arg) => arg.bind(x))
    return (stretch, frames, results) => {
      const { rows } = stretch
      const arg = (index: number, at: number): Value => bound[index]!(rows[at]!)
      return fillPartitions(x, stretch, (p) => body({ plan, p, frames, arg }), results)
    }
  }
}

function* fillPartitions(
  x: Execution,
  stretch: Stretch,
  begin: (p: Partition) => (i: number) => Value,
  results: Value[],
): ReturnType<Column> {
  for (let at = 0; at < stretch.partitionStart.length - 1; at++) {
    const p = partitionAt(stretch, at)
    const resultOf = begin(p)
    for (let i = Math.max(p.from, stretch.first), to = Math.min(p.to, stretch.end); i < to; i++) {
      results[i] = resultOf(i)
      if ((i & 63) === 63 && x.sliceOver()) yield SLICE_OVER
    }
  }
}

/** By pg_proc.prosrc. PostgreSQL 15 manual, table 9.63. */
const WINDOW_FUNCTIONS: Readonly<Record<string, WindowFunction>> = {
  window_row_number:
    ({ p }) =>
    (i) =>
      p.gone.rows + i - p.from + 1,
  window_rank:
    ({ p }) =>
    (i) =>
      rankOf(p, i),
  window_dense_rank:
    ({ p }) =>
    (i) =>
      p.gone.groups + p.groupOf[i]! - p.groupOf[p.from]! + 1,
  window_percent_rank:
    ({ p }) =>
    (i) =>
      sizeOf(p) <= 1 ? 0 : (rankOf(p, i) - 1) / (sizeOf(p) - 1),
  window_cume_dist:
    ({ p }) =>
    (i) =>
      (p.groupStart[p.groupOf[i]! + 1]! - p.from) / sizeOf(p),
  window_ntile: ntile,
  window_lag: (scope) =>
    offsetValue(
      scope,
      -1,
      () => 1,
      () => null,
    ),
  window_lag_with_offset: (scope) =>
    offsetValue(
      scope,
      -1,
      (i) => scope.arg(1, i),
      () => null,
    ),
  window_lag_with_offset_and_default: (scope) =>
    offsetValue(
      scope,
      -1,
      (i) => scope.arg(1, i),
      (i) => scope.arg(2, i),
    ),
  window_lead: (scope) =>
    offsetValue(
      scope,
      1,
      () => 1,
      () => null,
    ),
  window_lead_with_offset: (scope) =>
    offsetValue(
      scope,
      1,
      (i) => scope.arg(1, i),
      () => null,
    ),
  window_lead_with_offset_and_default: (scope) =>
    offsetValue(
      scope,
      1,
      (i) => scope.arg(1, i),
      (i) => scope.arg(2, i),
    ),
  window_first_value: (scope) => (i) => valueAt(scope, nthPosition(scope, i, 1)),
  window_last_value: (scope) => (i) => valueAt(scope, lastPosition(scope, i)),
  window_nth_value: (scope) => (i) => {
    const nth = scope.arg(1, i)
    if (nth === null) return null
    if ((nth as number) <= 0) throw sqlError('22016', 'argument of nth_value must be greater than zero')
    return valueAt(scope, nthPosition(scope, i, nth as number))
  },
}

const sizeOf = (p: Partition): number => p.to - p.from
const rankOf = (p: Partition, i: number): number => p.gone.rows + p.groupStart[p.groupOf[i]!]! - p.from + 1
const valueAt = (scope: Scope, at: number | undefined): Value => (at === undefined ? null : scope.arg(0, at))

function lastPosition({ plan, p, frames }: Scope, i: number): number | undefined {
  const { start, end } = frames()
  if (plan.exclude === 'none') return end[i]! > start[i]! ? end[i]! - 1 : undefined
  const last = frameSpans(plan, p, frames(), i).findLast(([from, to]) => from < to)
  return last && last[1] - 1
}

function nthPosition({ plan, p, frames }: Scope, i: number, nth: number): number | undefined {
  const { start, end } = frames()
  if (plan.exclude === 'none') return start[i]! + nth - 1 < end[i]! ? start[i]! + nth - 1 : undefined
  let left = nth
  for (const [from, to] of frameSpans(plan, p, frames(), i)) {
    if (left <= to - from) return from + left - 1
    left -= to - from
  }
  return undefined
}

function offsetValue(
  scope: Scope,
  direction: 1 | -1,
  offsetOf: (i: number) => Value,
  otherwise: (i: number) => Value,
): (i: number) => Value {
  return (i) => {
    const offset = offsetOf(i)
    if (offset === null) return null
    const at = i + direction * Number(offset as Int64)
    return at >= scope.p.from && at < scope.p.to ? scope.arg(0, at) : otherwise(i)
  }
}

/** Buckets as equal as they can be, the larger ones first. They begin at the first row whose argument is not NULL. */
function ntile(scope: Scope): (i: number) => Value {
  let first = scope.p.from
  let buckets = scope.arg(0, first) as number | null
  while (buckets === null && ++first < scope.p.to) buckets = scope.arg(0, first) as number | null
  if (buckets === null) return () => null
  if (buckets <= 0) throw sqlError('22014', 'argument of ntile must be greater than zero')
  const size = Math.floor(sizeOf(scope.p) / buckets)
  const larger = sizeOf(scope.p) % buckets
  const inLarger = larger * (size + 1)
  return (at) => {
    const i = at - first
    if (i < 0) return null
    return (i < inLarger ? Math.floor(i / (size + 1)) : larger + Math.floor((i - inLarger) / size)) + 1
  }
}
