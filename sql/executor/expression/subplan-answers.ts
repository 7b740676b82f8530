/** How a subquery's rows become its value, for each way of asking it. */
import { sqlError } from '../../types/error.ts'
import { ArrayValue, type Row, type Value } from '../../types/value.ts'

/** For one run after the other. */
export interface Answer {
  readonly begin: () => void
  /** False: further rows would change nothing. */
  readonly take: (row: Row) => boolean
  readonly end: () => Value
}

export const ANSWERS = { exists, scalar, array }

function exists(): Answer {
  let isEmpty = true
  return { begin: () => (isEmpty = true), take: () => (isEmpty = false), end: () => !isEmpty }
}

function scalar(): Answer {
  let found: Value | undefined
  return {
    begin: () => (found = undefined),
    take(row) {
      if (found !== undefined) throw sqlError('21000', 'more than one row returned by a subquery used as an expression')
      found = row[0]!
      return true
    },
    end: () => found ?? null,
  }
}

/** ARRAY(SELECT …). `nested`: arrays become one more dimension. */
function array(nested: boolean): Answer {
  let elements: Value[] = []
  return {
    begin: () => (elements = []),
    take: (row) => elements.push(row[0]!) > 0,
    end: () =>
      nested && elements.some((element) => element instanceof ArrayValue) ? stacked(elements) : ArrayValue.of(elements),
  }
}

function stacked(elements: readonly Value[]): ArrayValue {
  const parts = elements.map((element) => {
    if (element === null) throw sqlError('22004', 'cannot accumulate null arrays')
    return element as ArrayValue
  })
  const [first] = parts
  if (first!.dimensions.length === 0) throw sqlError('2202E', 'cannot accumulate empty arrays')
  for (const part of parts) {
    if (
      part.dimensions.length !== first!.dimensions.length ||
      part.dimensions.some((length, i) => length !== first!.dimensions[i])
    )
      throw sqlError('2202E', 'cannot accumulate arrays of different dimensionality')
  }
  return new ArrayValue(
    parts.flatMap((part) => part.elements),
    [parts.length, ...first!.dimensions],
    [1, ...first!.lower],
  )
}

/** ANY or ALL: what decides, or NULL when a comparison was NULL, or `all`. */
export function quantifiedAnswer(all: boolean, leftNow: () => Row, compare: (left: Row, right: Row) => Value): Answer {
  let left: Row
  let answer: Value
  return {
    begin() {
      left = leftNow()
      answer = all
    },
    take(row) {
      const result = compare(left, row)
      if (result !== all) answer = result
      return result !== !all
    },
    end: () => answer,
  }
}
