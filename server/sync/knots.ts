/**
 * Rows that keep each other out: two that have swapped a unique value, or that refer to each other. Where they were written there were
 * steps in between, which peers are not sent. They are applied together, and every one of them is still checked by the database:
 *
 *     unchecked: take all out ─▶ checked: delete those that go ─▶ unchecked: put the others in ─▶ checked: put each in again
 *
 * Before a row goes whose key was changed, the others are in for a moment, so that its unsynced dependents can follow it.
 * Rows that fail are left out with those that wait for them, and the rest is tried again.
 */
import type { Values } from '../../replication/sync/values.ts'
import type { Waiters } from './chains.ts'
import type { Step } from './ledger.ts'
import { SyncError } from './result.ts'
import type { SyncedRow } from './row.ts'

/** Unique, foreign key, exclusion. */
const KNOTTED = ['23505', '23503', '23P01']

/** Of rows that could not be applied one by one. */
export async function untie(step: Step, rows: readonly SyncedRow[], waiters: Waiters): Promise<void> {
  let knot = withHeirs(rows.filter((row) => KNOTTED.includes(row.problem?.code ?? '') && keepsReferenced(row)))
  while (knot.length > 1) {
    const failed = new Set<SyncedRow>()
    const stored = await step.attempt(() => applyTogether(step, knot, failed))
    if (!(stored instanceof SyncError)) {
      for (const row of knot) row.applied(stored.get(row))
      return
    }
    for (const row of failed) for (const waiter of waiters.get(row) ?? []) failed.add(waiter)
    knot = failed.size === 0 ? [] : withHeirs(knot.filter((row) => !failed.has(row)))
  }
}

/** A row whose key was changed goes only if its new one comes. */
const withHeirs = (rows: readonly SyncedRow[]): SyncedRow[] =>
  rows.filter(
    ({ table, heir }) =>
      heir === undefined ||
      heir.current !== undefined ||
      rows.some((row) => row.table === table && row.key === heir.key),
  )

/** Nothing would check the rows that refer to a value which is changed this way. */
const keepsReferenced = ({ table, current, wanted }: SyncedRow): boolean =>
  current === undefined ||
  wanted === undefined ||
  table!.referenced.every((each) => current.get(each) === wanted.get(each))

async function applyTogether(
  step: Step,
  rows: readonly SyncedRow[],
  failed: Set<SyncedRow>,
): Promise<Map<SyncedRow, Values>> {
  const checking = (isOn: boolean) => step.sql.execute(`SET LOCAL alopex.replica_checks_keys = ${isOn}`)
  const each = async (some: readonly SyncedRow[], work: (row: SyncedRow) => Promise<unknown>): Promise<void> => {
    for (const row of some) {
      const outcome = await step.attempt(async () => {
        await checking(false)
        await work(row)
      })
      if (outcome instanceof SyncError) failed.add(row)
    }
    if (failed.size > 0) throw new SyncError('23000', 'some of the rows cannot be applied')
  }
  const there = rows.filter(({ current }) => current !== undefined)
  const staying = rows.filter(({ wanted }) => wanted !== undefined)
  const going = there.filter(({ wanted }) => wanted === undefined)
  const stored = new Map<SyncedRow, Values>()
  await each(there, ({ table, key }) => table!.delete(key))
  const rekeyed = going.filter(({ heir }) => heir !== undefined)
  if (rekeyed.length > 0) {
    await each(staying, ({ table, key, wanted }) => table!.insert(key, wanted!))
    await each(rekeyed, (row) => checking(true).then(() => row.handOver()))
    await each(staying, ({ table, key }) => table!.delete(key))
  }
  await each(going, async ({ table, key, current }) => {
    await table!.insert(key, current!)
    await checking(true)
    await table!.delete(key)
  })
  await each(staying, ({ table, key, wanted }) => table!.insert(key, wanted!))
  await each(staying, async (row) => {
    await row.table!.delete(row.key)
    await checking(true)
    stored.set(row, row.checked(await row.table!.insert(row.key, row.wanted!)))
  })
  await checking(true)
  return stored
}
