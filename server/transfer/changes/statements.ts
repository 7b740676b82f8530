/**
 * A subscription's changes as statements. Unlike a migration's target, its tables may have rows, columns and triggers of their own, so
 * each change is a statement of its own. As in PostgreSQL, a row that is not here is neither updated nor deleted, and that is no error.
 */
import type pg from 'pg'
import { literal, nameOf, quoted } from '../formats.ts'
import { isRow } from './applier.ts'
import type { Change, PartialRow } from './change.ts'
import type { Table } from './tables.ts'
import { mayTruncate, type Target, type Targets } from './targets.ts'

const STATEMENTS_MAX = 200

interface Statement {
  readonly text: string
  /** It is meant for one row of this table. */
  readonly oneOf?: Table
}

export async function applyEach(here: pg.ClientBase, changes: readonly Change[], targets: Targets): Promise<void> {
  const waiting: Statement[] = []
  const finding = async (target: Target, old: PartialRow): Promise<string | undefined> => {
    if (target.key.length > 0) return isRow(target.table, target.key, old)
    await run(here, waiting.splice(0))
    return await lockRow(here, target, old)
  }
  for (const change of changes) {
    const { table } = change
    if (change.kind === 'truncate') waiting.push({ text: await emptying(here, await targets.of(table)) })
    else if (change.old === undefined) waiting.push({ text: inserting(table, change.row!) })
    else {
      requireWholeKey(table)
      const { old, row } = change
      const target = await targets.of(table)
      const where = await finding(target, old)
      if (where === undefined) continue
      const texts =
        row === undefined ? [`DELETE FROM ${rowsOf(target)} WHERE ${where}`] : updating(target, where, old, row)
      waiting.push(...texts.map((text) => ({ text, oneOf: table })))
    }
    if (waiting.length >= STATEMENTS_MAX) await run(here, waiting.splice(0))
  }
  await run(here, waiting)
}

async function run(here: pg.ClientBase, statements: readonly Statement[]): Promise<void> {
  if (statements.length === 0) return
  const results = [await here.query(statements.map(({ text }) => text).join(';'))].flat()
  for (const [place, { oneOf }] of statements.entries()) {
    const count = results[place]!.rowCount ?? 0
    if (oneOf !== undefined && count > 1)
      throw new Error(`the publisher has changed one row of ${nameOf(oneOf)}, and ${count} rows have its key here`)
  }
}

function requireWholeKey(table: Table): void {
  if (table.isHalfKeyed === true)
    throw new Error(
      `the key of ${nameOf(table)} has a generated column, which is not sent: subscribe anew after REPLICA IDENTITY FULL there`,
    )
}

const emptying = async (here: pg.ClientBase, target: Target): Promise<string> =>
  `${(await mayTruncate(here, target.table)) ? 'TRUNCATE' : 'DELETE FROM'} ${rowsOf(target)}`

/** With its partitions, but not with tables that inherit from it. */
const rowsOf = ({ table, isPartitioned }: Target): string => (isPartitioned ? nameOf(table) : `ONLY ${nameOf(table)}`)
const value = (cell: string | null | undefined): string => (typeof cell === 'string' ? literal(cell) : 'NULL')

const inserting = (table: Table, row: PartialRow): string =>
  table.columns.length === 0
    ? `INSERT INTO ${nameOf(table)} DEFAULT VALUES`
    : `INSERT INTO ${nameOf(table)} (${table.columns.map(quoted).join(', ')}) OVERRIDING SYSTEM VALUE VALUES (${row.map(value).join(', ')})`

/**
 * Without a key: a condition for a row that is the same, else for one that is equal. The publisher sends nothing when it gives a column
 * another scale. The row is locked first: a statement that had to wait for it would not find it by its ctid any more.
 */
async function lockRow(here: pg.ClientBase, target: Target, old: PartialRow): Promise<string | undefined> {
  const { table, key, columns, isPartitioned } = target
  const spelled = columns.flatMap(({ name, hasSpellings }) => (hasSpellings ? name : []))
  for (const byEquality of spelled.length === 0 ? [[]] : [[], spelled]) {
    const text = `SELECT tableoid::text, ctid::text FROM ${rowsOf(target)} WHERE ${isRow(table, key, old, byEquality)} LIMIT 1 FOR NO KEY UPDATE`
    const [found] = (await here.query<{ tableoid: string; ctid: string }>(text)).rows
    if (found !== undefined)
      return `ctid = ${literal(found.ctid)}${isPartitioned ? ` AND tableoid = ${literal(found.tableoid)}` : ''}`
  }
  return undefined
}

function updating(target: Target, where: string, old: PartialRow, row: PartialRow): readonly string[] {
  const { table, key, columns } = target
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
  const [news, kept] = [equations(false), equations(true)]
  // An update that changes nothing still fires triggers.
  const set =
    news.length > 0
      ? news
      : table.columns.flatMap((name) => (fixed.includes(name) ? [] : `${quoted(name)} = ${quoted(name)}`))
  const update =
    set.length === 0 ? [] : [`UPDATE ${rowsOf(target)} SET ${set.join(', ')} WHERE ${[where, ...kept].join(' AND ')}`]
  if (kept.length === 0) return update
  // No UPDATE gives such a column a value: where it has changed, the row is written anew.
  const names = columns.map(({ name }) => name)
  const anew = `WITH old AS (DELETE FROM ${rowsOf(target)} WHERE ${where} AND (${kept.join(' AND ')}) IS NOT TRUE RETURNING *)
    INSERT INTO ${nameOf(table)} (${names.map(quoted).join(', ')}) OVERRIDING SYSTEM VALUE
    SELECT ${names.map((name) => changed.get(name) ?? quoted(name)).join(', ')} FROM old`
  return [...update, anew]
}
