/**
 * Without an index on a foreign key, each parent that is deleted has all children read. Where many are deleted together, one scan
 * finds the children of them all.
 *
 * What it has found holds on: those parents were locked before it, so nobody else can give them a child. Others may still delete
 * one or give it another key, and so may this statement's own actions. So only keys are kept, and the rows are read when their
 * parent's turn has come; if one of them is its child no longer, that parent has a scan of its own. A trigger can do anything:
 * the queue (modify-foreign.ts) does without this once one has written.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { rowSpan } from '../../access/keys.ts'
import { rowReader } from '../../access/row.ts'
import type { Row } from '../../types/value.ts'
import { keyTable } from '../hashing.ts'
import { type Execution, SLICE_OVER } from '../operator.ts'
import { type Child, type KnownChildren, newestRows, type Waits } from './foreign-checks.ts'
import { type ForeignKey, pick } from './foreign-key.ts'

/** Fewer gain nothing. */
export const PARENTS_MIN = 3
/** Keys that are kept for one table. Where there are more children, a scan is made for fewer parents. */
const KEYS_MAX = 200_000

/** A parent that was deleted, as the foreign key sees it. */
export interface Gone {
  readonly fk: ForeignKey
  readonly old: Row
}

/** How far it is with one table of children. */
interface Found {
  /** By the parent's `old`. */
  keys: ReadonlyMap<Row, readonly Key[]>
  /** So many parents a scan is made for, at most. */
  parentsMax: number
}

export class ChildrenAhead implements KnownChildren {
  readonly #x: Execution
  readonly #gone: () => readonly Gone[]
  /** By `old`: the parents of its foreign key, in the order of their turns. Made when a key has turned out to lack an index. */
  #turns: Map<Row, { readonly all: readonly Row[]; readonly at: number }> | undefined
  readonly #found = new Map<ForeignKey, Found>()

  constructor(x: Execution, gone: () => readonly Gone[]) {
    this.#x = x
    this.#gone = gone
  }

  *of(fk: ForeignKey, parent: Row): Waits<Child[] | undefined> {
    if (!fk.isHashable) return undefined
    const turn = (this.#turns ??= turnsOf(this.#gone())).get(parent)
    if (turn === undefined) return undefined
    let found = this.#found.get(fk)
    if (found === undefined) this.#found.set(fk, (found = { keys: new Map(), parentsMax: turn.all.length }))
    while (!found.keys.has(parent)) {
      const count = Math.min(found.parentsMax, turn.all.length - turn.at)
      if (count < PARENTS_MIN) return undefined
      const keys = yield* this.#scan(fk, turn.all.slice(turn.at, turn.at + count))
      if (keys === undefined) found.parentsMax = count >> 2
      else found.keys = keys
    }
    return yield* this.#read(fk, parent, found.keys.get(parent)!)
  }

  /** undefined: they have too many. */
  *#scan(fk: ForeignKey, parents: readonly Row[]): Waits<Map<Row, Key[]> | undefined> {
    const x = this.#x
    const numbers = keyTable(
      x.catalog,
      fk.childTypes.map((type) => ({ type })),
    )
    const lists: Key[][] = []
    const keys = new Map(parents.map((parent) => [parent, (lists[numbers.add(parent)] ??= [])]))
    const keyOf = rowReader(fk.child.layout, fk.constraint.columns)
    const read = (buffer: Buffer, at: number) => {
      const values = keyOf(buffer, at)
      return numbers.find(values) < 0 ? undefined : values
    }
    let count = 0
    for (const child of newestRows(x, rowSpan(x.catalog.databaseOid, fk.childTable), read)) {
      if (child !== undefined) {
        if (++count > KEYS_MAX) return undefined
        lists[numbers.find(child.row)]!.push(child.key)
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    return keys
  }

  /** undefined: one of them has gone, or moved. */
  *#read(fk: ForeignKey, parent: Row, keys: readonly Key[]): Waits<Child[] | undefined> {
    const x = this.#x
    const { newest } = x.txn
    const equals = fk.equals(x)
    const children: Child[] = []
    for (const key of keys) {
      const found = x.txn.getNewest(key, newest)
      if (found === undefined) return undefined
      const row = fk.child.read(found.buffer, found.start)
      if (!equals(parent, pick(row, fk.childPositions))) return undefined
      children.push({ key, row, version: found.timestamp })
      if (x.sliceOver()) yield SLICE_OVER
    }
    return children
  }
}

function turnsOf(gone: readonly Gone[]) {
  const byKey = new Map<ForeignKey, Row[]>()
  return new Map(
    gone.map(({ fk, old }) => {
      const all = byKey.get(fk) ?? byKey.set(fk, []).get(fk)!
      return [old, { all, at: all.push(old) - 1 }]
    }),
  )
}
