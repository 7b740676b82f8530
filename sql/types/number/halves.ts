/**
 * Quotients have sixteen digits or more: too many for a double, while each step with a bigint costs as much as a dozen with doubles.
 * So they are worked out, and written down, as two doubles: high × 2^32 + low.
 */
const WORD = 2 ** 32
/** A word times this is a safe integer, and so is what remains of a division by less than DIVISOR_MAX. */
const STEP_DIGITS = 6
const POWERS = Float64Array.from({ length: STEP_DIGITS + 1 }, (_, n) => 10 ** n)
const DIVISOR_MAX = 2 ** 33
const SAFE_HIGH = 2 ** 21

/** Between a bigint and its words. */
const whole64 = new BigUint64Array([1n])
const words = new Uint32Array(whole64.buffer)
const LOW = words.indexOf(1)
const HIGH = 1 - LOW

/** dividend × 10^shift ÷ divisor, rounded half away from zero. Undefined: it, or the divisor, is too large for this way. */
export function shiftedQuotient(dividend: number, shift: number, divisor: number): number | bigint | undefined {
  const by = Math.abs(divisor)
  if (by >= DIVISOR_MAX) return undefined
  const whole = Math.floor(Math.abs(dividend) / by)
  let rest = Math.abs(dividend) - whole * by
  let high = Math.floor(whole / WORD)
  let low = whole - high * WORD
  for (let left = shift; left > 0; left -= STEP_DIGITS) {
    const power = POWERS[Math.min(left, STEP_DIGITS)]!
    const digits = Math.floor((rest * power) / by)
    rest = rest * power - digits * by
    low = low * power + digits
    const carry = Math.floor(low / WORD)
    low -= carry * WORD
    high = high * power + carry
    if (high >= Number.MAX_SAFE_INTEGER) return undefined
  }
  if (2 * rest >= by && ++low === WORD) {
    low = 0
    high++
  }
  const isNegative = dividend < 0 !== divisor < 0
  if (high < SAFE_HIGH) return (isNegative ? -1 : 1) * (high * WORD + low)
  return isNegative ? -bigintOf(high, low) : bigintOf(high, low)
}

function bigintOf(high: number, low: number): bigint {
  if (high >= WORD) return (BigInt(high) << 32n) + BigInt(low)
  words[HIGH] = high
  words[LOW] = low
  return whole64[0]!
}

const SCALE_MAX = 40
const CHUNK = 10 ** STEP_DIGITS
/** Of a number's digits, the last ones first. */
const chunks = new Int32Array(4)
/** Characters' codes, an array for each length: there may be a zero before the point, and a sign. */
const texts = Array.from({ length: SCALE_MAX + 4 }, (_, length) => Array.from({ length }, () => 0))
const ZERO = 0x30
const POINT = 0x2e
const MINUS = 0x2d

/** units × 10^-scale, for a scale above 0. Undefined: it has more than 64 bits, or is too long. */
export function decimalText(units: number | bigint, scale: number): string | undefined {
  if (scale > SCALE_MAX) return undefined
  if (typeof units === 'number') {
    const high = Math.floor(Math.abs(units) / WORD)
    return textOf(cutIntoChunks(high, Math.abs(units) - high * WORD), scale, units < 0)
  }
  whole64[0] = units
  const isNegative = whole64[0] !== units
  if (isNegative) {
    whole64[0] = -units
    if (whole64[0] !== -units) return undefined
  }
  return textOf(cutIntoChunks(words[HIGH]!, words[LOW]!), scale, isNegative)
}

/** Answers how many there are. */
function cutIntoChunks(high: number, low: number): number {
  const upper = (high / CHUNK) | 0
  const lower = (high - upper * CHUNK) * WORD + low
  const carried = Math.floor(lower / CHUNK)
  chunks[0] = lower - carried * CHUNK
  let count = 1
  for (let rest = upper * WORD + carried; rest > 0; count++) {
    const more = Math.floor(rest / CHUNK)
    chunks[count] = rest - more * CHUNK
    rest = more
  }
  return count
}

function textOf(count: number, scale: number, isNegative: boolean): string {
  let digits = (count - 1) * STEP_DIGITS
  for (let top = chunks[count - 1]!; top > 0; top = (top / 10) | 0) digits++
  const first = isNegative ? 1 : 0
  const codes = texts[first + Math.max(digits, scale + 1) + 1]!
  const point = codes.length - scale - 1
  codes[0] = MINUS
  codes[point] = POINT
  for (let at = codes.length - 1, chunk = 0; at >= first; chunk++) {
    let rest = chunk < count ? chunks[chunk]! : 0
    for (let i = 0; i < STEP_DIGITS && at >= first; i++) {
      const more = (rest / 10) | 0
      codes[at--] = ZERO + rest - more * 10
      rest = more
      if (at === point) at--
    }
  }
  return String.fromCharCode(...codes)
}
