/**
 * Sequences: their state is unversioned, changed at once and never rolled back, as PostgreSQL's. The state in the store runs
 * ahead: a block of PREFETCH values is reserved with one write, so that after a crash some values are skipped and none is
 * given twice. A write is ordered before every later commit, so a committed row's value is always covered.
 *
 *     store: next = 33            memory: next = 7, reserved up to 32
 */

import { type Oid, oid } from '../../storage/keys/brand.ts'
import { sequenceKey } from '../../storage/keys/map.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import type { RelationRow, SequenceRow } from '../catalog/catalog.ts'
import { sqlError } from '../types/error.ts'
import type { Int64 } from '../types/value.ts'
import { DrawnValues } from './drawn-values.ts'

const PREFETCH = 32n

interface State {
  /** The last value given, or the start value when none has been. */
  value: Int64
  called: boolean
  /** Values up to here (in the direction of the increment) are covered by the store. */
  reserved: bigint
  /** So many more values are reserved and are numbers, as the increment is: there is nothing to look at. */
  left: number
}

/** One process's view of all sequences, by database and storage id: shared by its sessions. */
const shared = new WeakMap<Kv, Map<string, State>>()

const int64 = (value: bigint): Int64 =>
  value >= BigInt(Number.MIN_SAFE_INTEGER) && value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : value

/** As the store has it. A value that is yet to be given is not covered: the store would give it again. */
function storedState({ sequence }: RelationRow, value: Int64, called: boolean): State {
  return { value, called, reserved: BigInt(value) - (called ? 0n : BigInt(sequence!.increment)), left: 0 }
}

const stateText = (value: bigint, called: boolean): Buffer => Buffer.from(`${value} ${called ? 1 : 0}`, 'latin1')

/** At a clean end the store is told the last values that were given: none is skipped after the next start. */
export function settleSequences(kv: Kv): void {
  for (const [name, state] of shared.get(kv) ?? []) {
    const { value, called, reserved } = state
    if (!called || BigInt(value) === reserved) continue
    const [database, storage] = name.split('/').map(Number)
    const key = sequenceKey(oid(database!), storage!)
    Object.assign(state, { reserved: BigInt(value), left: 0 })
    // A dropped one has no state any more.
    if (kv.getState(key) !== undefined) kv.putState(key, stateText(BigInt(value), true))
  }
}

export class SequenceCache {
  readonly #kv: Kv
  readonly #database: Oid
  /** On a replica the store changes without this process's doing. */
  readonly #isCopy: boolean
  readonly #states: Map<string, State>
  readonly drawn = new DrawnValues()
  /** The sequence asked last, which is mostly the one asked next. */
  #lastRow: RelationRow | undefined
  #lastState: State | undefined
  /** Values taken ahead for this session (CACHE n). */
  readonly #cached = new Map<Oid, { next: bigint; left: bigint; readonly storage: number }>()

  /** How often the session has forgotten all it got. */
  discards = 0

  constructor(kv: Kv, database: Oid, isCopy = false) {
    this.#isCopy = isCopy
    this.#kv = kv
    this.#database = database
    let states = shared.get(kv)
    if (states === undefined) shared.set(kv, (states = new Map()))
    this.#states = states
  }

  #key(row: RelationRow) {
    return sequenceKey(this.#database, row.storageId)
  }

  #state(row: RelationRow): State {
    if (row === this.#lastRow) return this.#lastState!
    const name = `${this.#database}/${row.storageId}`
    let state = this.#states.get(name)
    if (state === undefined) {
      const stored = this.#kv.getState(this.#key(row))
      const [value, called] = stored === undefined ? [] : Buffer.from(stored).toString('latin1').split(' ')
      state = storedState(row, value === undefined ? row.sequence!.start : int64(BigInt(value)), called === '1')
      if (this.#isCopy) return state
      this.#states.set(name, state)
    }
    this.#lastRow = row
    this.#lastState = state
    return state
  }

  #store(row: RelationRow, value: bigint, called: boolean): void {
    this.#kv.putState(this.#key(row), stateText(value, called))
  }

  /** A new sequence, or ALTER SEQUENCE RESTART (under a new storage id, so that it rolls back with its transaction). */
  create(row: RelationRow, value: Int64 = row.sequence!.start, called = false): void {
    const name = `${this.#database}/${row.storageId}`
    const fresh = storedState(row, int64(BigInt(value)), called)
    // Sessions may know the state already: it stays the one there is.
    const known = this.#states.get(name)
    if (known === undefined) this.#states.set(name, fresh)
    else Object.assign(known, fresh)
    this.#store(row, BigInt(value), called)
  }
  /** Its state as it is now: for ALTER SEQUENCE, which copies it to a new storage id. */
  peek(row: RelationRow): { readonly value: Int64; readonly called: boolean } {
    const state = this.#state(row)
    return { value: state.value, called: state.called }
  }
  hasState(row: RelationRow): boolean {
    return this.#kv.getState(this.#key(row)) !== undefined
  }
  /** Takes a state out of memory that no sequence has any more. */
  release(row: RelationRow): void {
    this.#states.delete(`${this.#database}/${row.storageId}`)
    this.#lastRow = this.#lastState = undefined
  }
  /** The sequence was dropped: what the session remembers of it goes. */
  forget(sequence: Oid): void {
    this.drawn.set(sequence, undefined)
    this.#cached.delete(sequence)
  }

