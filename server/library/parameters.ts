/**
 * Lists of numbers among a statement's values: `{1,2}` for an array, `[1,2]` for a vector. Only the statement knows, so it is
 * asked each time: its tables may have been altered since the last.
 */
import { isFloat16Array, isFloat32Array, isFloat64Array } from 'node:util/types'
import type pg from 'pg'
import utilities from 'pg/lib/utils.js'
import { FIRST_USER_OID } from '../../sql/catalog/builtin/bootstrap.ts'
import { OID } from '../../sql/types/oids.ts'
import { halfvecType } from '../../sql/types/vector/halfvec-type.ts'
import { vectorType } from '../../sql/types/vector/vector-type.ts'

type Queryable = Pick<pg.ClientBase, 'query'>
type Floats = Float16Array | Float32Array | Float64Array
type Numbers = readonly number[] | Floats
/** It may be meant as a vector, or as an array of vectors. */
export type List = Numbers | readonly (Numbers | null | undefined)[]
/** A list waits until its parameter's type is known. */
export type Taken = Buffer | string | null | List

const DENSE: readonly number[] = [vectorType.oid, halfvecType.oid]
const DENSE_ARRAYS: readonly number[] = [OID.vectorArray, OID.halfvecArray]
const FLOAT_ARRAYS: readonly number[] = [OID.float4Array, OID.float8Array]

/** Also those of another world, as jest has two. */
export const isFloats = (value: unknown): value is Floats =>
  isFloat32Array(value) || isFloat64Array(value) || isFloat16Array(value)
export const isNumbers = (value: unknown): value is Numbers =>
  isFloats(value) || (Array.isArray(value) && value.length > 0 && value.every((each) => typeof each === 'number'))
const isList = (value: unknown): value is List =>
  isNumbers(value) ||
  (Array.isArray(value) &&
    value.every((each) => each === null || each === undefined || isNumbers(each)) &&
    value.some(isNumbers))

/** Copies, since the program may change its values before the statement runs. */
export function take(value: unknown): Taken {
  if (isList(value)) return isNumbers(value) ? value.slice() : value.map((each) => each?.slice())
  const prepared = utilities.prepareValue(value)
  return Buffer.isBuffer(prepared) ? Buffer.from(prepared) : prepared
}

/** The values as node-postgres takes them. */
export async function withVectors(on: Queryable, text: string, values: readonly unknown[]): Promise<unknown[]> {
  if (!values.some(isList)) return [...values]
  const types = await Question.ask(on, text)
  const given: unknown[] = []
  for (const [i, value] of values.entries())
    given.push(isList(value) ? forType(value, await baseOf(on, types[i])) : value)
  return given
}

/** Of a domain; any other type is its own. */
async function baseOf(on: Queryable, type = 0): Promise<number> {
  if (type < FIRST_USER_OID) return type
  const { rows } = await on.query("SELECT typbasetype FROM pg_catalog.pg_type WHERE oid = $1 AND typtype = 'd'", [type])
  return rows.length === 0 ? type : await baseOf(on, Number(rows[0].typbasetype))
}

/** Of a typed array that is left as it is, node-postgres sends the bytes. */
export function forType(list: List, type = 0): unknown {
  if (!isNumbers(list)) return DENSE_ARRAYS.includes(type) ? list.map((each) => each && vectorText(each)) : list
  if (DENSE.includes(type)) return vectorText(list)
  const isBytes = isFloat64Array(list) ? !FLOAT_ARRAYS.includes(type) : type === OID.bytea
  return isBytes ? list : Array.from(list)
}

const vectorText = (numbers: Numbers): string =>
  `[${Array.from(numbers, (each) => (Object.is(each, -0) ? '-0' : each)).join(',')}]`

interface Wire {
  readonly parsedStatements: Record<string, string>
  parse(statement: object): void
  describe(what: object): void
  sync(): void
  once(event: string, listener: (message: { readonly dataTypeIDs: readonly number[] }) => void): void
}

/** What node-postgres' client runs like a query: prepares a statement and gives its parameters' types. */
export class Question {
  static ask(client: Queryable, text: string, name = ''): Promise<readonly number[]> {
    return new Promise((resolve, reject) => {
      client.query(new Question(text, name, resolve, reject) as never)
    })
  }

  readonly #text: string
  readonly #name: string
  readonly #resolve: (types: readonly number[]) => void
  readonly #reject: (error: Error) => void
  #types: readonly number[] | undefined

  constructor(text: string, name: string, resolve: (types: readonly number[]) => void, reject: (error: Error) => void) {
    this.#text = text
    this.#name = name
    this.#resolve = resolve
    this.#reject = reject
  }
  submit(connection: Wire): void {
    connection.once('parameterDescription', ({ dataTypeIDs }) => {
      this.#types = dataTypeIDs
    })
    const name = this.#name
    connection.parse({ text: this.#text, name })
    if (name !== '') connection.parsedStatements[name] = this.#text
    connection.describe({ type: 'S', name })
    connection.sync()
  }
  handleRowDescription(): void {}
  handleError(error: Error): void {
    this.#reject(error)
  }
  handleReadyForQuery(): void {
    this.#resolve(this.#types ?? [])
  }
}
