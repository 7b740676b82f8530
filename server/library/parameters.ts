/**
 * Lists of numbers among a statement's values: `{1,2}` for an array, `[1,2]` for a vector. Only the statement knows, so it is
 * asked, once for each text.
 */
import type pg from 'pg'
import utilities from 'pg/lib/utils.js'
import { OID } from '../../sql/types/oids.ts'
import { halfvecType } from '../../sql/types/vector/halfvec-type.ts'
import { vectorType } from '../../sql/types/vector/vector-type.ts'

type Queryable = Pick<pg.ClientBase, 'query'>
export type Numbers = readonly number[] | Float32Array
/** A list of numbers waits until its parameter's type is known. */
export type Taken = Buffer | string | null | Numbers

const DENSE: readonly number[] = [vectorType.oid, halfvecType.oid]
const KEPT_MAX = 1000
const known = new WeakMap<Queryable, Map<string, readonly number[]>>()

const isNumbers = (value: unknown): value is Numbers =>
  value instanceof Float32Array ||
  (Array.isArray(value) && value.length > 0 && value.every((each) => typeof each === 'number'))

/** Copies, since the program may change its values before the statement runs. */
export function take(value: unknown): Taken {
  if (isNumbers(value)) return value.slice()
  const prepared = utilities.prepareValue(value)
  return Buffer.isBuffer(prepared) ? Buffer.from(prepared) : prepared
}

/** The values as node-postgres takes them. */
export async function withVectors(on: Queryable, text: string, values: readonly unknown[]): Promise<unknown[]> {
  if (!values.some(isNumbers)) return [...values]
  const types = await typesOf(on, text)
  return values.map((value, i) => (isNumbers(value) ? forType(value, types[i]) : value))
}

export function forType(numbers: Numbers, type = 0): unknown {
  if (DENSE.includes(type)) return `[${numbers.join(',')}]`
  // node-postgres sends a typed array's bytes.
  return type === OID.bytea ? numbers : Array.from(numbers)
}

export const forgetTypes = (on: Queryable): void => void known.delete(on)

async function typesOf(on: Queryable, text: string): Promise<readonly number[]> {
  let types = known.get(on)
  if (types === undefined || types.size >= KEPT_MAX) known.set(on, (types = new Map()))
  const found = types.get(text)
  if (found !== undefined) return found
  const asked = await Question.ask(on, text)
  types.set(text, asked)
  return asked
}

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
