/** PostgreSQL's extension intarray (manual, appendix F.20): arrays of integers without NULLs, as lists and as sets. */
import { sqlError } from '../error.ts'
import { type FunctionTable, scalar } from '../function.ts'
import { ArrayValue } from '../value.ts'
import { holdsFor, readIntQuery } from './query-int.ts'

type Numbers = readonly number[]

function numbersOf({ elements }: ArrayValue): Numbers {
  if (elements.includes(null)) throw sqlError('22004', 'array must not contain nulls')
  return elements as Numbers
}

const ascending = (numbers: Iterable<number>): number[] => [...numbers].sort((a, b) => a - b)
const asSet = (numbers: Numbers): ArrayValue => ArrayValue.of(ascending(new Set(numbers)))
const isSame = (a: Numbers, b: Numbers): boolean => ascending(a).join() === ascending(b).join()
/** A set is made of the shorter one: the other may be a long list that each row is compared with. */
const contains = (all: Numbers, some: Numbers): boolean =>
  some.every(among(all.length > some.length ? all.filter(among(some)) : all))
function among(numbers: Numbers, wanted = true): (number: number) => boolean {
  const members = new Set(numbers)
  return (number) => members.has(number) === wanted
}

const ofTwo = (run: (a: Numbers, b: Numbers) => ArrayValue | boolean) =>
  scalar((a: ArrayValue, b: ArrayValue) => run(numbersOf(a), numbersOf(b)))
const withNumber = (run: (a: Numbers, b: number) => ArrayValue | number) =>
  scalar((a: ArrayValue, b: number) => run(numbersOf(a), b))

function sort(array: ArrayValue, direction = 'asc'): ArrayValue {
  const numbers = ascending(numbersOf(array))
  if (numbers.length > 1 && !/^(asc|desc)$/i.test(direction))
    throw sqlError('22023', 'second parameter must be "ASC" or "DESC"')
  return new ArrayValue(direction.toLowerCase() === 'asc' ? numbers : numbers.reverse(), array.dimensions, array.lower)
}

/** A negative start or length counts from the end. */
function subarray(array: ArrayValue, start: number, length = 0): ArrayValue {
  const numbers = numbersOf(array)
  const from = start < 0 ? numbers.length + start : Math.max(start - 1, 0)
  const end = length > 0 ? from + length : numbers.length + length
  return ArrayValue.of(numbers.slice(Math.max(from, 0), Math.max(end, 0)))
}

const matches = (array: ArrayValue, query: string): boolean => holdsFor(readIntQuery(query), new Set(numbersOf(array)))

export const INTARRAY_FUNCTIONS: FunctionTable = {
  boolop: scalar(matches),
  rboolop: scalar((query: string, array: ArrayValue) => matches(array, query)),
  _int_contains: ofTwo(contains),
  _int_contained: ofTwo((a, b) => contains(b, a)),
  _int_overlap: ofTwo((a, b) => (a.length < b.length ? b.some(among(a)) : a.some(among(b)))),
  _int_same: ofTwo(isSame),
  _int_different: ofTwo((a, b) => !isSame(a, b)),
  _int_union: ofTwo((a, b) => asSet(a.concat(b))),
  _int_inter: ofTwo((a, b) => asSet(a.filter(among(b)))),
  intset_subtract: ofTwo((a, b) => asSet(a.filter(among(b, false)))),
  intarray_push_array: ofTwo((a, b) => ArrayValue.of(a.concat(b))),
  intarray_push_elem: withNumber((a, b) => ArrayValue.of(a.concat(b))),
  intarray_del_elem: withNumber((a, b) => ArrayValue.of(a.filter((each) => each !== b))),
  intset_union_elem: withNumber((a, b) => asSet(a.concat(b))),
  idx: withNumber((a, b) => a.indexOf(b) + 1),
  intset: scalar((number: number) => ArrayValue.of([number])),
  icount: scalar((array: ArrayValue) => array.elements.length),
  sort: scalar<[ArrayValue, string]>(sort),
  sort_asc: scalar((array: ArrayValue) => sort(array)),
  sort_desc: scalar((array: ArrayValue) => sort(array, 'desc')),
  uniq: scalar((array: ArrayValue) => ArrayValue.of(numbersOf(array).filter((each, i, all) => each !== all[i - 1]))),
  subarray: scalar<[ArrayValue, number, number]>(subarray),
}
