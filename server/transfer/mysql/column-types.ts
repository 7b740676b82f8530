/** The types that take more than a column's definition to choose: of enums, of columns in foreign keys, and booleans. */
import type pg from 'pg'
import { freeName } from '../../../sql/transfer/column-names.ts'
import { ConfigError } from '../../config/config.ts'
import { literal, quoted } from '../formats.ts'
import type { Origin } from './links.ts'
import { utf8 } from './statements.ts'
import type { MysqlColumn, MysqlTable } from './tables.ts'
import { rowsOf } from './values.ts'

export interface Known {
  readonly table: MysqlTable
  readonly line: number
}

/** Runs a statement, and lists it as left out if it fails. */
export type Attempt = (line: number, what: string, text: string) => Promise<boolean>

const WIDE_CHARACTER = /[\xf0-\xf4][\x80-\xbf]{3}/g

export class ColumnTypes {
  readonly #originOf: (table: string, column: MysqlColumn) => Origin
  readonly #taken: Set<string>
  readonly #attempt: Attempt
  /** By origin and labels. */
  readonly #enums = new Map<string, string>()

  /** `taken`: tables have types too, so `order.status` needs another name beside a table `order_status`. */
  constructor(originOf: (table: string, column: MysqlColumn) => Origin, taken: Iterable<string>, attempt: Attempt) {
    this.#originOf = originOf
    this.#taken = new Set(taken)
    this.#attempt = attempt
  }

  /** Before the table is made. `misspelled`: enums whose rows have labels that the definition lacks. */
  async chosen({ table, line }: Known, misspelled: ReadonlySet<MysqlColumn>): Promise<Known> {
    const columns: MysqlColumn[] = []
    const left = [...table.left]
    for (const column of table.columns) {
      const origin = this.#originOf(table.name, column)
      let { type } = column
      if (misspelled.has(column)) {
        left.push(`the enum ${column.name} is text: its definition has ? for characters that its rows have`)
        type = 'text'
      } else if (column.kind === 'enum') type = await this.#enum({ table: table.name, column }, origin, line)
      columns.push({ ...column, type })
    }
    return { table: { ...table, columns, left }, line }
  }

  async #enum(own: Origin, origin: Origin, line: number): Promise<string> {
    const labels = own.column.labels!.map((label) => literal(utf8(label))).join(', ')
    const { table, column } = `${origin.column.labels}` === `${own.column.labels}` ? origin : own
    const key = `${table}\0${column.name}`
    if (!this.#enums.has(key)) {
      const name = freeName(`${table}_${column.name}`, this.#taken)
      this.#taken.add(name)
      const creating = `CREATE TYPE ${quoted(name)} AS ENUM (${labels})`
      const isMade = await this.#attempt(line, `${table}: the enum ${column.name} is text`, creating)
      this.#enums.set(key, isMade ? quoted(name) : 'text')
    }
    return this.#enums.get(key)!
  }

  /** After the rows, some of which may not fit: a `bigint unsigned` that refers to a bigint. */
  async narrowReferences(tables: readonly Known[]): Promise<void> {
    for (const { table, line } of tables)
      for (const column of table.columns)
        if (column.type === 'numeric(20)' && this.#originOf(table.name, column).column.type === 'bigint')
          await this.#attempt(
            line,
            `${table.name}: ${column.name} stays numeric`,
            `ALTER TABLE ${quoted(table.name)} ALTER ${quoted(column.name)} TYPE bigint`,
          )
  }

  /** After the rows: numbers that only say yes and no become boolean. `counters`: as `table.column`. */
  async makeBooleans(client: pg.ClientBase, tables: readonly Known[], counters: ReadonlySet<string>): Promise<void> {
    const candidates: { table: string; column: MysqlColumn; line: number; origin: MysqlColumn }[] = []
    const withNumbers = new Set<MysqlColumn>()
    for (const { table, line } of tables)
      for (const column of table.columns) {
        const origin = this.#originOf(table.name, column).column
        if (!counters.has(`${table.name}.${column.name}`) && (await onlySaysYesAndNo(client, table.name, column)))
          candidates.push({ table: table.name, column, line, origin })
        else withNumbers.add(origin)
      }
    for (const { table, column, line, origin } of candidates) {
      if (withNumbers.has(origin)) continue
      const name = quoted(column.name)
      const standard = column.default === undefined ? '' : `, ALTER ${name} SET DEFAULT ${column.default === '1'}`
      await this.#attempt(
        line,
        `${table}: ${column.name} stays smallint`,
        `ALTER TABLE ${quoted(table)} ALTER ${name} DROP DEFAULT, ALTER ${name} TYPE boolean USING ${name} <> 0${standard}`,
      )
    }
  }
}

async function onlySaysYesAndNo(client: pg.ClientBase, table: string, column: MysqlColumn): Promise<boolean> {
  if (column.kind !== 'boolean' || column.isLeftOut === true) return false
  if (!/^[01]$/.test(column.default ?? column.computedDefault ?? '0')) return false
  const { rows } = await client.query(
    `SELECT 1 FROM ${quoted(table)} WHERE ${quoted(column.name)} NOT IN (0, 1) LIMIT 1`,
  )
  return rows.length === 0
}

/**
 * MySQL writes a definition with ? for each character of four bytes, such as an emoji, and the rows with the character.
 * `values`: of an INSERT; `listed` gives its columns.
 */
export function misspelledEnums(table: MysqlTable, values: string, listed: () => MysqlColumn[]): Set<MysqlColumn> {
  const found = new Set<MysqlColumn>()
  const isDoubtful = ({ kind, labels }: MysqlColumn) => kind === 'enum' && labels!.some((label) => label.includes('?'))
  if (!table.columns.some(isDoubtful) || values.search(WIDE_CHARACTER) < 0) return found
  try {
    const columns = listed()
    for (const row of rowsOf(values, 0, columns, () => {}))
      for (const [i, value] of row.slice(0, -1).split('\t').entries()) {
        const { kind, labels = [] } = columns[i]!
        if (kind === 'enum' && !labels.includes(value) && labels.includes(value.replaceAll(WIDE_CHARACTER, '?')))
          found.add(columns[i]!)
      }
  } catch (error) {
    // An INSERT that cannot be read is listed when its rows are loaded.
    if (!(error instanceof ConfigError || error instanceof SyntaxError)) throw error
  }
  return found
}
