/** The type cube: its text `(1, 2),(3, 4)`, its binary form, which is also how it is stored, and its order. */
import { oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../error.ts'
import { float8ToText, parseFloat8 } from '../number/float-text.ts'
import { wrongBinaryLength } from '../number/integer.ts'
import type { ByteWriter, Type } from '../type.ts'
import type { Figure, Value } from '../value.ts'
import { axesOf, cornersOf, cubeOf, DIMENSIONS_MAX, dimensionsOf, high, isPoint, low } from './cube-corners.ts'

const TOKENS = /([+-]?(?:(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?)|nan)|\S/gi

function parse(text: string): Figure {
  const tokens = text.matchAll(TOKENS)
  let token = tokens.next().value
  const invalid = (detail: string) => sqlError('22P02', 'invalid input syntax for cube', { detail })
  const unexpected = () => invalid(`syntax error at ${token === undefined ? 'end of input' : `or near "${token[0]}"`}`)
  const take = (mark: string): boolean => {
    if (token?.[0] !== mark) return false
    token = tokens.next().value
    return true
  }
  const expect = (mark: string): true => {
    if (!take(mark)) throw unexpected()
    return true
  }
  const list = (): string[] => {
    const numbers: string[] = []
    do {
      const number = token?.[1]
      if (number === undefined) throw unexpected()
      take(number)
      if (numbers.push(number) > DIMENSIONS_MAX)
        throw invalid(`A cube cannot have more than ${DIMENSIONS_MAX} dimensions.`)
    } while (take(','))
    return numbers
  }
  const corner = (): string[] => {
    expect('(')
    const numbers = token?.[0] === ')' ? [] : list()
    expect(')')
    return numbers
  }
  const hasBrackets = take('[')
  const first = hasBrackets || token?.[0] === '(' ? corner() : list()
  const second = (hasBrackets ? expect(',') : take(',')) ? corner() : first
  if (hasBrackets) expect(']')
  if (first.length !== second.length) throw invalid(`Different point dimensions in (${first}) and (${second}).`)
  if (token !== undefined) throw unexpected()
  return cubeOf(first.map(parseFloat8), second.map(parseFloat8))
}

const shownCorners = (cube: Figure): number[][] => cornersOf(cube).slice(0, isPoint(cube) ? 1 : 2)
const POINT_BIT = 0x8000_0000

function write(value: Value, to: ByteWriter): void {
  const corners = shownCorners(value as Figure)
  to.uint32(dimensionsOf(value as Figure) + (corners.length === 1 ? POINT_BIT : 0))
  for (const number of corners.flat()) to.float64(number)
}

function read(from: Buffer, start: number, end: number): Figure {
  if (end - start < 4) throw wrongBinaryLength()
  const head = from.readUInt32BE(start)
  const length = head % POINT_BIT
  if (length > DIMENSIONS_MAX) throw sqlError('54000', 'cube dimension is too large')
  if (end - start !== 4 + length * (head >= POINT_BIT ? 8 : 16)) throw wrongBinaryLength()
  const corner = (at: number) => Array.from({ length }, (_, i) => from.readDoubleBE(at + 8 * i))
  return cubeOf(corner(start + 4), corner(end - 8 * length))
}

/**
 * The lower corner, then the upper one, both filled up with zeros, then the dimensions. PostgreSQL compares the dimensions that two
 * cubes share first, which is no total order among boxes of different dimensions and so cannot be the order of keys.
 */
export function compareCubes(a: Figure, b: Figure): number {
  for (const side of [low, high]) {
    for (const axis of axesOf(a, b)) {
      const [x, y] = [side(a, axis), side(b, axis)]
      const order = x < y ? -1 : x > y ? 1 : Number(Number.isNaN(x)) - Number(Number.isNaN(y))
      if (order !== 0) return order
    }
  }
  return Math.sign(dimensionsOf(a) - dimensionsOf(b))
}

export const cubeType: Type = {
  oid: oid(15220),
  name: 'cube',
  elementOid: oid(0),
  delimiter: ',',
  input: parse,
  output: (value, { settings }) =>
    shownCorners(value as Figure)
      .map((corner) => `(${corner.map((number) => float8ToText(number, settings.extraFloatDigits)).join(', ')})`)
      .join(),
  receive: read,
  send: write,
  storage: { kind: 'bytes', read, write },
  compare: (a, b) => compareCubes(a as Figure, b as Figure),
  hashKey: (value) =>
    axesOf(value as Figure)
      .map((axis) => [low(value as Figure, axis), high(value as Figure, axis)])
      .join(),
  // Zeros are left out. A mark before each other number sorts it against them: the earlier its axis, the further from the end mark.
  encodeKey(value, to) {
    const cube = value as Figure
    const END = DIMENSIONS_MAX + 1
    for (const side of [low, high]) {
      for (const axis of axesOf(cube)) {
        const number = side(cube, axis)
        if (number === 0) continue
        to.int16(number < 0 ? axis : 2 * END - axis)
        to.float64(number)
      }
      to.int16(END)
    }
    to.int16(dimensionsOf(cube))
  },
}
