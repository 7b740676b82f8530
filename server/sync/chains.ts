/**
 * Rows that wait for each other by foreign keys, as messages that each name the one before. A new row waits for its new parent, and a
 * deleted one for its deleted children. Likewise a row waits for the one that gives up a unique value, as when a list's places all move by one.
 * Tried in any other order, a chain gives way by a row or two in each pass over all of it.
 */
import type { Values } from '../../replication/sync/values.ts'
import type { Step } from './ledger.ts'
import type { SyncedRow } from './row.ts'

/** What tells a row's place in a chain. */
export type Link = Pick<SyncedRow, 'table' | 'key' | 'current' | 'wanted'>

/** For a row, those that cannot be applied without it. Keys are compared as texts, so some may be missing. */
export type Waiters<R = SyncedRow> = ReadonlyMap<R, readonly R[]>

/** A longer value is hardly a key. */
const LINKING_LENGTH_MAX = 300

/** Small enough to be kept of all rows that wait. */
export function linkOf({ table, key, current, wanted }: Link): Link {
  const short = (values: Values | undefined) =>
    values && new Map([...values].filter(([, value]) => value !== null && value.length <= LINKING_LENGTH_MAX))
  return { table, key, current: short(current), wanted: short(wanted) }
}

/** Tables are known by their sync triggers. */
interface ForeignKey {
  readonly child: number
  readonly parent: number
  readonly columns: string[]
  readonly referenced: string[]
  readonly holdsParent: boolean
}

const namesOf = (table: string, numbers: string): string =>
  `ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = ${table} AND attnum = ANY (${numbers}) ORDER BY array_position(${numbers}, attnum))`
const FOREIGN_KEYS = `SELECT c.oid AS child, p.oid AS parent, confdeltype IN ('a', 'r', 'c') AS "holdsParent",
    ${namesOf('conrelid', 'conkey')} AS columns, ${namesOf('confrelid', 'confkey')} AS referenced
  FROM pg_constraint JOIN pg_trigger c ON c.tgrelid = conrelid JOIN pg_trigger p ON p.tgrelid = confrelid
  WHERE contype = 'f' AND c.oid = ANY ($1) AND p.oid = ANY ($1)`

const UNIQUE_KEYS = `SELECT t.oid AS trigger, ARRAY(SELECT attname::text FROM generate_series(0, indnkeyatts - 1) place, pg_attribute
    WHERE attrelid = indrelid AND attnum = indkey[place]) AS columns
  FROM pg_index JOIN pg_trigger t ON tgrelid = indrelid
  WHERE t.oid = ANY ($1) AND indisunique AND NOT indisprimary AND indexprs IS NULL AND indpred IS NULL`

type Wait<R> = readonly [row: R, waiter: R]

/** Of the rows that foreign keys have kept out, and those that unique keys have. */
export async function waitersAmong<R extends Link>(
  step: Step,
  linked: readonly R[],
  colliding: readonly R[] = [],
): Promise<Waiters<R>> {
  const waiters = new Map<R, R[]>()
  for (const [row, waiter] of [...(await byForeignKeys(step, linked)), ...(await byUniqueKeys(step, colliding))]) {
    if (!waiters.has(row)) waiters.set(row, [])
    waiters.get(row)!.push(waiter)
  }
  return waiters
}

const triggersOf = (rows: readonly Link[]): number[] => [...new Set(rows.map(({ table }) => table!.trigger))]

async function byForeignKeys<R extends Link>(step: Step, rows: readonly R[]): Promise<readonly Wait<R>[]> {
  if (rows.length < 2) return []
  const waits: Wait<R>[] = []
  const rowsOf = (trigger: number) => rows.filter(({ table }) => table!.trigger === trigger)
  for (const key of await step.sql.query<ForeignKey>(FOREIGN_KEYS, [triggersOf(rows)])) {
    // Another unique value may be held by a row that is not among these.
    const keyed = rowsOf(key.parent).filter(({ table }) => table!.key.every((each) => key.referenced.includes(each)))
    const parents = new Map(keyed.map((row) => [textOf(row, key.referenced), row]))
    parents.delete(undefined)
    for (const child of rowsOf(key.child)) {
      const parent = parents.get(textOf(child, key.columns))
      if (parent === undefined || parent === child) continue
      if (parent.current === undefined && child.current === undefined) waits.push([parent, child])
      else if (key.holdsParent && parent.wanted === undefined && child.wanted === undefined) waits.push([child, parent])
    }
  }
  return waits
}

async function byUniqueKeys<R extends Link>(step: Step, rows: readonly R[]): Promise<readonly Wait<R>[]> {
  if (rows.length < 2) return []
  const keys = await step.sql.query<{ trigger: number; columns: string[] }>(UNIQUE_KEYS, [triggersOf(rows)])
  return keys.flatMap(({ trigger, columns }) => {
    const own = rows.filter(({ table }) => table!.trigger === trigger)
    const holders = new Map(own.map((row) => [row.current && textOf(row, columns), row]))
    holders.delete(undefined)
    return own.flatMap((row): Wait<R>[] => {
      const { wanted } = row
      const holder = wanted && holders.get(textOf(row, columns, wanted))
      return holder === undefined || holder === row ? [] : [[holder, row]]
    })
  })
}

/** Each after all that it waits for. Those in or behind a circle are left out. */
export function inOrder<R>(waiters: Waiters<R>): readonly R[] {
  const awaited = new Map<R, number>()
  for (const row of [...waiters.values()].flat()) awaited.set(row, (awaited.get(row) ?? 0) + 1)
  const ordered = [...waiters.keys()].filter((row) => !awaited.has(row))
  for (const row of ordered)
    for (const waiter of waiters.get(row) ?? []) {
      awaited.set(waiter, awaited.get(waiter)! - 1)
      if (awaited.get(waiter) === 0) ordered.push(waiter)
    }
  return ordered
}

/** The rows that `inOrder` leaves out, in groups that have nothing to do with each other. */
export function circlesOf<R>(waiters: Waiters<R>): R[][] {
  const ordered = new Set(inOrder(waiters))
  const neighbours = new Map<R, R[]>()
  for (const [row, those] of waiters)
    for (const waiter of ordered.has(row) ? [] : those) {
      neighbours.getOrInsert(row, []).push(waiter)
      neighbours.getOrInsert(waiter, []).push(row)
    }
  const circles: R[][] = []
  for (const first of neighbours.keys()) {
    const circle = new Set([first])
    for (const row of circle) {
      for (const next of neighbours.get(row)!) circle.add(next)
      neighbours.delete(row)
    }
    circles.push([...circle])
  }
  return circles
}

/** undefined where one of the columns is NULL. */
function textOf(
  row: Link,
  columns: readonly string[],
  held: Values | undefined = row.current ?? row.wanted,
): string | undefined {
  const { table, key } = row
  const parts = JSON.parse(key) as string[]
  const values = columns.map((column) => parts[table!.key.indexOf(column)] ?? held?.get(column) ?? null)
  return values.includes(null) ? undefined : JSON.stringify(values)
}
