/**
 * Sums of integers and of decimals whose state is a bare number as long as it can be: with many groups, an object for each is what
 * takes the time. A group whose sum outgrows a double, or that meets another scale, goes on with the aggregate's own state.
 */
import { isSafe, unitsAt } from '../../types/number/numeric.ts'
import { Numeric, type Value } from '../../types/value.ts'
import type { Accumulator } from './accumulate.ts'

/** The same results as `general`, without an inverse. Undefined: it is no such sum. */
export function bareSum(signature: string | undefined): ((general: Accumulator) => Accumulator) | undefined {
  if (signature === 'sum(numeric)') return (general) => new DecimalSum(general)
  return signature === 'sum(int2)' || signature === 'sum(int4)' ? (general) => new IntegerSum(general) : undefined
}

class IntegerSum implements Accumulator {
  readonly #general: Accumulator
  constructor(general: Accumulator) {
    this.#general = general
  }
  init(): unknown {
    return null
  }
  step(state: unknown, value: Value): unknown {
    if (state === null) return value
    if (typeof state !== 'number') return this.#general.step(state, value)
    const sum = state + (value as number)
    return isSafe(sum) ? sum : this.#general.step(this.#general.step(this.#general.init(), state), value)
  }
  final(state: unknown): Value {
    return state === null || typeof state === 'number' ? state : this.#general.final(state)
  }
}

class DecimalSum implements Accumulator {
  readonly #general: Accumulator
  /** That of the first value, for all groups. */
  #scale = -1
  constructor(general: Accumulator) {
    this.#general = general
  }
  init(): unknown {
    return null
  }
  step(state: unknown, value: Value): unknown {
    if (state !== null && typeof state !== 'number') return this.#general.step(state, value)
    const { scale } = value as Numeric
    if (this.#scale < 0) this.#scale = scale
    const sum = (state ?? 0) + unitsAt(value as Numeric, scale)
    if (scale === this.#scale && isSafe(sum)) return sum
    const fresh = this.#general.init()
    return this.#general.step(state === null ? fresh : this.#general.step(fresh, this.final(state)), value)
  }
  final(state: unknown): Value {
    if (state === null) return null
    return typeof state === 'number' ? new Numeric(state, this.#scale) : this.#general.final(state)
  }
}
