/**
 * The occasions on which rows are brought up to date (row.ts): entries of the outbox, decisions, a peer's batch, and retries of what
 * could not be applied. A step takes a bounded number of rows, so that the program's own writes never wait for long.
 */

import { backoffMs } from '../../replication/sync/delivery.ts'
import type { History } from '../../replication/sync/history.ts'
import { isRekeyed } from '../../replication/sync/key-changes.ts'
import { Entries, idOf, OF_ROWS, overRows, type RowName } from './books.ts'
import { circlesOf, inOrder, type Link, linkOf, type Waiters, waitersAmong } from './chains.ts'
import { applyRow } from './key-changes.ts'
import { untie } from './knots.ts'
import { hasSchema, type Ledger, type Step } from './ledger.ts'
import { SyncError } from './result.ts'
import { BUSY, SyncedRow } from './row.ts'
import { OWN_PATH } from './table.ts'
import { joinTwins } from './twins.ts'

const STEP_ROWS = 256
/** Rows that are applied together, at most, unless they are one circle. */
const KNOT_ROWS_MAX = 1024
const CIRCLE_ROWS_MAX = 20_000
/** Dead letters that get another chance after each change, in turns. */
const DEAD_LETTERS_TRIED = 64
const NAME = 'table_name AS "table", key'

/** Takes in all that the program has done so far. Says whether that was anything. */
export async function recordLocal(ledger: Ledger): Promise<boolean> {
  const hasDecided = await hasAny(ledger, 'conflicts WHERE decision IS NOT NULL')
  const begin = async (step: Step): Promise<number> => {
    await noteReshaped(step)
    if (hasDecided) await carryOutDecisions(step)
    return await lastEntry(step)
  }
  const last = await (hasDecided ? ledger.stepWithRows(begin) : ledger.step(begin))
  await recordUpTo(ledger, last)
  return last > 0 || hasDecided
}

/** Before a folder is closed. A count gets its writer when it is recorded: a copy and its original would each take it for their own. */
export async function recordCounts(ledger: Ledger): Promise<void> {
  // A program may have dropped the schema.
  if (!(await hasSchema(ledger.database)) || !(await hasAny(ledger, "outbox WHERE stage = 'new'"))) return
  const [names, last] = await ledger.step(async (step) => {
    const counting = [...(await step.tables()).values()].filter(({ rules }) => [...rules.values()].includes('counter'))
    return [counting.map(({ name }) => name), await lastEntry(step)] as const
  })
  if (names.length > 0) await recordUpTo(ledger, last, names)
}

async function lastEntry({ sql }: Step): Promise<number> {
  const [newest] = await sql.query<{ id: string }>(
    "SELECT id FROM alopex_sync.outbox WHERE stage = 'new' ORDER BY id DESC LIMIT 1",
  )
  return Number(newest?.id ?? 0)
}

/** Without `tables`: of all. */
async function recordUpTo(ledger: Ledger, last: number, tables?: readonly string[]): Promise<void> {
  const [among, names] = tables === undefined ? ['', []] : ['AND table_name = ANY ($2)', [tables]]
  for (let after = 0; after < last;) {
    const from = after
    after = await ledger.stepWithRows(async (step) => {
      const entries = await step.sql.query<RowName & { id: string }>(
        `SELECT ${NAME}, id FROM alopex_sync.outbox WHERE stage = 'new' AND id > $1 ${among} ORDER BY id LIMIT ${STEP_ROWS}`,
        [from, ...names],
      )
      await settleAll(step, [...new Map(entries.map((entry) => [idOf(entry), entry])).values()])
      return Number(entries.at(-1)?.id ?? last)
    })
  }
}

const hasAny = async (ledger: Ledger, rows: string): Promise<boolean> =>
  (await ledger.inTurn(() => ledger.database.query(`SELECT FROM alopex_sync.${rows} LIMIT 1`))).length > 0

/**
 * Together where nothing goes wrong and no row's write changes another row; that is so nearly always, and several times quicker.
 * Else one by one.
 */
