/** The order of many doubles without comparing them: a stable radix sort of their positions, eleven bits a pass. */
import { lookUp } from '../../types/deadline.ts'
import { type Execution, type Pause, SLICE_OVER } from '../operator.ts'

/** Below this a comparison sort is as fast. */
export const RADIX_MIN = 512

/** What sorting asks of an execution. */
export type Slices = Pick<Execution, 'sliceOver'>
export type Stretches<T> = Generator<Pause, T, undefined>

/** For aggregates, whose functions cannot pause. Others are served meanwhile where that may be. */
export function atOnce<T>(sort: (x: Slices) => Stretches<T>): T {
  const steps = sort(LOOKING_UP)
  for (;;) {
    const { done, value } = steps.next()
    if (done) return value
  }
}
const LOOKING_UP: Slices = {
  sliceOver() {
    lookUp()
    return false
  },
}

export const orderOfDoubles = (doubles: Float64Array, descending: boolean, x: Slices): Stretches<Uint32Array> =>
  radixSort(doubleWords(doubles, descending), 64, x)

/** Fewer passes for whole numbers whose bounds differ by a safe integer. What lies beyond a bound counts as that bound. */
export const orderOfIntegers = (
  integers: Float64Array,
  least: number,
  greatest: number,
  x: Slices,
): Stretches<Uint32Array> =>
  radixSort(integerWords(integers, least, greatest), Math.ceil(Math.log2(greatest - least + 1)) + 1, x)

/** Ascending, in the quicker of the two ways. None is NaN or -0. */
export function orderOfNumbers(numbers: Float64Array, x: Slices): Stretches<Uint32Array> {
  let least = Number.POSITIVE_INFINITY
  let greatest = Number.NEGATIVE_INFINITY
  for (let i = 0; i < numbers.length; i++) {
    const number = numbers[i]!
    if (Math.floor(number) !== number) return orderOfDoubles(numbers, false, x)
    if (number < least && number !== Number.NEGATIVE_INFINITY) least = number
    if (number > greatest && number !== Number.POSITIVE_INFINITY) greatest = number
  }
  // One more on each side, for the infinities.
  const bounds = [least - 1, greatest + 1, greatest - least + 2]
  if (!bounds.every(Number.isSafeInteger)) return orderOfDoubles(numbers, false, x)
  return orderOfIntegers(numbers, least - 1, greatest + 1, x)
}

/** Unsigned numbers of 64 bits: of each the low word, then the high one. */
type Words = Uint32Array

function integerWords(integers: Float64Array, least: number, greatest: number): Words {
  const words = new Uint32Array(2 * integers.length)
  for (let i = 0; i < integers.length; i++) {
    const integer = Math.min(Math.max(integers[i]!, least), greatest) - least
    words[2 * i] = integer
    words[2 * i + 1] = integer / 2 ** 32
  }
  return words
}

/** A double's bits order like an unsigned integer once negative ones are flipped and the sign bit of others is set. NaN is the greatest. */
function doubleWords(doubles: Float64Array, descending: boolean): Words {
  const words = new Uint32Array(doubles.slice().buffer)
  for (let i = 0; i < doubles.length; i++) {
    const isNegative = doubles[i]! < 0
    const flip = isNegative === descending ? 0 : -1
    words[2 * i]! ^= flip
    words[2 * i + 1] = (words[2 * i + 1]! | 0x8000_0000) ^ flip
  }
  return words
}

const DIGIT_VALUES = 1 << 11
/** The lowest bit of each digit: none lies in two words. */
const DIGITS = [0, 11, 22, 32, 43, 54]

/** Positions of the numbers in ascending order, stable. None has more than so many bits. */
function* radixSort(words: Words, bits: number, x: Slices): Stretches<Uint32Array> {
  let from = positions(words.length / 2)
  let to: Uint32Array = new Uint32Array(from.length)
  for (const bit of DIGITS) {
    if (bit >= bits) break
    if (x.sliceOver()) yield SLICE_OVER
    if (sortByDigit(words, bit >>> 5, bit & 31, from, to)) [from, to] = [to, from]
  }
  if (x.sliceOver()) yield SLICE_OVER
  return from
}

function positions(count: number): Uint32Array {
  const ids = new Uint32Array(count)
  for (let i = 0; i < count; i++) ids[i] = i
  return ids
}

const buckets = new Uint32Array(DIGIT_VALUES)

/** False when all have the same digit: nothing is moved. */
function sortByDigit(words: Words, word: number, shift: number, from: Uint32Array, to: Uint32Array): boolean {
  const mask = DIGIT_VALUES - 1
  const starts = buckets.fill(0)
  for (let i = word; i < words.length; i += 2) starts[(words[i]! >>> shift) & mask]!++
  if (starts[(words[word]! >>> shift) & mask] === from.length) return false
  for (let digit = 0, sum = 0; digit <= mask; digit++) {
    const here = starts[digit]!
    starts[digit] = sum
    sum += here
  }
  for (let i = 0; i < from.length; i++) {
    const id = from[i]!
    to[starts[(words[2 * id + word]! >>> shift) & mask]!++] = id
  }
  return true
}
