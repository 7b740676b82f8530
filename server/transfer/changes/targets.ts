/**
 * A subscription's tables as they are here. They may be altered or replaced between two of its transactions, and a statement made for
 * the old definition would find no row, which is no error. So each transaction locks a table and reads it anew before it looks for a row.
 */
import type pg from 'pg'
import { nameOf, quoted } from '../formats.ts'
import type { KeyColumn, Keys } from './keys.ts'
import type { Relation } from './pgoutput.ts'
import type { Table } from './tables.ts'

export interface TargetColumn {
  readonly name: string
  readonly type: string
  /** An identity GENERATED ALWAYS. */
  readonly isFixed: boolean
  /** Equal values may be written differently, as 1.5 and 1.50. */
  readonly hasSpellings: boolean
}

export interface Target {
  /** With the publisher's columns alone. */
  readonly table: Table
  /** Also those that the publisher lacks; not the generated ones. */
  readonly columns: readonly TargetColumn[]
  readonly key: readonly KeyColumn[]
  readonly isPartitioned: boolean
}

const KIND = 'SELECT relkind::text AS kind FROM pg_class WHERE oid = to_regclass($1)'
const COLUMNS = `SELECT attname::text AS name, format_type(atttypid, atttypmod) AS type, attidentity = 'a' AS "isFixed",
    (SELECT ARRAY[oid, typbasetype, typelem] && '{numeric,interval,jsonb}'::regtype[]::oid[] FROM pg_type WHERE oid = atttypid) AS "hasSpellings"
  FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum`
const KEEPS_FROM_TRUNCATE = `SELECT FROM pg_constraint WHERE CASE WHEN contype = 'f' THEN confrelid WHEN condeferrable THEN conrelid END
  IN (SELECT $1::regclass::oid UNION SELECT relid::oid FROM pg_partition_tree($1::regclass)) LIMIT 1`

/** Of one transaction. */
export class Targets {
  readonly #here: pg.ClientBase
  readonly #keys: Keys
  readonly #known = new Map<Table, Target>()

  constructor(here: pg.ClientBase, keys: Keys) {
    this.#here = here
    this.#keys = keys
  }

  async of(table: Table): Promise<Target> {
    if (!this.#known.has(table)) this.#known.set(table, await this.#read(table))
    return this.#known.get(table)!
  }

  async #read(there: Table): Promise<Target> {
    const name = nameOf(there)
    await this.#here.query(`LOCK ONLY ${name} IN ROW EXCLUSIVE MODE`)
    const kind = (await this.#here.query<{ kind: string }>(KIND, [name])).rows[0]?.kind
    const columns = (await this.#here.query<TargetColumn>(COLUMNS, [name])).rows
    const table = fitted(there, {
      ...there,
      columns: columns.map((column) => column.name),
      types: columns.map((column) => column.type),
    })
    // Under REPLICA IDENTITY FULL the publisher names no key. As in PostgreSQL, the key here then finds the row, whatever else it holds.
    const key = await this.#keys.columnsOf(
      table.key.length > 0 ? table : { ...table, key: await this.#keys.own(table) },
    )
    return { table, columns, key, isPartitioned: kind === 'p' }
  }
}

/** Not while its checks may wait, nor without the tables that refer to it. */
export async function mayTruncate(here: pg.ClientBase, table: Table): Promise<boolean> {
  return (await here.query(KEEPS_FROM_TRUNCATE, [nameOf(table)])).rowCount === 0
}

/** The publisher's columns, with the types that they have here. */
export function fitted(there: Relation, own: Table | undefined): Table {
  if (own === undefined) throw new Error(`there is no table ${nameOf(there)} here`)
  const lacking = there.columns.find((column) => !own.columns.includes(column))
  if (lacking !== undefined) throw new Error(`${nameOf(own)} lacks the publisher's column ${quoted(lacking)}`)
  const types = there.columns.map((column) => own.types[own.columns.indexOf(column)]!)
  return { ...own, columns: there.columns, key: there.key, types }
}