async function settleAll<N extends RowName>(
  step: Step,
  names: readonly N[],
  change?: (row: SyncedRow, name: N) => void,
): Promise<void> {
  const together = async (): Promise<void> => {
    const rows = await SyncedRow.loadAll(step, names)
    for (const [i, row] of rows.entries()) change?.(row, names[i]!)
    await settleTogether(step, rows)
  }
  const areSeveral = names.length > 1 && new Set(names.map(idOf)).size === names.length
  if (areSeveral && (await step.hopefully(together))) return
  for (const name of names) await settle(step, name, (row) => change?.(row, name))
}

/** Within `hopefully`, of rows that were just loaded. */
async function settleTogether(step: Step, rows: readonly SyncedRow[]): Promise<void> {
  const [first] = await step.sql.query<{ id: string }>("SELECT nextval('alopex_sync.outbox_id_seq') AS id")
  for (const row of rows) await applyRow(step, row)
  await step.sql.execute(OWN_PATH)
  // Of entries that came after it, the snapshot shows only this step's own.
  const later = "SELECT FROM alopex_sync.outbox WHERE stage = 'new' AND id > $1 LIMIT 1"
  if ((await step.sql.query(later, [first!.id])).length > 0)
    throw new SyncError('40001', 'a row was changed after it was read')
  const entries = new Entries()
  for (const row of rows) await row.saveWith(entries)
  await entries.write(step)
}

async function settle(step: Step, name: RowName, change?: (row: SyncedRow) => void): Promise<void> {
  const row = await SyncedRow.load(step, name)
  change?.(row)
  await applyRow(step, row)
  await row.save()
}

/** No trigger tells what ALTER TABLE does to rows. Of a table that no longer syncs, what was not recorded yet stays here. */
async function noteReshaped(step: Step): Promise<void> {
  const { sql } = step
  const tables = await step.tables()
  const known = await sql.query<{ table_name: string; shape: string }>('SELECT * FROM alopex_sync.tables')
  const names = [...tables.keys()]
  await sql.execute('DELETE FROM alopex_sync.tables WHERE table_name <> ALL ($1)', [names])
  await sql.execute("DELETE FROM alopex_sync.outbox WHERE stage = 'new' AND table_name <> ALL ($1)", [names])
  for (const table of tables.values()) {
    const before = known.find(({ table_name }) => table_name === table.name)?.shape ?? ''
    const shape = `${table.shape} ${table.storage}`
    if (before === shape) continue
    // While the table is locked its shape stays the old one, so the next tick tries again.
    await step.attempt(async () => {
      await (before.startsWith(table.shape) ? table.noteMissing() : table.noteAll())
      await sql.execute(
        'INSERT INTO alopex_sync.tables VALUES ($1, $2) ON CONFLICT (table_name) DO UPDATE SET shape = $2',
        [table.name, shape],
      )
    })
  }
}

async function carryOutDecisions(step: Step): Promise<void> {
  // A write that no tick has seen may take such a decision back (row.ts).
  const written = await step.sql.query<RowName>(
    `SELECT DISTINCT ${NAME} FROM alopex_sync.conflicts JOIN alopex_sync.outbox USING (table_name, key)
     WHERE decision = 'lost' AND stage = 'new' AND operation <> 'check'`,
  )
  for (const name of written) await settle(step, name)
  const decided = await step.sql.query<RowName & { write: string; decision: 'kept' | 'lost' }>(
    `SELECT ${NAME}, write, decision FROM alopex_sync.conflicts WHERE decision IS NOT NULL ORDER BY id`,
  )
  for (const each of decided) await settle(step, each, (row) => row.decide(each.write, each.decision))
}

/** They are stored with the step, applied or not. `source`: the sender's writer. */
export async function receiveRows(
  step: Step,
  rows: readonly (RowName & { readonly history: History })[],
  source: string,
): Promise<void> {
  const tables = await step.tables()
  // Both halves of a changed key are known before either is applied.
  for (const each of rows.filter(
    ({ table, history }) => tables.get(table)?.hasLocalParts === true && isRekeyed(history),
  )) {
    const row = await SyncedRow.load(step, each)
    row.merge(each.history, source)
    await row.save()
  }
  await settleAll(step, rows, (row, { history }) => row.merge(history, source))
}

