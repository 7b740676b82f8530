/**
 * point, lseg, line, box, path, polygon and circle: none of them has an order or an equality that could be hashed. A row holds a
 * path's first byte (whether it is closed) and the numbers.
 */
import { oid } from '../../../storage/keys/brand.ts'
import { insufficientData, sqlError } from '../error.ts'
import { float8ToText } from '../number/float-text.ts'
import { wrongBinaryLength } from '../number/integer.ts'
import type { ByteWriter, Type } from '../type.ts'
import { Figure, type Value } from '../value.ts'
import { boxOf } from './areas.ts'
import { box, segmentOf } from './figures.ts'
import {
  checkLine,
  figureText,
  parseBox,
  parseCircle,
  parseLine,
  parsePath,
  parsePoint,
  parsePolygon,
  parseSegment,
} from './text.ts'

const FLOAT_BYTES = 8
const isPath = (name: string): boolean => name === 'path'

function numbersOf(from: Buffer, start: number, end: number): number[] {
  const numbers: number[] = []
  for (let at = start; at < end; at += FLOAT_BYTES) numbers.push(from.readDoubleBE(at))
  return numbers
}

function write(value: Value, to: ByteWriter): void {
  const { kind, numbers } = value as Figure
  if (kind === 'open path' || kind === 'closed path') to.uint8(kind === 'closed path' ? 1 : 0)
  for (const number of numbers) to.float64(number)
}

/** In binary a path and a polygon say how many points they have. */
function pointsOfMessage(name: 'path' | 'polygon', from: Buffer, start: number, end: number): number[] {
  if (end - start < 4) throw insufficientData()
  const count = from.readInt32BE(start)
  if (count <= 0 || count >= 2 ** 27) throw sqlError('22P03', `invalid number of points in external "${name}" value`)
  return exactly(2 * count, from, start + 4, end)
}
function exactly(count: number, from: Buffer, start: number, end: number): number[] {
  if (end - start < count * FLOAT_BYTES) throw insufficientData()
  if (end - start > count * FLOAT_BYTES) throw wrongBinaryLength()
  return numbersOf(from, start, end)
}

type Receive = (from: Buffer, start: number, end: number) => Figure
interface Form {
  readonly name: string
  readonly oid: number
  readonly input: (text: string) => Figure
  readonly receive: Receive
}
const ofNumbers =
  (kind: Figure['kind'], count: number): Receive =>
  (from, start, end) =>
    new Figure(kind, exactly(count, from, start, end))

const FORMS: readonly Form[] = [
  { name: 'point', oid: 600, input: parsePoint, receive: ofNumbers('point', 2) },
  { name: 'lseg', oid: 601, input: parseSegment, receive: ofNumbers('lseg', 4) },
  {
    name: 'path',
    oid: 602,
    input: parsePath,
    receive: (from, start, end) =>
      new Figure(from[start] === 0 ? 'open path' : 'closed path', pointsOfMessage('path', from, start + 1, end)),
  },
  {
    name: 'box',
    oid: 603,
    input: parseBox,
    receive: (...bytes) => box(boxOf(...segmentOf(ofNumbers('box', 4)(...bytes)))),
  },
  {
    name: 'polygon',
    oid: 604,
    input: parsePolygon,
    receive: (...bytes) => new Figure('polygon', pointsOfMessage('polygon', ...bytes)),
  },
  {
    name: 'line',
    oid: 628,
    input: parseLine,
    receive: (...bytes) => checkLine(ofNumbers('line', 3)(...bytes), '22P03'),
  },
  {
    name: 'circle',
    oid: 718,
    input: parseCircle,
    receive(...bytes) {
      const circle = ofNumbers('circle', 3)(...bytes)
      if (circle.numbers[2]! < 0) throw sqlError('22P03', 'invalid radius in external "circle" value')
      return circle
    },
  },
]

export const GEOMETRIC_TYPES: readonly Type[] = FORMS.map(({ name, oid: number, input, receive }) => ({
  oid: oid(number),
  name,
  elementOid: oid(0),
  delimiter: name === 'box' ? ';' : ',',
  input,
  output: (value, { settings }) => figureText(value as Figure, (n) => float8ToText(n, settings.extraFloatDigits)),
  receive,
  send(value, to) {
    const { kind, numbers } = value as Figure
    if (isPath(name)) to.uint8(kind === 'closed path' ? 1 : 0)
    if (isPath(name) || name === 'polygon') to.int32(numbers.length / 2)
    for (const number of numbers) to.float64(number)
  },
  storage: {
    kind: 'bytes',
    write,
    read(from, start, end) {
      if (!isPath(name)) return new Figure(name as Figure['kind'], numbersOf(from, start, end))
      return new Figure(from[start] === 0 ? 'open path' : 'closed path', numbersOf(from, start + 1, end))
    },
  },
}))
