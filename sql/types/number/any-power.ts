/**
 * A double to any power, with the same bits on every machine, browser and release. Powers lie in indexes, choose hash partitions and
 * are compared by checks, and `**` has changed for one in ten between Node.js 20 and 26. So this is that of Node.js 20, for good.
 *
 *     x ** y  =  2 ** (y · log₂ x)      the logarithm and the product each as a short number and a rest
 *
 * The method and its coefficients are those of Sun's fdlibm. The order of the operations decides the last bit: none may change.
 */

const bits = new DataView(new ArrayBuffer(8))

function upperWord(n: number): number {
  bits.setFloat64(0, n)
  return bits.getInt32(0)
}
function withUpperWord(n: number, word: number): number {
  bits.setFloat64(0, n)
  bits.setInt32(0, word)
  return bits.getFloat64(0)
}
/** Its first 21 bits: the product of two such numbers is exact. */
const short = (n: number): number => withUpperWord(0, upperWord(n))
const twoTo = (exponent: number): number => withUpperWord(0, (exponent + 1023) << 20)
const polynomial = (coefficients: readonly number[], x: number): number =>
  coefficients.reduceRight((sum, each) => each + x * sum)

/** A constant as the nearest double, and more exactly as a short number and a rest. */
const LN2 = { whole: Math.LN2, high: 0.6931471824645996, low: -1.904654299957768e-9 }
const LOG2E = { whole: Math.LOG2E, high: 1.4426950216293335, low: 1.9259629911266175e-8 }
const TWO_THIRDS_LOG2E = { whole: 0.9617966939259756, high: 0.9617967009544373, low: -7.028461650952758e-9 }
/** A logarithm is taken round the nearer of these. */
const ONE = { centre: 1, step: 0, high: 0, low: 0 }
const ONE_AND_A_HALF = { centre: 1.5, step: 1 << 18, high: 0.5849624872207642, low: 1.350039202129749e-8 }
const LOGARITHM = [
  0.5999999999999946, 0.4285714285785502, 0.33333332981837743, 0.272728123808534, 0.23066074577556175,
  0.20697501780033842,
]
const EXPONENTIAL = [
  0.16666666666666602, -0.0027777777777015593, 0.00006613756321437934, -0.0000016533902205465252, 4.1381367970572385e-8,
]

type Sum = readonly [high: number, low: number]

export function anyPower(base: number, exponent: number): number {
  const size = Math.abs(base)
  // These are exact, or have no answer.
  const isPlain = exponent === 0 || size === 0 || size === 1 || !Number.isFinite(base) || !Number.isFinite(exponent)
  if (isPlain || (base < 0 && !Number.isInteger(exponent))) return base ** exponent
  if (exponent === 1) return base
  if (exponent === -1) return 1 / base
  if (exponent === 2) return base * base
  if (exponent === 0.5) return Math.sqrt(base)
  const sign = base < 0 && exponent % 2 !== 0 ? -1 : 1
  const isHuge = Math.abs(short(exponent)) > 2 ** 31
  if (isHuge && (Math.abs(exponent) > 2 ** 64 || size < 1 - 2 ** -21 || size >= 1 + 2 ** -20))
    return sign * (size > 1 === exponent > 0 ? Infinity : 0)
  const [high, low] = isHuge ? logarithmNearOne(size - 1) : logarithm(size)
  const first = short(exponent)
  return sign * powerOfTwo(first * high, (exponent - first) * high + exponent * low)
}

function logarithmNearOne(beyond: number): Sum {
  const bend = beyond * beyond * (0.5 - beyond * (1 / 3 - beyond * 0.25))
  return split(LOG2E.high * beyond, beyond * LOG2E.low - bend * LOG2E.whole)
}

function split(large: number, small: number): Sum {
  const high = short(large + small)
  return [high, small - (high - large)]
}

/** To base 2, by the series in s = (x − centre) / (x + centre). */
function logarithm(size: number): Sum {
  const isTiny = upperWord(size) < 0x10_0000
  const normal = isTiny ? size * 2 ** 53 : size
  const fraction = upperWord(normal) & 0xf_ffff
  // The borders are √(3/2) and √3.
  const isHalved = fraction >= 0xb_b67a
  const around = fraction > 0x3_988e && !isHalved ? ONE_AND_A_HALF : ONE
  const doublings = (upperWord(normal) >> 20) - 1023 + Number(isHalved) - (isTiny ? 53 : 0)
  const word = fraction | (isHalved ? 0x3fe0_0000 : 0x3ff0_0000)
  const x = withUpperWord(normal, word)

  const above = x - around.centre
  const inverse = 1 / (x + around.centre)
  const s = above * inverse
  const sHigh = short(s)
  const belowHigh = withUpperWord(0, ((word >> 1) | 0x2000_0000) + 0x8_0000 + around.step)
  const sLow = inverse * (above - sHigh * belowHigh - sHigh * (x - (belowHigh - around.centre)))

  const square = s * s
  const tail = square * square * polynomial(LOGARITHM, square) + sLow * (sHigh + s)
  const seriesHigh = short(3 + sHigh * sHigh + tail)
  const seriesLow = tail - (seriesHigh - 3 - sHigh * sHigh)
  const [productHigh, productLow] = split(sHigh * seriesHigh, sLow * seriesHigh + seriesLow * s)

  const large = TWO_THIRDS_LOG2E.high * productHigh
  const small = TWO_THIRDS_LOG2E.low * productHigh + productLow * TWO_THIRDS_LOG2E.whole + around.low
  const high = short(large + small + around.high + doublings)
  return [high, small - (high - doublings - around.high - large)]
}

/** What an exponent may fall short of 1024 and still round to infinity. */
const OVERFLOW_MARGIN = 8.008566259537294e-17

function powerOfTwo(high: number, low: number): number {
  const sum = low + high
  if (sum > 1024 || (sum === 1024 && low + OVERFLOW_MARGIN > sum - high)) return Infinity
  if (sum < -1075 || (sum === -1075 && low <= sum - high)) return 0
  const size = Math.abs(short(sum))
  const doublings = size > 0.5 ? Math.sign(sum) * Math.floor(size + 0.5) : 0
  const left = high - doublings
  const first = short(low + left)
  const large = first * LN2.high
  const small = (low - (first - left)) * LN2.whole + first * LN2.low
  const z = large + small
  const lost = small - (z - large)
  const bent = z - z * z * polynomial(EXPONENTIAL, z * z)
  // fdlibm takes what was lost from the quotient. V8 took it from the divisor, and so the last place is often not the C library's.
  const power = 1 - ((z * bent) / (bent - 2 - (lost + z * lost)) - z)
  // In two steps, of which only the second can round.
  const half = doublings >> 1
  return power * twoTo(half) * twoTo(doublings - half)
}