  /** The sequence was altered: the session takes no more of the values that it had taken beforehand. */
  forgetCached(sequence: Oid): void {
    this.#cached.delete(sequence)
  }

  /** Throws 2200H at the limit. */
  nextval(row: RelationRow): Int64 {
    const sequence = row.sequence!
    const value = sequence.cache === 1 ? this.#advance(row, sequence) : this.#cachedValue(row, sequence)
    this.drawn.set(row.oid, value, row.oid)
    return value
  }

  #cachedValue(row: RelationRow, sequence: SequenceRow): Int64 {
    const increment = BigInt(sequence.increment)
    const cached = this.#cached.get(row.oid)
    let value: bigint
    if (cached !== undefined && cached.left > 0n && cached.storage === row.storageId) {
      value = cached.next
      cached.next += increment
      cached.left--
    } else {
      value = BigInt(this.#advance(row, sequence))
      const room = (BigInt(increment > 0n ? sequence.max : sequence.min) - value) / increment
      const left = room < BigInt(sequence.cache) ? room : BigInt(sequence.cache) - 1n
      if (left > 0n) {
        // Only the last of them is taken in the usual way, which tells the store.
        Object.assign(this.#state(row), { value: int64(value + (left - 1n) * increment), left: 0 })
        this.#advance(row, sequence)
      }
      this.#cached.set(row.oid, { next: value + increment, left, storage: row.storageId })
    }
    return int64(value)
  }

  #advance(row: RelationRow, sequence: SequenceRow): Int64 {
    const state = this.#state(row)
    if (state.left > 0) {
      state.left--
      return (state.value = (state.value as number) + (sequence.increment as number))
    }
    const increment = BigInt(sequence.increment)
    let value = state.called ? BigInt(state.value) + increment : BigInt(state.value)
    if (state.called && !inRange(sequence, value)) {
      if (!sequence.cycle) {
        throw increment > 0n
          ? sqlError('2200H', `nextval: reached maximum value of sequence "${row.name}" (${sequence.max})`)
          : sqlError('2200H', `nextval: reached minimum value of sequence "${row.name}" (${sequence.min})`)
      }
      value = BigInt(increment > 0n ? sequence.min : sequence.max)
      state.reserved = value - increment
    }
    if (increment > 0n ? value > state.reserved : value < state.reserved) {
      let ahead = value + increment * (PREFETCH - 1n)
      if (!inRange(sequence, ahead)) ahead = increment > 0n ? BigInt(sequence.max) : BigInt(sequence.min)
      // The last reserved value that the sequence really reaches.
      ahead = value + ((ahead - value) / increment) * increment
      state.reserved = ahead
      this.#store(row, ahead, true)
    }
    state.value = int64(value)
    state.called = true
    const allNumbers =
      typeof state.value === 'number' &&
      typeof int64(state.reserved) === 'number' &&
      typeof sequence.increment === 'number'
    state.left = allNumbers ? Number((state.reserved - value) / increment) : 0
    return state.value
  }

  /** Throws 55000 when this session has not used it. */
  currval(row: RelationRow): Int64 {
    const value = this.drawn.of(row.oid)
    if (value === undefined)
      throw sqlError('55000', `currval of sequence "${row.name}" is not yet defined in this session`)
    return value
  }
  /** The sequence of the last nextval in this session and its value. */
  lastval(exists: (sequence: Oid) => boolean): { readonly sequence: Oid; readonly value: Int64 } {
    const last = this.drawn.head?.last
    const value = last === undefined || !exists(last) ? undefined : this.drawn.of(last)
    if (value === undefined) throw sqlError('55000', 'lastval is not yet defined in this session')
    return { sequence: last!, value }
  }
  setval(row: RelationRow, given: Int64, called: boolean): Int64 {
    const value = BigInt(given)
    const sequence = row.sequence!
    if (!inRange(sequence, value))
      throw sqlError(
        '22003',
        `setval: value ${value} is out of bounds for sequence "${row.name}" (${sequence.min}..${sequence.max})`,
      )
    const [state, wanted] = [this.#state(row), storedState(row, given, called)]
    if ((wanted.reserved - BigInt(state.value)) * BigInt(sequence.increment) < 0n) this.#kv.keepState(this.#key(row))
    Object.assign(state, wanted)
    this.#store(row, value, called)
    this.#cached.delete(row.oid)
    if (called) this.drawn.set(row.oid, given)
    return given
  }
  /** For pg_sequences and SELECT * FROM sequence: null when it was never used. */
  lastValueOf(row: RelationRow): Int64 | null {
    const state = this.#state(row)
    return state.called ? state.value : null
  }
  discard(): void {
    this.discards++
    this.#cached.clear()
    this.drawn.returnTo(undefined)
  }
}

const inRange = (sequence: SequenceRow, value: bigint): boolean =>
  value >= BigInt(sequence.min) && value <= BigInt(sequence.max)
