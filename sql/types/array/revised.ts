/**
 * Arrays that are changed an element at a time, as a loop fills them, without a copy for each change.
 *
 * No value ever changes for its holder. The versions of such an array share one list, which is the newest one's; an older version
 * knows its own length and what has been overwritten since, and puts its elements together if anybody still asks for them.
 *
 *     a := a || 3      list [1 2 3]     the old a: two elements
 *     a[1] := 9        list [9 2 3]     the old a: three elements, and 1 stood first
 *     a := 0 || a      list 0 [9 2 3]   the old a: three elements, none of them in front
 *
 * Whoever reads `elements` may keep them, so the list is never written after that: the next change begins with a copy.
 */
import { ArrayValue, type Value } from '../value.ts'

/** Below this a copy costs less than a version. */
const SHARED_LENGTH_MIN = 64
/** A list is given up after it has been overwritten once for so many elements: an old version keeps what was overwritten alive. */
const ELEMENTS_PER_OVERWRITE = 8

/** One place that was overwritten; the last link of the chain is still empty. */
interface Overwritten {
  place: number
  before: Value
  next: Overwritten | undefined
}

/** Its places count from the first of `elements`. */
interface SharedList {
  readonly elements: Value[]
  /** What was put before them, at the places -1, -2 … */
  readonly front: Value[]
  /** How many more changes in place it takes; 0 once somebody has seen the elements. */
  overwritesLeft: number
}

interface Version {
  list: SharedList
  readonly length: number
  /** How many of its elements are in the list's front. */
  inFront: number
  since: Overwritten
}

const VERSION = Symbol('version')
type Revised = ArrayValue & { readonly [VERSION]?: Version }

/** `array.elements[offset]`, which leaves the array open to changes in place. */
export function elementAt(array: Revised, offset: number): Value {
  const version = array[VERSION]
  if (version === undefined || version.since.next !== undefined) return array.elements[offset]!
  return valueAt(version.list, offset - version.inFront)
}

/** `array.elements.length`, likewise. */
export const elementCount = (array: Revised): number => array[VERSION]?.length ?? array.elements.length

/** The array with another value at an offset that it has. */
export function withElement(array: ArrayValue, offset: number, value: Value): ArrayValue {
  const { dimensions, lower } = array
  if (elementCount(array) < SHARED_LENGTH_MIN)
    return new ArrayValue(array.elements.with(offset, value), dimensions, lower)
  const { list, since } = writable(array)
  const place = offset - list.front.length
  since.place = place
  since.before = valueAt(list, place)
  since.next = nothingOverwritten()
  if (place < 0) list.front[-1 - place] = value
  else list.elements[place] = value
  list.overwritesLeft--
  return revised(list, since.next, dimensions, lower)
}

/** The array with more elements at its end; `dimensions` are those of the result, and have been checked. */
export function withMore(array: ArrayValue, more: readonly Value[], dimensions: readonly number[]): ArrayValue {
  const count = elementCount(array)
  if (count < SHARED_LENGTH_MIN || more.length > count)
    return new ArrayValue(array.elements.concat(more), dimensions, array.lower)
  const { list, since } = writable(array)
  for (const value of more) list.elements.push(value)
  return revised(list, since, dimensions, array.lower)
}

/** The same with more elements before its first. */
export function withMoreBefore(
  array: ArrayValue,
  more: readonly Value[],
  dimensions: readonly number[],
  lower: readonly number[],
): ArrayValue {
  const count = elementCount(array)
  if (count < SHARED_LENGTH_MIN || more.length > count)
    return new ArrayValue(more.concat(array.elements), dimensions, lower)
  const { list, since } = writable(array)
  for (let i = more.length - 1; i >= 0; i--) list.front.push(more[i]!)
  return revised(list, since, dimensions, lower)
}

const valueAt = ({ elements, front }: SharedList, place: number): Value =>
  place < 0 ? front[-1 - place]! : elements[place]!
const lengthOf = ({ elements, front }: SharedList): number => front.length + elements.length
const nothingOverwritten = (): Overwritten => ({ place: 0, before: null, next: undefined })
const isNewest = ({ list, length, since }: Version): boolean => since.next === undefined && lengthOf(list) === length

/** The array's own list where it may be written, else a copy. */
function writable(array: Revised): Pick<Version, 'list' | 'since'> {
  const version = array[VERSION]
  if (version !== undefined && version.list.overwritesLeft > 0 && isNewest(version)) return version
  const elements = array.elements.slice()
  const overwritesLeft = Math.ceil(elements.length / ELEMENTS_PER_OVERWRITE)
  return { list: { elements, front: [], overwritesLeft }, since: nothingOverwritten() }
}

/** An own, enumerable property as in any other array: what copies or compares values field by field finds no difference. */
const ELEMENTS: PropertyDescriptor = {
  enumerable: true,
  get(this: Revised): readonly Value[] {
    const version = this[VERSION]!
    if (!isNewest(version) || version.inFront > 0) {
      version.list = { elements: putTogether(version), front: [], overwritesLeft: 0 }
      version.inFront = 0
      version.since = nothingOverwritten()
    }
    version.list.overwritesLeft = 0
    return version.list.elements
  },
}

function revised(
  list: SharedList,
  since: Overwritten,
  dimensions: readonly number[],
  lower: readonly number[],
): ArrayValue {
  const array = Object.defineProperty(Object.create(ArrayValue.prototype), 'elements', ELEMENTS)
  array.dimensions = dimensions
  array.lower = lower
  array[VERSION] = { list, length: lengthOf(list), inFront: list.front.length, since } satisfies Version
  return array
}

function putTogether({ list, length, inFront, since }: Version): Value[] {
  const behind = list.elements.slice(0, length - inFront)
  const elements = inFront === 0 ? behind : list.front.slice(0, inFront).reverse().concat(behind)
  const changes: Overwritten[] = []
  for (let change = since; change.next !== undefined; change = change.next) changes.push(change)
  for (const { place, before } of changes.reverse()) {
    const offset = place + inFront
    if (offset >= 0 && offset < length) elements[offset] = before
  }
  return elements
}
