/**
 * Many rows may carry one wide value: the document that they were unnested from, an array that they were joined with. Once such a
 * value is written a second time it stays in memory, and an execution's files hold only its number.
 */
import { isHeapTight } from '../../types/heap.ts'
import type { TypeLookup } from '../../types/type.ts'
import type { Value } from '../../types/value.ts'

/** All these as a file would hold them. */
export const WIDE_BYTES = 2048
const ALL_BYTES_MAX = 16 << 20
const RECENT_MAX = 8
const VALUES_MAX = 1024
/** V8 hashes a longer string by its length alone, so a map compares it with all others of that length. */
const HASHED_LENGTH_MAX = 16_383
const SAME_LENGTH_MAX = 8

export class SharedValues {
  readonly values: Value[] = []
  /** Those of rows that stand in for others (types/record/composite.ts), which no file can hold. */
  readonly lookups: TypeLookup[] = []
  readonly #numbers = new Map<Value, number>()
  readonly #recent: { readonly value: Value; readonly bytes: number }[] = []
  #room = ALL_BYTES_MAX

  /** Undefined: it is to be written out. */
  numberOf(value: Value): number | undefined {
    const known = this.values.length === 0 ? undefined : this.#numbers.get(value)
    if (known !== undefined) return known
    for (const seen of this.#recent) {
      if (seen.value !== value || seen.bytes > this.#room || this.values.length >= VALUES_MAX) continue
      this.#room -= seen.bytes
      if (typeof value === 'string' && value.length > HASHED_LENGTH_MAX) this.#limitSameLength(value.length)
      this.#numbers.set(value, this.values.length)
      return this.values.push(value) - 1
    }
    return undefined
  }

  /** The oldest is no longer looked for. Files that name it can still be read. */
  #limitSameLength(length: number): void {
    const alike = [...this.#numbers.keys()].filter((each) => typeof each === 'string' && each.length === length)
    if (alike.length >= SAME_LENGTH_MAX) this.#numbers.delete(alike[0]!)
  }

  written(value: Value, bytes: number): void {
    if (bytes < WIDE_BYTES) return
    const recent = this.#recent
    recent.push({ value, bytes })
    const room = isHeapTight() ? 0 : this.#room
    while (recent.length > RECENT_MAX || recent.reduce((sum, each) => sum + each.bytes, 0) > room) recent.shift()
  }
}
