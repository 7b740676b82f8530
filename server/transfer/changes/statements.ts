/**
 * A subscription's changes as statements. Unlike a migration's target, its tables may have rows, columns and triggers of their own, so
 * each change is a statement of its own. As in PostgreSQL, a row that is not here is neither updated nor deleted, and that is no error.
 */
import type pg from 'pg'
import { literal, nameOf, quoted } from '../formats.ts'
import { isRow } from './applier.ts'
import type { Change, PartialRow } from './change.ts'
import type { Table } from './tables.ts'
import type { Target, Targets } from './targets.ts'

const STATEMENTS_MAX = 200

export async function applyEach(here: pg.ClientBase, changes: readonly Change[], targets: Targets): Promise<void> {
  for (let at = 0; at < changes.length; at += STATEMENTS_MAX) {
    const statements: string[] = []
    for (const change of changes.slice(at, at + STATEMENTS_MAX)) statements.push(await statementOf(change, targets))
    await here.query(statements.join(';'))
  }
}

async function statementOf(change: Change, targets: Targets): Promise<string> {
  const { table } = change
  if (change.kind === 'truncate') {
    const rows = rowsOf(await targets.of(table))
    return (await targets.mayTruncate(table)) ? `TRUNCATE ${rows}` : `DELETE FROM ${rows}`
  }
  const { old, row } = change
  if (old === undefined) return inserting(table, row!)
  if (table.isHalfKeyed === true)
    throw new Error(
      `the key of ${nameOf(table)} has a generated column, which is not sent: subscribe anew after REPLICA IDENTITY FULL there`,
    )
  const target = await targets.of(table)
  return row === undefined ? `DELETE FROM ${rowsOf(target)} WHERE ${finding(target, old)}` : updating(target, old, row)
}

/** With its partitions, but not with tables that inherit from it. */
const rowsOf = ({ table, isPartitioned }: Target): string => (isPartitioned ? nameOf(table) : `ONLY ${nameOf(table)}`)
const value = (cell: string | null | undefined): string => (typeof cell === 'string' ? literal(cell) : 'NULL')

const inserting = (table: Table, row: PartialRow): string =>
  table.columns.length === 0
    ? `INSERT INTO ${nameOf(table)} DEFAULT VALUES`
    : `INSERT INTO ${nameOf(table)} (${table.columns.map(quoted).join(', ')}) OVERRIDING SYSTEM VALUE VALUES (${row.map(value).join(', ')})`

/** Without a key: a row that is the same, else one that is equal. The publisher sends nothing when it gives a column another scale. */
function finding(target: Target, old: PartialRow): string {
  const { table, key, columns, isPartitioned } = target
  if (key.length > 0) return isRow(table, key, old)
  const place = isPartitioned ? 'tableoid, ctid' : 'ctid'
  const places = (where: string): string => `SELECT ${place} FROM ${rowsOf(target)} WHERE ${where}`
  const spelled = columns.flatMap(({ name, hasSpellings }) => (hasSpellings ? name : []))
  const equal = spelled.length === 0 ? '' : ` UNION ALL ${places(isRow(table, key, old, spelled))}`
  return `(${place}) = (${places(isRow(table, key, old))}${equal} LIMIT 1)`
}

function updating(target: Target, old: PartialRow, row: PartialRow): string {
  const { table, key, columns } = target
  const where = finding(target, old)
  const columnOf = (name: string) => columns.find((column) => column.name === name)!
  const isCompared = (name: string): boolean =>
    key.length === 0 ? !columnOf(name).hasSpellings : key.some((each) => each.name === name)
  const isSame = (name: string, place: number): boolean =>
    row[place] === undefined || (isCompared(name) && row[place] === old[place])
  const changed = new Map(
    table.columns.flatMap((name, place) => (isSame(name, place) ? [] : [[name, value(row[place])] as const])),
  )
  const fixed = columns.flatMap(({ name, isFixed }) => (isFixed ? name : []))
  const equations = (isFixed: boolean): readonly string[] =>
    [...changed].flatMap(([name, text]) => (fixed.includes(name) === isFixed ? `${quoted(name)} = ${text}` : []))
  const [set, kept] = [equations(false), equations(true)]
  const update =
    set.length === 0
      ? 'SELECT'
      : `UPDATE ${rowsOf(target)} SET ${set.join(', ')} WHERE ${[where, ...kept].join(' AND ')}`
  if (kept.length === 0) return update
  // No UPDATE gives such a column a value: where it has changed, the row is written anew.
  const names = columns.map(({ name }) => name)
  return `${update}; WITH old AS (DELETE FROM ${rowsOf(target)} WHERE ${where} AND (${kept.join(' AND ')}) IS NOT TRUE RETURNING *)
    INSERT INTO ${nameOf(table)} (${names.map(quoted).join(', ')}) OVERRIDING SYSTEM VALUE
    SELECT ${names.map((name) => changed.get(name) ?? quoted(name)).join(', ')} FROM old`
}
