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

/** The pool, or one of its sessions. A statement with a name is planned once. The values have been through `take`. */
export interface Target {
  run(name: string, text: string, values: Values): Promise<Outcome>
}

export class Runner {
  protected readonly on: Target
  constructor(on: Target) {
    this.on = on
  }
  /** The rows of the last statement. */
  async query<R = Row>(text: string, values: Values = []): Promise<R[]> {
    return (await this.on.run('', text, values.map(take))).rows as R[]
  }
  /** How many rows the last statement has changed. */
  async execute(text: string, values: Values = []): Promise<number> {
    return (await this.on.run('', text, values.map(take))).rowCount ?? 0
  }
  /** To be run many times: it is planned once. */
  prepare<R = Row>(text: string): Statement<R> {
    return new Statement<R>(this.on, text)
  }
}

let statements = 0

export class Statement<R = Row> {
  readonly text: string
  readonly #on: Target
  readonly #name = `statement_${++statements}`
  constructor(on: Target, text: string) {
    this.#on = on
    this.text = text
  }
  async query(values: Values = []): Promise<R[]> {
    return (await this.#on.run(this.#name, this.text, values.map(take))).rows as R[]
  }
  /** The first row, or undefined. */
  async first(values: Values = []): Promise<R | undefined> {
    return (await this.#on.run(this.#name, this.text, values.map(take))).rows[0] as R | undefined
  }
  async execute(values: Values = []): Promise<number> {
    return (await this.#on.run(this.#name, this.text, values.map(take))).rowCount ?? 0
  }
}
