/**
 * Finds a row by the texts of its key. `id = '7'` does for most types, but not for all:
 *
 *     ltree, citext              their "=" need not be on the search path
 *     composites, regclass       "=" would read the text as another type
 *     timestamp(3), numeric(9,2) the value was rounded when it was stored
 *     varchar(4)                 blanks beyond its length were cut when it was stored
 *     a domain over an enum      has no "="
 */
import type pg from 'pg'
import { literal, nameOf, quoted } from '../formats.ts'
import type { Table } from './tables.ts'

export interface KeyColumn {
  readonly name: string
  /** Beneath its domains. With its length or precision only where storing a value may have changed it. */
  readonly type: string
  readonly isEnumDomain: boolean
  /** "=" would read a bare text as a record, or an oid. */
  readonly isMisread: boolean
  /** Of its "=", where that is an extension's. */
  readonly schema: string | null
}

const KEY_HERE = `SELECT attname::text AS name FROM pg_index, generate_series(0, indnkeyatts - 1) place, pg_attribute
  WHERE indrelid = $1::regclass AND attrelid = $1::regclass AND attnum = indkey[place] AND indimmediate
    AND CASE (SELECT relreplident FROM pg_class WHERE oid = $1::regclass) WHEN 'i' THEN indisreplident ELSE indisprimary END`
const COLUMNS = `SELECT attname::text AS name, atttypid AS oid, atttypmod AS typmod FROM pg_attribute
  WHERE attrelid = $1::regclass AND attname::text = ANY ($2::text[])`
const TYPE = `WITH RECURSIVE bases (base, typmod) AS (SELECT $1::oid, $2::int UNION ALL
    SELECT typbasetype, typtypmod FROM bases JOIN pg_type ON oid = base AND typtype = 'd')
  SELECT CASE WHEN typmod >= 0 AND EXISTS (SELECT FROM pg_type item WHERE base IN (item.oid, item.typarray)
        AND (item.typcategory IN ('N', 'D', 'T') OR item.oid = 'pg_catalog.varchar'::regtype)) THEN format_type(base, typmod)
      ELSE format('%s.%I', typnamespace::regnamespace, typname) END AS type,
    typtype = 'e' AND base <> $1::oid AS "isEnumDomain", typtype = 'c' OR (typtype = 'b' AND typname ~ '^reg') AS "isMisread",
    (SELECT min(opcnamespace::regnamespace::text) FROM pg_opclass
      WHERE opcintype = base AND opcdefault AND typnamespace <> 'pg_catalog'::regnamespace) AS schema
  FROM bases JOIN pg_type ON oid = base AND typtype <> 'd'`

/** Asks the server whose rows are to be found. */
export class Keys {
  readonly #client: pg.ClientBase
  /** By oid and typmod. */
  readonly #types = new Map<string, Omit<KeyColumn, 'name'>>()

  constructor(client: pg.ClientBase) {
    this.#client = client
  }

  /** The key that a table has here, if the source sends all of it. */
  async own(table: Table): Promise<readonly string[]> {
    const { rows } = await this.#client.query<{ name: string }>(KEY_HERE, [nameOf(table)])
    const key = rows.map(({ name }) => name)
    return key.every((name) => table.columns.includes(name)) ? key : []
  }

  /** With the types that they have now. */
  async columnsOf(table: Table): Promise<readonly KeyColumn[]> {
    if (table.key.length === 0) return []
    const values = [nameOf(table), table.key]
    const { rows } = await this.#client.query<{ name: string; oid: number; typmod: number }>(COLUMNS, values)
    if (rows.length < new Set(table.key).size) throw new Error(`${nameOf(table)} lacks a column of the source's key`)
    const columns: KeyColumn[] = []
    for (const { name, oid, typmod } of rows) {
      const id = `${oid} ${typmod}`
      if (!this.#types.has(id))
        this.#types.set(id, (await this.#client.query<Omit<KeyColumn, 'name'>>(TYPE, [oid, typmod])).rows[0]!)
      columns.push({ name, ...this.#types.get(id)! })
    }
    return columns
  }
}

/** A condition that the column's index serves. Texts stay bare where they can: statements with some casts do not share their plans. */
export function isAmong(key: KeyColumn, cells: readonly (string | null)[]): string {
  const { name, type, isEnumDomain, isMisread, schema } = key
  const column = isEnumDomain ? `${quoted(name)}::${type}` : quoted(name)
  const equals = schema === null ? '=' : `OPERATOR(${schema}.=)`
  const written = (cell: string): string =>
    type.startsWith('character varying(')
      ? cutToLength(type, cell)
      : literal(cell) + (isMisread || mayRound(type, cell) ? `::${type}` : '')
  const values = cells.map((cell) => (cell === null ? 'NULL' : written(cell))).join(', ')
  if (cells.length === 1) return `${column} ${equals} ${values}`
  return schema === null ? `${column} IN (${values})` : `${column} ${equals} ANY (ARRAY[${values}]::${type}[])`
}

/** NULL if more than blanks would go: a cast cuts any text, and so may make another row's key of it. */
function cutToLength(type: string, cell: string): string {
  const text = literal(cell)
  if (!/ (?:$|")/.test(cell)) return text
  const padded = type.endsWith('[]') ? 'bpchar[]' : 'bpchar'
  return `CASE WHEN ${text}::${type}::${padded} = ${text}::${padded} THEN ${text}::${type} END`
}

function mayRound(type: string, cell: string): boolean {
  // With fields, as in "interval day", or with several values.
  if (type.startsWith('interval ') || type.endsWith('[]')) return true
  const decimalsKept = /(-?\d+)\)/.exec(type)?.[1]
  if (decimalsKept === undefined) return false
  return (/\.(\d+)/.exec(cell)?.[1]?.length ?? 0) > Number(decimalsKept) || cell.includes('e-')
}