/** Those whose time has come. Gives how many, without those that only waited for the program. */
export async function retryDue(ledger: Ledger): Promise<number> {
  if (!(await hasAny(ledger, 'unapplied WHERE NOT has_failed'))) return 0
  const { retried, hasApplied } = await ledger.stepWithRows(async (step) => {
    const { sql, now, policy } = step
    const due = await sql.query<RowName & { code: string; attempts: number }>(
      `SELECT ${NAME}, code, attempts FROM alopex_sync.unapplied WHERE NOT has_failed AND (due_at <= $1 OR due_at > $2)
       ORDER BY due_at LIMIT ${STEP_ROWS}`,
      [now, now + backoffMs(Number.POSITIVE_INFINITY, policy)],
    )
    // Most likely the end of a chain is still on its way.
    const leavesChains = due.every(({ attempts }) => attempts + 1 < policy.maxRetries)
    const stuck = await retry(step, due, true, leavesChains)
    const retried = due.filter(({ code }) => !BUSY.includes(code)).length
    step.retries += retried
    return { retried, hasApplied: stuck.length < due.length }
  })
  if (hasApplied) await retryBlocked(ledger)
  return retried
}

/** After a change, which may have made way for rows that a constraint kept out: a parent has come, a unique value is free. */
export async function retryBlocked(ledger: Ledger): Promise<void> {
  const blocked = `SELECT ${NAME} FROM alopex_sync.unapplied WHERE code LIKE '23%'`
  const next = `${blocked} AND NOT has_failed UNION ALL (${blocked} AND has_failed ORDER BY due_at LIMIT ${DEAD_LETTERS_TRIED})`
  for (let hasApplied = true; hasApplied;) {
    const names = await ledger.database.query<RowName>(next)
    hasApplied = (await retryUntilStuck(ledger, names)) < names.length
  }
}

/** All of them, and their attempts begin anew. */
export async function retryAll(ledger: Ledger): Promise<void> {
  const names = await ledger.step(({ sql }) =>
    sql.query<RowName>(`UPDATE alopex_sync.unapplied SET attempts = 0 RETURNING ${NAME}`),
  )
  await retryUntilStuck(ledger, names)
}

/** Gives how many are left. */
async function retryUntilStuck(ledger: Ledger, names: readonly RowName[]): Promise<number> {
  for (let left = names; left.length > 0;) {
    const stuck: RowName[] = []
    for (let from = 0; from < left.length; from += KNOT_ROWS_MAX) {
      const some = left.slice(from, from + KNOT_ROWS_MAX)
      stuck.push(...(await ledger.stepWithRows((step) => retry(step, some, false))))
    }
    const isStuck = stuck.length === left.length
    if (isStuck && left.length <= KNOT_ROWS_MAX) return left.length
    // A chain that chains.ts does not see may come apart in one of the two directions.
    stuck.reverse()
    if (stuck.length <= KNOT_ROWS_MAX) {
      left = stuck
      continue
    }
    // A step sees only its own rows' chains and circles. Longer ones are found beforehand.
    const waiters = await waitersByName(ledger, stuck)
    const untied = isStuck ? await untieCircles(ledger, waiters) : new Set()
    if (isStuck && untied.size === 0) return left.length
    left = [...new Set([...inOrder(waiters), ...stuck])].filter((name) => !untied.has(name))
  }
  return 0
}

async function waitersByName(ledger: Ledger, names: readonly RowName[]): Promise<Waiters<RowName>> {
  const links = new Map<Link, RowName>()
  for (let from = 0; from < names.length; from += STEP_ROWS) {
    const read = await ledger.stepWithRows(async (step) => {
      const some: [Link, RowName][] = []
      for (const name of names.slice(from, from + STEP_ROWS)) {
        const row = await SyncedRow.load(step, name)
        if (row.table !== undefined) some.push([linkOf(row), name])
      }
      return some
    })
    for (const [link, name] of read) links.set(link, name)
  }
  const all = [...links.keys()]
  const waiters = await ledger.step((step) => waitersAmong(step, all, all))
  const nameOf = (link: Link): RowName => links.get(link)!
  return new Map([...waiters].map(([link, those]) => [nameOf(link), those.map(nameOf)]))
}

