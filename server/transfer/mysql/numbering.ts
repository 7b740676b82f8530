/**
 * Follows a dump's counters. A row that comes without a number gets the one after the highest so far, or the table's option
 * `AUTO_INCREMENT=50` if that is higher: the numbers of rows that were deleted are not given out again.
 */
import type pg from 'pg'
import { literal, quoted } from '../formats.ts'
import { IN_QUOTES, unquoted, utf8 } from './statements.ts'
import type { MysqlColumn, MysqlTable } from './tables.ts'

const OF_TABLE = /^(?:CREATE|ALTER) TABLE\s+(?:IF NOT EXISTS\s+)?(`[^`]+`|\w+)/i

export class Numbering {
  readonly #client: pg.ClientBase
  readonly #counters: ReadonlySet<string>
  readonly #options = new Map<string, bigint>()
  /** Tables whose sequences give the right number next. Setting one reads the whole table. */
  readonly #advanced = new Set<string>()

  /** `counters`: as `table.column`. */
  constructor(client: pg.ClientBase, counters: ReadonlySet<string>) {
    this.#client = client
    this.#counters = counters
  }

  follow(statement: string): void {
    const written = OF_TABLE.exec(statement)?.[1]
    if (written === undefined) return
    const digits = /\bAUTO_INCREMENT\b\s*=?\s*(\d+)/i.exec(statement.replaceAll(IN_QUOTES, "''"))?.[1]
    if (digits === undefined) return
    const name = utf8(unquoted(written))
    this.#options.set(name, BigInt(digits))
    this.#advanced.delete(name)
  }

  /** Whether rows that have only these columns get their numbers here. */
  numbers(table: MysqlTable, columns: readonly MysqlColumn[]): boolean {
    const counter = this.#counterOf(table)
    return counter !== undefined && !columns.includes(counter)
  }

  /** `columns`: those that the rows have. */
  async beforeRows(table: MysqlTable, columns: readonly MysqlColumn[]): Promise<void> {
    if (!this.numbers(table, columns)) this.#advanced.delete(table.name)
    else if (!this.#advanced.has(table.name)) {
      await this.#client.query(this.advancing(table)!)
      this.#advanced.add(table.name)
    }
  }

  /** The statement that sets its sequence; undefined: it has none. */
  advancing(table: MysqlTable): string | undefined {
    const counter = this.#counterOf(table)
    if (counter === undefined) return undefined
    const own = quoted(table.name)
    const last = `greatest(max(${quoted(counter.name)}), ${(this.#options.get(table.name) ?? 1n) - 1n})::bigint`
    return `SELECT setval(pg_get_serial_sequence(${literal(own)}, ${literal(counter.name)}), ${last}) FROM ${own} HAVING ${last} > 0`
  }

  #counterOf({ name, columns }: MysqlTable): MysqlColumn | undefined {
    return columns.find((column) => this.#counters.has(`${name}.${column.name}`))
  }
}
