/**
 * A row whose key a peer has changed (replication/sync/key-changes.ts). A delete and an insert would lose what only this node has: the
 * columns that do not sync, and the rows of unsynced tables that refer to it. So the histories of both keys travel in one batch, the
 * old row waits, and the new one is made of it by an UPDATE.
 */
import { HISTORY_BYTES_MAX } from '../../replication/sync/delivery.ts'
import { type History, NO_HISTORY, REKEYED } from '../../replication/sync/history.ts'
import { type Direction, leadsBack, otherKeyIn } from '../../replication/sync/key-changes.ts'
import { BATCH_ROWS_MAX, readHistory } from '../../replication/sync/message.ts'
import { idOf, type RowName, readCopies, readNotes, type StoredCopy } from './books.ts'
import type { Step } from './ledger.ts'
import { SyncError } from './result.ts'
import { BUSY, SyncedRow } from './row.ts'

/** So many changes of one row's key are followed. */
const CHANGES_MAX = 16

/** Brings the table to the row's history. */
export async function applyRow(step: Step, row: SyncedRow): Promise<void> {
  if (row.table?.hasLocalParts !== true || row.problem !== undefined) return await row.apply()
  if (row.current === undefined) {
    const former = row.wanted && (await endOfChanges(step, row, 'from'))
    const isLeft = former?.current !== undefined && former.wanted === undefined
    return await (isLeft ? takeOver(row, former) : row.apply())
  }
  const heir = row.wanted === undefined ? await endOfChanges(step, row, 'to') : undefined
  if (heir?.wanted !== undefined) row.heir = heir
  if (row.heir === undefined || row.heir.current !== undefined) await row.apply()
  else row.problem = new SyncError('23503', `its key was changed to ${row.heir.key}, which is not applied yet`)
}

/** The next row along the marks that the table has, or is to have. */
async function endOfChanges(step: Step, row: SyncedRow, direction: Direction): Promise<SyncedRow | undefined> {
  for (let last = row, changes = 0; changes < CHANGES_MAX; changes++) {
    const key = otherKeyIn(last.history, direction)
    if (key === undefined) break
    if (step.isHopeful) throw new SyncError('40001', 'a changed key concerns two rows')
    const next = await SyncedRow.load(step, { table: row.table!.name, key })
    if (!leadsBack(next.history, direction, last.key)) break
    if (next.current !== undefined || next.wanted !== undefined) return next
    last = next
  }
  return undefined
}

async function takeOver(row: SyncedRow, former: SyncedRow): Promise<void> {
  row.inherited = former.current
  await row.apply(former.key)
  const code = row.problem?.code
  if (code !== undefined && BUSY.includes(code)) return
  // A foreign key may forbid the update. Then the new row comes beside the old one, which hands its dependents over when it goes.
  if (code !== undefined && code !== '42703') return await row.apply()
  former.applied(undefined)
  await former.save()
}

const marksOf = (copy: StoredCopy | undefined): History =>
  copy?.history.includes(REKEYED) === true ? readHistory(JSON.parse(copy.history)) : NO_HISTORY

/**
 * The rows of a batch, and after them their other keys' that the peer has not `acknowledged`, as far as there is room.
 * undefined: half of a change is still in the outbox.
 */
export async function withOtherKeys(
  step: Step,
  names: readonly RowName[],
  acknowledged: number,
): Promise<{ readonly rows: readonly (RowName & StoredCopy)[]; readonly isWhole: boolean } | undefined> {
  const copies = await readCopies(step, names)
  const rows = new Map(names.map((name) => [idOf(name), { ...name, ...copies.get(idOf(name))![0]!, changes: 0 }]))
  let bytes = [...rows.values()].reduce((sum, row) => sum + row.bytes, 0)
  // It comes to those that are added, too.
  for (const row of rows.values())
    for (const direction of ['from', 'to'] as const) {
      const key = otherKeyIn(marksOf(row), direction)
      if (key === undefined || row.changes === CHANGES_MAX) continue
      const name = { table: row.table, key }
      const other = rows.get(idOf(name)) ?? (await readCopies(step, [name])).get(idOf(name))?.[0]
      if (other === undefined || !leadsBack(marksOf(other), direction, row.key)) {
        const notes = (await readNotes(step, [name])).get(idOf(name))
        if (notes?.some(({ columns }) => columns?.[0] === row.key) === true) return undefined
        continue
      }
      if (rows.has(idOf(name)) || other.sequence <= acknowledged) continue
      bytes += other.bytes
      if (rows.size === BATCH_ROWS_MAX || bytes > HISTORY_BYTES_MAX) return { rows: [...rows.values()], isWhole: false }
      rows.set(idOf(name), { ...name, ...other, changes: row.changes + 1 })
    }
  return { rows: [...rows.values()], isWhole: true }
}
