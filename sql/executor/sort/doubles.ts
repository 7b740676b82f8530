/**
 * A column's values as doubles that order as the values do, and back again: numbers as they are, decimals of one scale as their
 * digits, NULL as an infinity. Doubles lie side by side in an array, where the collector of garbage has nothing to move.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID } from '../../types/oids.ts'
import { Numeric, type Value } from '../../types/value.ts'
import { type ColumnOrder, isOrderedByNumber } from './order.ts'

/** Whether values of the type may have doubles. */
export const hasDoubles = (type: Oid): boolean => type === OID.numeric || (isOrderedByNumber(type) && type !== OID.bool)

const PLAIN = -1

export class Doubles {
  /** Of decimals. */
  readonly #scale: number
  readonly #sign: number
  readonly #ofNull: number

  /** For values like this one. */
  constructor(example: Value, order?: Pick<ColumnOrder, 'descending' | 'nullsFirst'>) {
    this.#scale = example instanceof Numeric ? example.scale : PLAIN
    this.#sign = order?.descending === true ? -1 : 1
    this.#ofNull = order?.nullsFirst === true ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
  }

  /** NaN: the value has none. Never -0. */
  of(value: Value): number {
    if (typeof value === 'number')
      return this.#scale === PLAIN && Number.isFinite(value) && !Object.is(value, -0)
        ? this.#sign * value + 0
        : Number.NaN
    if (value === null) return this.#ofNull
    if (!(value instanceof Numeric) || value.scale !== this.#scale || value.special !== undefined) return Number.NaN
    return typeof value.units === 'number' ? this.#sign * value.units + 0 : Number.NaN
  }

  value(double: number): Value {
    if (double === this.#ofNull) return null
    const signed = this.#sign * double
    // So that V8 takes small integers for what they are.
    const number = (signed | 0) === signed ? signed | 0 : signed
    return this.#scale === PLAIN ? number : new Numeric(number, this.#scale)
  }
}
