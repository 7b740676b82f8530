/**
 * Geometric values as text. Points may stand bare or in parentheses, all of them once more in parentheses, and those of open paths
 * and segments in brackets: '1,2,3,4', '(1,2),(3,4)', '((1,2),(3,4))', '[(1,2),(3,4)]'.
 * Source: PostgreSQL manual, "Geometric Types".
 */
import { sqlError } from '../error.ts'
import { parseFloat8 } from '../number/float-text.ts'
import { Figure } from '../value.ts'
import { boxOf, type Points } from './areas.ts'
import { box, figureOf, line } from './figures.ts'
import { lineThrough, type Point, samePoint, slope } from './lines.ts'
import { isZero } from './measure.ts'

const NUMBER =
  /[+-]?(?:0[xX][0-9a-fA-F]*(?:\.[0-9a-fA-F]*)?(?:[pP][+-]?[0-9]+)?|(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?|nan|infinity|inf)/iy
const SPACE = /[ \t\n\v\f\r]*/y

/** Reads from left to right; whatever does not fit is an error of the whole text. */
class Reader {
  readonly #text: string
  readonly #type: string
  at = 0
  constructor(text: string, type: string) {
    this.#text = text
    this.#type = type
    this.space()
  }
  wrong(): Error {
    return sqlError('22P02', `invalid input syntax for type ${this.#type}: "${this.#text}"`)
  }
  space(): void {
    SPACE.lastIndex = this.at
    this.at += SPACE.exec(this.#text)![0].length
  }
  /** With the space behind it. */
  skip(character: string): boolean {
    if (this.#text[this.at] !== character) return false
    this.at++
    this.space()
    return true
  }
  expect(characters: string): void {
    if (![...characters].some((character) => this.skip(character))) throw this.wrong()
  }
  number(): number {
    this.space()
    NUMBER.lastIndex = this.at
    const found = NUMBER.exec(this.#text)
    if (found === null) throw this.wrong()
    this.at += found[0].length
    this.space()
    return parseFloat8(found[0])
  }
  point(): Point {
    this.space()
    const isEnclosed = this.skip('(')
    const x = this.number()
    this.expect(',')
    const y = this.number()
    if (isEnclosed) this.expect(')')
    return { x, y }
  }
  /** An opening parenthesis that is followed by another, or is the only one of several points, encloses everything. */
  skipOuter(ofOne: boolean): boolean {
    if (this.#text[this.at] !== '(') return false
    const before = this.at
    this.skip('(')
    if (this.#text[this.at] === '(' || (!ofOne && this.#text.lastIndexOf('(') === before)) return true
    this.at = before
    return false
  }
  points(count: number, mayBeOpen: boolean): { readonly points: Points; readonly isOpen: boolean } {
    if (this.#text[this.at] === '[' && !mayBeOpen) throw this.wrong()
    const isOpen = this.skip('[')
    const isEnclosed = !isOpen && this.skipOuter(false)
    const points: Point[] = []
    for (let i = 0; i < count; i++) {
      points.push(this.point())
      if (this.#text[this.at] === ',') this.at++
    }
    if (isOpen) this.expect('])')
    else if (isEnclosed) this.expect(')')
    return { points, isOpen }
  }
  end(): void {
    if (this.at < this.#text.length) throw this.wrong()
  }
  /** Half of the numbers between commas; an odd one out is an error. */
  countPoints(): number {
    const commas = this.#text.split(',').length - 1
    if (commas % 2 === 0) throw this.wrong()
    return (commas + 1) / 2
  }
}

export function parsePoint(text: string): Figure {
  const reader = new Reader(text, 'point')
  const { x, y } = reader.point()
  reader.end()
  return new Figure('point', [x, y])
}

function parsePair(text: string, type: string, mayBeOpen: boolean): readonly [Point, Point] {
  const reader = new Reader(text, type)
  const { points } = reader.points(2, mayBeOpen)
  reader.end()
  return points as unknown as readonly [Point, Point]
}
export const parseSegment = (text: string): Figure => figureOf('lseg', parsePair(text, 'lseg', true))
export const parseBox = (text: string): Figure => box(boxOf(...parsePair(text, 'box', false)))

export const checkLine = (figure: Figure, state: string): Figure => {
  if (isZero(figure.numbers[0]!) && isZero(figure.numbers[1]!))
    throw sqlError(state, 'invalid line specification: A and B cannot both be zero')
  return figure
}
/** '{A,B,C}', or two points. */
export function parseLine(text: string): Figure {
  const reader = new Reader(text, 'line')
  if (!reader.skip('{')) return line(lineBetween(parsePair(text, 'line', true), '22P02'))
  const a = reader.number()
  reader.expect(',')
  const b = reader.number()
  reader.expect(',')
  const c = reader.number()
  reader.expect('}')
  reader.end()
  return checkLine(new Figure('line', [a, b, c]), '22P02')
}
export function lineBetween(points: readonly [Point, Point], state: string) {
  if (samePoint(...points)) throw sqlError(state, 'invalid line specification: must be two distinct points')
  return lineThrough(points[0], slope(points))
}

export function parsePath(text: string): Figure {
  const reader = new Reader(text, 'path')
  const count = reader.countPoints()
  const isEnclosed = text.split('(').length === 2 && reader.skip('(')
  const { points, isOpen } = reader.points(count, true)
  if (isEnclosed) reader.expect(')')
  reader.end()
  return figureOf(isOpen ? 'open path' : 'closed path', points)
}

export function parsePolygon(text: string): Figure {
  const reader = new Reader(text, 'polygon')
  const { points } = reader.points(reader.countPoints(), false)
  reader.end()
  return figureOf('polygon', points)
}

/** '<(x,y),r>', '((x,y),r)', '(x,y),r' or 'x,y,r'. */
export function parseCircle(text: string): Figure {
  const reader = new Reader(text, 'circle')
  const isAngled = reader.skip('<')
  const isEnclosed = !isAngled && reader.skipOuter(true)
  const { x, y } = reader.point()
  reader.skip(',')
  const radius = reader.number()
  if (radius < 0) throw reader.wrong()
  if (isAngled) reader.expect('>)')
  else if (isEnclosed) reader.expect(')')
  reader.end()
  return new Figure('circle', [x, y, radius])
}

/** `print` gives a number's text. */
export function figureText({ kind, numbers }: Figure, print: (n: number) => string): string {
  const texts = numbers.map(print)
  if (kind === 'line') return `{${texts.join(',')}}`
  const points: string[] = []
  for (let i = 0; i + 1 < texts.length; i += 2) points.push(`(${texts[i]},${texts[i + 1]})`)
  switch (kind) {
    case 'cube':
      throw new Error('a cube is printed by its own type')
    case 'point':
    case 'box':
      return points.join(',')
    case 'lseg':
    case 'open path':
      return `[${points.join(',')}]`
    case 'closed path':
    case 'polygon':
      return `(${points.join(',')})`
    case 'circle':
      return `<${points[0]},${texts[2]}>`
  }
}
