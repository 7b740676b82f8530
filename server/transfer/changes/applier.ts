/**
 * Writes a source's changes into the target's open transaction. They are gathered first, so that a row that changed a hundred times
 * is written once, and a table takes two statements however many rows changed:
 *
 *     insert 7 · update 5 · update 7 · delete 3      ─▶      DELETE 5, 3;  COPY 5, 7
 *
 * All deletes come before all inserts, so rows may swap their keys. The session fires no triggers and checks no foreign keys: what
 * those did at the source is among the changes.
 */
import type pg from 'pg'
import { copyIn } from '../copy-streams.ts'
import { literal, nameOf, quoted } from '../formats.ts'
import { BrokenOff, type Change, type PartialRow, type Row } from './change.ts'
import { isAmong, type KeyColumn, Keys } from './keys.ts'
import type { Table } from './tables.ts'
import { mayTruncate } from './targets.ts'

/** Of one statement, or one message of a COPY. */
const ROWS_MAX = 500
/** Of those that one scan looks for, in a table without a key. */
const SCANNED_FOR_MAX = 10_000
/** Such a scan prints every cell of the table, which takes as long as so many that give up at a row's first difference. */
const SCANNED_FOR_MIN = 16
/** It casts its texts, where literals are read by their types. */
const HAS_OWN_CASTS = `SELECT FROM pg_cast WHERE castsource = 'text'::regtype AND castmethod = 'f' AND oid >= 16384`
const AS_TEXT = { getTypeParser: () => String }

interface Gathered {
  /** Rows that the target has. */
  readonly removed: PartialRow[]
  /** By their keys; without a key, a row may be there twice. */
  readonly added: Map<string, Row[]>
}

export class Applier {
  readonly #client: pg.ClientBase
  readonly #gathered = new Map<Table, Gathered>()
  readonly #keys: Keys
  readonly #keyColumns = new Map<Table, readonly KeyColumn[]>()
  /** In earlier pieces of this transaction: checks of their rows may be waiting for its end. */
  readonly #written = new Set<Table>()
  #isNet = false

  constructor(client: pg.ClientBase) {
    this.#client = client
    this.#keys = new Keys(client)
  }

