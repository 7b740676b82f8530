/**
 * Requests, taken apart only as far as they are needed. Two bytes of protobuf can stand for an object, so statements and their
 * parameters are counted while they are bytes, and one statement is decoded at a time.
 */
import { isUtf8 } from 'node:buffer'
import { type SqlError, sqlError } from '../../sql/types/error.ts'
import { PARAMETERS_MAX, type Parameter } from '../doors/link.ts'
import { checkStatement } from '../doors/statements.ts'

const STATEMENTS_MAX = 10_000
/** Fields of alopex.proto. */
const [STATEMENTS, SQL, PARAMS, TEXT_VALUE] = [1, 1, 2, 5]
/** How a field is written. */
const [VARINT, FIXED_64, COUNTED, FIXED_32] = [0, 1, 2, 5]
const VARINT_BYTES_MAX = 10

export interface Value {
  readonly kind?: 'null_value' | 'bool_value' | 'int_value' | 'double_value' | 'text_value' | 'bytes_value'
  readonly [kind: string]: unknown
}

const malformed = (): SqlError => sqlError('08P01', 'the request is no message of alopex.proto')

/** Of an ExecuteRequest. */
export function statementsOf(request: Buffer): readonly Buffer[] {
  const statements: Buffer[] = []
  eachField(request, STATEMENTS, (start, end) => {
    if (statements.push(request.subarray(start, end)) > STATEMENTS_MAX)
      throw sqlError('54000', `a call can have ${STATEMENTS_MAX} statements at most`)
  })
  return statements
}

/** Of a Statement or a PrepareRequest; one that a door runs. */
export function sqlOf(statement: Buffer): string {
  let [from, to] = [0, 0]
  eachField(statement, SQL, (start, end) => {
    from = start
    to = end
  })
  if (!isUtf8(statement.subarray(from, to))) throw sqlError('22021', 'the statement is not UTF-8')
  const sql = statement.toString('utf8', from, to)
  checkStatement(sql)
  return sql
}

export function parametersOf(statement: Buffer, decode: (bytes: Buffer) => Value): readonly Parameter[] {
  const values: Buffer[] = []
  eachField(statement, PARAMS, (start, end) => {
    if (values.push(statement.subarray(start, end)) > PARAMETERS_MAX)
      throw sqlError('54023', `a statement can have at most ${PARAMETERS_MAX} parameters`)
  })
  // The decoder would put other characters in their place.
  for (const value of values)
    eachField(value, TEXT_VALUE, (start, end) => {
      if (!isUtf8(value.subarray(start, end))) throw sqlError('22021', 'a parameter is not UTF-8')
    })
  try {
    return values.map((bytes) => parameterOf(decode(bytes)))
  } catch {
    throw malformed()
  }
}

function parameterOf(value: Value): Parameter {
  if (value.kind === undefined || value.kind === 'null_value') return null
  const given = value[value.kind]
  if (value.kind === 'bytes_value') return `\\x${(given as Buffer).toString('hex')}`
  if (Object.is(given, -0)) return '-0'
  // The shortest digits of a large whole double end in zeros, and would be another bigint.
  return String(Number.isInteger(given) && Math.abs(given as number) <= 2 ** 63 ? BigInt(given as number) : given)
}

/** Tells where each text or message of this field lies. */
function eachField(bytes: Buffer, field: number, take: (start: number, end: number) => void): void {
  let at = 0
  const varint = (): number => {
    for (let i = 0, value = 0; i < VARINT_BYTES_MAX && at < bytes.length; i++) {
      const byte = bytes[at++]!
      value += (byte & 0x7f) * 0x80 ** i
      if (byte < 0x80) return value
    }
    throw malformed()
  }
  while (at < bytes.length) {
    const tag = varint()
    const form = tag % 8
    let length = 0
    if (form === COUNTED) length = varint()
    else if (form === VARINT) varint()
    else if (form === FIXED_64 || form === FIXED_32) length = form === FIXED_64 ? 8 : 4
    else throw malformed()
    if (at + length > bytes.length) throw malformed()
    if (tag === field * 8 + COUNTED) take(at, at + length)
    at += length
  }
}
