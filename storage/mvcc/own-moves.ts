/** What one transaction has done to the keys of rows (moves.ts), in a journal that savepoints can take back. */

import type { Key } from '../keys/brand.ts'
import { indexPrefixLength } from '../keys/map.ts'
import { WriteBuffer } from './write-buffer.ts'

/** Where a row is that went to another partition: nobody follows it there. */
export const OTHER_PARTITION = '' as Key

/** The outcome of a transaction's moves. */
export interface Moved {
  /** From a row's key before it to its key after it; undefined when the row is gone. */
  readonly places: ReadonlyMap<Key, Key | undefined>
  /** More rows that are gone, whatever `places` says. */
  readonly replaced: WriteBuffer | undefined
  /** Tables with more such rows, which are not known any more. */
  readonly unlisted?: readonly Key[] | undefined
}

/** The same as plain data: a row's key before, and after unless it is gone. */
export interface ListedMoves {
  readonly moves: readonly (readonly [from: Key, to?: Key])[]
  readonly unlisted?: Moved['unlisted']
}

/** The prefix of the table's rows. */
export const tableOf = (row: Key): Key => row.slice(0, indexPrefixLength(row)) as Key

/** Of so many keys at most. */
export function listMoves({ places, replaced }: Moved, most: number): ListedMoves {
  const moves: ListedMoves['moves'][number][] = []
  const unlisted = new Set<Key>()
  const list = (from: Key, to?: Key): void => {
    if (moves.length < most) moves.push(to === undefined ? [from] : [from, to])
    else unlisted.add(tableOf(from))
  }
  for (const [from, to] of places) if (replaced?.has(from) !== true) list(from, to)
  for (const { entries } of replaced?.leaves() ?? []) for (const entry of entries) list(replaced!.keyOf(entry))
  return { moves, unlisted: [...unlisted] }
}

export const movedOf = ({ moves, unlisted }: ListedMoves): Moved => ({
  places: new Map(moves.map(([from, to]) => [from, to])),
  replaced: undefined,
  unlisted,
})

/** Beyond so many, replaced rows are kept outside the heap: a whole table may be deleted and loaded again. */
const LISTED_MAX = 256

/** Keys whose rows were replaced before any row moved from or to them, so that their order does not matter. */
class Replaced {
  readonly keys = new WriteBuffer()
  /** For each write of `keys`, how much the transaction had written then. */
  readonly #writes: number[] = []

  add(key: Key, write: number): void {
    this.keys.remove(key)
    this.#writes.push(write)
  }

  rollbackTo(write: number): void {
    while ((this.#writes.at(-1) ?? 0) > write) this.#writes.pop()
    this.keys.rollbackTo(this.#writes.length)
  }

  hasSince(key: Key, written: number): boolean {
    const entry = this.keys.lookup(key)
    return entry !== undefined && this.#writes[this.keys.writeOf(entry)]! >= written
  }
}

export class OwnMoves {
  readonly #steps: { readonly from: Key; readonly to: Key | undefined; readonly write: number }[] = []
  #replaced: Replaced | undefined
  /** Keys that a row has left or reached, also where that was taken back. */
  readonly #touched = new Set<Key>()
  /** Of the steps, so many are among them: they are entered only when it matters. */
  #entered = 0

  /** `write`: how much the transaction had written then. */
  add(from: Key, to: Key | undefined, write: number): void {
    if (to !== undefined || this.#steps.length < LISTED_MAX || this.#isTouched(from))
      this.#steps.push({ from, to, write })
    else (this.#replaced ??= new Replaced()).add(from, write)
  }

  rollbackTo(write: number): void {
    while ((this.#steps.at(-1)?.write ?? 0) > write) this.#steps.pop()
    this.#entered = Math.min(this.#entered, this.#steps.length)
    this.#replaced?.rollbackTo(write)
  }

  #isTouched(key: Key): boolean {
    while (this.#entered < this.#steps.length) {
      const { from, to } = this.#steps[this.#entered++]!
      if (to !== undefined) this.#touched.add(from).add(to)
    }
    return this.#touched.has(key)
  }

  /** Where the row is now that had this key when so much was written. */
  follow(key: Key, written: number): Key | undefined {
    if (this.#replaced?.hasSince(key, written) === true) return undefined
    let place: Key | undefined = key
    for (const { from, to, write } of this.#steps) if (write >= written && from === place) place = to
    return place
  }

  whole(): Moved {
    const places = new Map<Key, Key | undefined>()
    /** By a row's present key; undefined: the transaction has made it. */
    const origins = new Map<Key, Key | undefined>()
    for (const { from, to } of this.#steps) {
      const origin = origins.has(from) ? origins.get(from) : from
      if (to === undefined) {
        // The row that began here may have been moved before; this is the end of the one that was here last.
        if (origin !== undefined && (origin !== from || !places.has(from) || places.get(from) === from))
          places.set(origin, undefined)
        origins.set(from, undefined)
      } else {
        if (origin !== undefined) places.set(origin, to)
        origins.delete(from)
        if (to === OTHER_PARTITION) continue
        // An earlier transaction may have deleted the row that had this key.
        if (!places.has(to)) places.set(to, undefined)
        origins.set(to, origin)
      }
    }
    return { places, replaced: this.#replaced?.keys }
  }
}