  /** `isWhole`: no transaction of the source is incomplete after these. */
  async apply(changes: readonly Change[], isWhole: boolean): Promise<void> {
    for (const change of changes) {
      if (change.kind === 'truncate') await this.empty(change.table)
      else await this.#gather(change)
    }
    for (const [table, { removed }] of this.#gathered) await this.#delete(table, removed.splice(0))
    if (this.#isNet && !isWhole) return
    for (const [table, { added }] of this.#gathered)
      if (added.size > 0) await copyIn(this.#client, copyFrom(table), linesOf([...added.values()].flat()))
    if (isWhole) this.#written.clear()
    else for (const table of this.#gathered.keys()) this.#written.add(table)
    this.#gathered.clear()
  }

  async empty(table: Table): Promise<void> {
    this.#gathered.delete(table)
    const deletes = table.isReferenced || (this.#written.has(table) && !(await mayTruncate(this.#client, table)))
    await this.#client.query(`${deletes ? 'DELETE FROM' : 'TRUNCATE'} ONLY ${nameOf(table)}`)
  }

  async #gather({ kind, table, old, row }: Exclude<Change, { kind: 'truncate' }>): Promise<void> {
    this.#isNet = kind === 'net'
    const { removed, added } = this.#gathered.get(table) ?? { removed: [], added: new Map<string, Row[]>() }
    this.#gathered.set(table, { removed, added })
    const replaced = old !== undefined && kind === 'step' ? added.get(keyOf(table, old))?.pop() : undefined
    if (old !== undefined && replaced === undefined) removed.push(old)
    if (row === undefined) return
    const before = (row as PartialRow).includes(undefined) ? (replaced ?? (await this.#read(table, old!))) : row
    const whole = row.map((cell, place) => (cell === undefined ? (before[place] as string | null) : cell))
    const key = keyOf(table, whole)
    if (added.get(key)?.push(whole) === undefined) added.set(key, [whole])
  }

  async #keyColumnsOf(table: Table): Promise<readonly KeyColumn[]> {
    if (!this.#keyColumns.has(table)) this.#keyColumns.set(table, await this.#keys.columnsOf(table))
    return this.#keyColumns.get(table)!
  }

  async #read(table: Table, old: PartialRow): Promise<Row> {
    // Without a key it has come whole. Later changes name it by the source's texts, and times print in another zone here.
    if (table.key.length === 0) return old as Row
    const key = await this.#keyColumnsOf(table)
    const text = `SELECT ${table.columns.map(quoted).join(', ')} FROM ONLY ${nameOf(table)} WHERE ${isRow(table, key, old)} LIMIT 1`
    const [row] = (await this.#client.query<(string | null)[]>({ text, rowMode: 'array', types: AS_TEXT })).rows
    if (row === undefined) throw lacksRow(table)
    return row
  }

  async #delete(table: Table, rows: readonly PartialRow[]): Promise<void> {
    const most = table.key.length === 0 ? SCANNED_FOR_MAX : ROWS_MAX
    for (let at = 0; at < rows.length; at += most) {
      const some = rows.slice(at, at + most)
      const isOneScan =
        table.key.length === 0 &&
        some.length >= SCANNED_FOR_MIN &&
        (await this.#client.query(HAS_OWN_CASTS)).rowCount === 0
      const conditions = isOneScan
        ? [areRows(table, some)]
        : conditionsFor(table, await this.#keyColumnsOf(table), some)
      const statements = conditions.map((where) => `DELETE FROM ONLY ${nameOf(table)} WHERE ${where}`)
      const results = [await this.#client.query(statements.join(';'))].flat()
      if (results.reduce((sum, { rowCount }) => sum + rowCount!, 0) !== some.length) throw lacksRow(table)
    }
  }
}

const lacksRow = (table: Table): BrokenOff =>
  new BrokenOff(
    `the target lacks a row of ${nameOf(table)} that the source has changed: somebody else has written there`,
  )

const cellOf = (table: Table, row: PartialRow, name: string): string => row[table.columns.indexOf(name)]!
const keyOf = (table: Table, row: PartialRow): string =>
  JSON.stringify(table.key.length === 0 ? row : table.key.map((name) => cellOf(table, row, name)))

/**
 * Without a key: a condition for as many of the rows that are alike as `rows` has of them. Texts are compared, as in `isRow`. The rows
 * are one literal, since thousands would take seconds to plan.
 */
function areRows(table: Table, rows: readonly PartialRow[]): string {
  const whole = (cells: readonly string[]): string =>
    `ARRAY[${cells.map((cell) => `${cell}::text COLLATE "C"`).join(', ')}]::text[]::text COLLATE "C"`
  const typed = table.types.map((type, place) => `CAST(cells ->> ${place} AS ${type})`)
  const sent = `SELECT ${whole(typed)} AS texts FROM jsonb_array_elements(${literal(JSON.stringify(rows))}) one (cells)`
  return `ctid IN (SELECT place FROM (
    SELECT place, times, row_number() OVER (PARTITION BY texts) AS nth
    FROM (SELECT ctid AS place, ${whole(table.columns.map(quoted))} AS texts FROM ONLY ${nameOf(table)}) here
    JOIN (SELECT texts, count(*) AS times FROM (${sent}) sent GROUP BY texts) gone USING (texts)
  ) alike WHERE nth <= times)`
}

/** A condition for that row; without a key, for one of those that are like it. */
const isOneRow = (table: Table, key: readonly KeyColumn[], row: PartialRow): string =>
  key.length > 0
    ? isRow(table, key, row)
    : `ctid = (SELECT ctid FROM ONLY ${nameOf(table)} WHERE ${isRow(table, key, row)} LIMIT 1)`

function conditionsFor(table: Table, key: readonly KeyColumn[], rows: readonly PartialRow[]): readonly string[] {
  const [first, second] = key
  if (first === undefined || second !== undefined) return rows.map((row) => isOneRow(table, key, row))
  const cells = rows.map((row) => cellOf(table, row, first.name))
  return [isAmong(first, cells)]
}

/** Without a key texts are compared, but for the columns `byEquality`: not every type has an equality, and 1.0 equals 1.00. */
export function isRow(
  table: Table,
  key: readonly KeyColumn[],
  row: PartialRow,
  byEquality: readonly string[] = [],
): string {
  const { columns, types } = table
  if (key.length > 0) return key.map((column) => isAmong(column, [cellOf(table, row, column.name)])).join(' AND ')
  const same = (name: string, place: number): string => {
    if (row[place] === null) return `${quoted(name)}::text IS NULL`
    const value = `CAST(${literal(row[place]!)} AS ${types[place]})`
    return byEquality.includes(name)
      ? `${quoted(name)} = ${value}`
      : `${quoted(name)}::text COLLATE "C" = ${value}::text`
  }
  return columns.map(same).join(' AND ') || 'true'
}

export const copyFrom = (table: Table): string =>
  `COPY ${nameOf(table)} ${table.columns.length === 0 ? '' : `(${table.columns.map(quoted).join(', ')})`} FROM STDIN`

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' }
const lineOf = (row: Row): string =>
  `${row.map((cell) => cell?.replaceAll(/[\\\t\n\r]/g, (char) => ESCAPES[char]!) ?? '\\N').join('\t')}\n`

function* linesOf(rows: readonly Row[]): Iterable<Buffer> {
  for (let at = 0; at < rows.length; at += ROWS_MAX)
    yield Buffer.concat(rows.slice(at, at + ROWS_MAX).map((row) => Buffer.from(lineOf(row))))
}
