/**
 * JSON that comes in, and how its values become parameters. A number keeps every digit that was written: one that JavaScript would
 * round travels as a string with a mark before it, which no client can know.
 */
import { randomBytes } from 'node:crypto'
import { sqlError } from '../../sql/types/error.ts'
import { OID } from '../../sql/types/oids.ts'
import type { Link, Parameter, TypeName } from '../doors/link.ts'
import { wellFormed } from '../doors/statements.ts'

const MARK = randomBytes(12).toString('base64url')
const MARKED = new RegExp(`"${MARK}([^"]*)"`, 'g')
/** Too many digits, an exponent that it has or would get, zeros at the end, which a numeric keeps, or the sign of a zero. */
const MAY_CHANGE = /\d{8}|\d[eE]|\.0{6}|\.\d{0,7}0(?!\d)|-0(?!\.)/
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?/y
/** What needs no closer look: short integers, and all that is no number, text or bracket. */
const PLAIN = /(?:[^-\d"[\]{}]|(?:0|-?[1-9]\d{0,14})(?![\d.eE])){1,4096}/y
const DEPTH_MAX = 1000

/** Throws 22P02, 54001. */
export function parseJson(text: string): unknown {
  const parse = (json: string): unknown => {
    try {
      return JSON.parse(json)
    } catch (error) {
      throw sqlError('22P02', `the body is not JSON: ${(error as Error).message}`)
    }
  }
  const value = parse(text)
  if (text.length < DEPTH_MAX && !MAY_CHANGE.test(text)) return value
  const marked = withMarks(text)
  return marked === text ? value : parse(marked)
}

/** `text` is JSON. */
function withMarks(text: string): string {
  let marked = ''
  let copied = 0
  for (let at = 0, depth = 0; at < text.length; at++) {
    const char = text[at]!
    if (char === '"') for (at++; text[at] !== '"';) at += text[at] === '\\' ? 2 : 1
    else if (char === ']' || char === '}') depth--
    else if (char === '[' || char === '{') {
      if (++depth > DEPTH_MAX) throw sqlError('54001', `JSON can be nested ${DEPTH_MAX} deep at most`)
    } else {
      PLAIN.lastIndex = NUMBER.lastIndex = at
      if (PLAIN.test(text)) {
        at = PLAIN.lastIndex - 1
        continue
      }
      const number = NUMBER.exec(text)![0]
      if (String(Number(number)) !== number) {
        marked += `${text.slice(copied, at)}"${MARK}${number}"`
        copied = at + number.length
      }
      at += number.length - 1
    }
  }
  return marked + text.slice(copied)
}

/** The same JSON Schema, in which a marked number does not pass for a string. */
export const withoutMarkedStrings = (schema: object): object =>
  JSON.parse(JSON.stringify(schema), (_, part: { readonly type?: unknown } | null) =>
    part?.type === 'string' ? { ...part, not: { type: 'string', pattern: `^${MARK}` } } : part,
  )

export const printJson = (value: unknown): string => JSON.stringify(value).replace(MARKED, '$1')

/**
 * An array is what its parameter's type wants: JSON, a vector, an array of SQL. A string for a json parameter is JSON's text, as
 * with a driver, unless `isTyped`: then it is a string of JSON.
 */
export async function parametersOf(
  link: Link,
  sql: string,
  values: readonly unknown[],
  isTyped = false,
): Promise<readonly Parameter[]> {
  const types = isTyped || values.some(Array.isArray) ? (await link.describe(sql)).parameters : []
  return values.map((value, i) => {
    if (value === null) return null
    const type = types[i]
    if (isTyped && isJson(type)) return printJson(value)
    return Array.isArray(value) && type?.element !== undefined ? arrayText(value, type.element) : scalarText(value)
  })
}

const isJson = (type: Pick<TypeName, 'oid'> | undefined): boolean => type?.oid === OID.json || type?.oid === OID.jsonb

const isVector = ({ oid }: Pick<TypeName, 'oid'>): boolean => oid === OID.vector || oid === OID.halfvec

function scalarText(value: unknown): string {
  if (typeof value !== 'string') return printJson(value)
  return value.startsWith(MARK) ? value.slice(MARK.length) : wellFormed(value)
}

function arrayText(values: readonly unknown[], element: NonNullable<TypeName['element']>): string {
  const items = values.map((value) => {
    if (value === null) return 'NULL'
    if (Array.isArray(value) && !isJson(element) && !isVector(element)) return arrayText(value, element)
    return `"${(isJson(element) ? printJson(value) : scalarText(value)).replace(/["\\]/g, '\\$&')}"`
  })
  return `{${items.join(element.delimiter)}}`
}
