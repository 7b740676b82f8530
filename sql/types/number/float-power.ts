/**
 * Powers of doubles. any-power.ts is often off by one in the last place, which shows with whole exponents: 10 ** -4 is
 * 0.00009999999999999999. Those are computed by repeated squaring, each number as the sum of two doubles, and rounded once.
 */
import { anyPower } from './any-power.ts'

/** Within these sizes no product below overflows or loses its low half. */
const SIZE_MAX = 1e280
const SIZE_MIN = 1e-280
const SPLITTER = 2 ** 27 + 1

export function floatPower(base: number, exponent: number): number {
  if (exponent === 2) return base * base
  if (exponent === 0 || (exponent | 0) !== exponent) return anyPower(base, exponent)
  const count = Math.abs(exponent)
  let high = base
  let low = 0
  for (let bit = 30 - Math.clz32(count); bit >= 0; bit--) {
    let product = high * high
    let rest = productError(high, high) + 2 * high * low
    if ((count >>> bit) & 1) {
      rest = productError(product, base) + rest * base
      product *= base
    }
    high = product + rest
    low = rest - (high - product)
  }
  if (!(Math.abs(high) > SIZE_MIN && Math.abs(high) < SIZE_MAX)) return anyPower(base, exponent)
  if (exponent > 0) return high
  const inverse = 1 / high
  return inverse + inverse * (1 - inverse * high - productError(inverse, high) - inverse * low)
}

/** Exactly what rounding takes from a * b (Dekker's product). */
function productError(a: number, b: number): number {
  const aHigh = upperHalf(a)
  const bHigh = upperHalf(b)
  const aLow = a - aHigh
  const bLow = b - bHigh
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow
}

const upperHalf = (n: number): number => SPLITTER * n - (SPLITTER * n - n)