/** No circle is parted, so one may make a step long. Gives the rows that were applied. */
async function untieCircles(ledger: Ledger, waiters: Waiters<RowName>): Promise<ReadonlySet<RowName>> {
  const steps: RowName[][] = []
  for (const circle of circlesOf(waiters).filter(({ length }) => length <= CIRCLE_ROWS_MAX)) {
    const last = steps.at(-1)
    if (last !== undefined && last.length + circle.length <= KNOT_ROWS_MAX) last.push(...circle)
    else steps.push(circle)
  }
  const applied = new Set(steps.flat())
  for (const names of steps)
    for (const name of await ledger.stepWithRows((step) => retry(step, names, false))) applied.delete(name)
  return applied
}

/** Gives those that are still not applied. `leavesChains`: they are not tried as parts of a knot. */
async function retry(
  step: Step,
  names: readonly RowName[],
  isCounted: boolean,
  leavesChains = false,
): Promise<RowName[]> {
  const stuck = await tryEach(step, await settleChains(step, names), isCounted)
  const rows = [...stuck.keys()]
  const waiters = await waitersAmong(
    step,
    rows.filter(({ problem }) => problem?.code === '23503'),
    rows.filter(({ problem }) => problem?.code === '23505'),
  )
  if (stuck.size < 2 || stuck.size < names.length) {
    const hopeless = new Set<SyncedRow>()
    for (const row of inOrder(waiters)) {
      if (!hopeless.has(row) && (await tryEach(step, [stuck.get(row)!], false)).size === 0) stuck.delete(row)
      else for (const waiter of waiters.get(row) ?? []) hopeless.add(waiter)
    }
    return [...stuck.values()]
  }
  // Nothing was written since they were loaded.
  const problems = rows.map(({ problem }) => problem)
  const chained = new Set(leavesChains ? inOrder(waiters) : [])
  await untie(
    step,
    rows.filter((row) => !chained.has(row)),
    waiters,
  )
  for (const [i, row] of rows.entries()) if (row.problem !== problems[i]) await row.save()
  return rows.filter(({ problem }) => problem !== undefined).map((row) => stuck.get(row)!)
}

/** Chains that are complete go in their order, without a failed attempt for each row. Gives the rows that are left. */
async function settleChains(step: Step, names: readonly RowName[]): Promise<readonly RowName[]> {
  const kept = await overRows(step, `SELECT key FROM alopex_sync.unapplied WHERE ${OF_ROWS} AND code = '23503'`, names)
  const linked = names.filter((name) => kept.has(idOf(name)))
  if (linked.length < 2) return names
  const settled = new Set<RowName>()
  await step.hopefully(async () => {
    const rows = await SyncedRow.loadAll(step, linked)
    const ordered = inOrder(
      await waitersAmong(
        step,
        rows.filter(({ table }) => table !== undefined),
      ),
    )
    await settleTogether(step, ordered)
    for (const row of ordered) if (row.problem === undefined) settled.add(linked[rows.indexOf(row)]!)
  })
  return names.filter((name) => !settled.has(name))
}

async function tryEach(step: Step, names: readonly RowName[], isCounted: boolean): Promise<Map<SyncedRow, RowName>> {
  const stuck = new Map<SyncedRow, RowName>()
  for (const name of names) {
    const row = await SyncedRow.load(step, name)
    await applyRow(step, row)
    await row.save(isCounted)
    // Not when a row comes in: the delete of its twin may be on the way.
    const joined = row.problem?.code === '23505' && (await joinTwins(step, name))
    if (joined instanceof SyncError && BUSY.includes(joined.code)) {
      row.problem = joined
      await row.save()
    }
    if (row.problem !== undefined && joined !== true) stuck.set(row, name)
  }
  return stuck
}
