/**
 * The groups of one grouping set: their keys, and the aggregates' states in one array each, indexed by group number. Hashed groups
 * are found by a table, and rows of groups that no longer fit into memory go to files. Sorted groups follow one another.
 */
import { withInterludes } from '../../types/deadline.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { type KeyTable, keyColumnOf, keyTable } from '../hashing.ts'
import { rowWidener } from '../join/join-row.ts'
import { nulls } from '../join/nested-loop.ts'
import { hashMemoryBytes, heldBytes, heldRowBytes } from '../memory/memory.ts'
import { partOf } from '../memory/part-of.ts'
import { SpillFile } from '../memory/spill.ts'
import type { Execution, RowBatch } from '../operator.ts'
import type { Accumulator, AggregatePlan } from './accumulate.ts'

/** Of one column the bare value. */
export type GroupKey = Value | Row

const PARTS = 16
const DEPTH_MAX = 4
/** Bytes of a group besides its key: its place in the table, and each state. */
const GROUP_BYTES = 40
const STATE_BYTES = 24
const NOTHING: Row = []

export class Groups {
  readonly set: number
  /** Positions of its keys among all keys. */
  readonly positions: readonly number[]
  readonly bodies: readonly Accumulator[]
  count = 0
  /** How many groups the next batch of output rows has. */
  finishedAtOnce = 8
  /** Column by column: an array for each group would have to be moved by every collection of garbage. */
  keys: Value[][]
  /** What is carried of each group's first row. */
  firsts: Row[] = []
  states: unknown[][]
  protected readonly plan: AggregatePlan

  constructor(plan: AggregatePlan, set: number, bodies: readonly Accumulator[]) {
    this.plan = plan
    this.set = set
    this.positions = positionsOf(plan, set)
    this.bodies = bodies
    this.keys = this.positions.map(() => [])
    this.states = bodies.map(() => [])
  }

  /** Answers the new group's number. */
  open(key: GroupKey, first?: Row): number {
    if (first !== undefined) this.firsts.push(first)
    for (let k = 0; k < this.bodies.length; k++) this.states[k]!.push(this.bodies[k]!.init())
    const { keys } = this
    if (keys.length === 1) keys[0]!.push(key as Value)
    else for (let at = 0; at < keys.length; at++) keys[at]!.push((key as Row)[at]!)
    return this.count++
  }

  /** The output rows of these groups. */
  rows(from: number, to: number): RowBatch {
    const { plan, positions, bodies } = this
    const count = to - from
    const keys = plan.keys.map((_, position) => {
      const at = positions.indexOf(position)
      return at < 0 ? nulls(count) : this.keys[at]!.slice(from, to)
    })
    const carried = (plan.carried ?? []).map((_, at) => columnOf(this.firsts, at, from, to))
    const results = withInterludes(() => bodies.map((body, k) => resultsOf(body, this.states[k]!, from, to)))
    const groupings = plan.groupings.map((asked) => nulls(count).fill(groupingBits(asked, positions)))
    const columns = [...keys, ...carried, ...results, ...groupings]
    const rowAt = rowWidener(0, columns.length)
    const rows: RowBatch = []
    for (let i = 0; i < count; i++) rows.push(rowAt(NOTHING, columns, i))
    return rows
  }

  /** Forgets the groups before this one. */
  dropBefore(group: number): void {
    this.count -= group
    this.keys = this.keys.map((column) => column.slice(group))
    this.firsts = this.firsts.slice(group)
    this.states = this.states.map((column) => column.slice(group))
  }
}

export class HashedGroups extends Groups {
  readonly table: KeyTable
  /** Once memory is full. */
  parts: SpillFile[] | undefined
  readonly #x: Execution
  readonly #partOf: (key: GroupKey) => number
  /** Bytes that further groups may take. */
  #room: number

  /** `depth`: how often these rows have been in files before. */
  constructor(
    plan: AggregatePlan,
    set: number,
    bodies: readonly Accumulator[],
    env: CompileEnv,
    x: Execution,
    depth: number,
  ) {
    super(plan, set, bodies)
    const keys = this.positions.map((position) => keyColumnOf(plan.keys[position]!))
    this.table = keyTable(env.catalog, keys)
    this.#x = x
    this.#partOf = partOf(env, keys, depth + 7)
    this.#room = depth < DEPTH_MAX && keys.length > 0 ? hashMemoryBytes(x) : Number.POSITIVE_INFINITY
  }

  /** For a key that the table does not have, while there are no parts. */
  override open(key: GroupKey, first?: Row): number {
    const single = this.positions.length === 1
    if (single) this.table.addOne(key as Value)
    else this.table.add(key as Row)
    const keyBytes = single ? heldBytes(key as Value) : heldRowBytes(key as Row)
    this.#room -=
      GROUP_BYTES + this.bodies.length * STATE_BYTES + keyBytes + (first === undefined ? 0 : heldRowBytes(first))
    if (this.#room < 0) this.parts = Array.from({ length: PARTS }, () => new SpillFile(this.#x, this.plan))
    return super.open(key, first)
  }

  /** The same when there are. */
  spill(key: GroupKey, row: Row): void {
    this.parts![this.#partOf(key)]!.write(row)
  }
}

function columnOf(rows: readonly Row[], at: number, from: number, to: number): Value[] {
  const values = nulls(to - from)
  for (let i = from; i < to; i++) values[i - from] = rows[i]![at]!
  return values
}

function resultsOf(body: Accumulator, states: readonly unknown[], from: number, to: number): Value[] {
  const values = nulls(to - from)
  for (let i = from; i < to; i++) values[i - from] = body.final(states[i])
  return values
}

export const positionsOf = (plan: AggregatePlan, set: number): readonly number[] =>
  plan.sets?.[set] ?? plan.keys.map((_, i) => i)

/** Bit i (from the right) is 1 when the i-th last key is not in the set. */
const groupingBits = (positions: readonly number[], set: readonly number[]): number =>
  positions.reduce((bits, position) => bits * 2 + (set.includes(position) ? 0 : 1), 0)
