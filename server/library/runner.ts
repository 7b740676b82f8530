/** What a database and a transaction have in common: SQL in, rows or a count out. */
import { take } from './parameters.ts'

export type Row = Record<string, unknown>
export type Values = readonly unknown[]

export interface Outcome {
  readonly rows: Row[]
  readonly rowCount: number | null
  /** The first word of its tag. Always there for an unnamed statement without values. */
  readonly command?: string
}

/** The pool, or one of its sessions. The values have been through `take`. */
export interface Target {
  /** `isSingle`: the text is one statement, even if it has no values. */
  run(text: string, values: Values, isSingle?: boolean): Promise<Outcome>
}

export class Runner {
  protected readonly on: Target
  constructor(on: Target) {
    this.on = on
  }
  /** The rows of the last statement. */
  async query<R = Row>(text: string, values: Values = []): Promise<R[]> {
    return (await this.on.run(text, values.map(take))).rows as R[]
  }
  /** How many rows the last statement has changed. */
  async execute(text: string, values: Values = []): Promise<number> {
    return (await this.on.run(text, values.map(take))).rowCount ?? 0
  }
  /** To be run many times: it is planned once, and again when its tables are altered. */
  prepare<R = Row>(text: string): Statement<R> {
    return new Statement<R>(this.on, text)
  }
}

/**
 * The engine keeps plans by their text, so this needs no name in any session. A named statement would keep its columns and its
 * parameters' types after ALTER TABLE, and be lost to DISCARD ALL.
 */
export class Statement<R = Row> {
  readonly text: string
  readonly #on: Target
  constructor(on: Target, text: string) {
    this.#on = on
    this.text = text
  }
  async query(values: Values = []): Promise<R[]> {
    return (await this.#on.run(this.text, values.map(take), true)).rows as R[]
  }
  /** The first row, or undefined. */
  async first(values: Values = []): Promise<R | undefined> {
    return (await this.#on.run(this.text, values.map(take), true)).rows[0] as R | undefined
  }
  async execute(values: Values = []): Promise<number> {
    return (await this.#on.run(this.text, values.map(take), true)).rowCount ?? 0
  }
}
