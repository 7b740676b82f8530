/**
 * A row that the table keeps out because it has an equal key in another spelling. The two become one (replication/sync/spellings.ts).
 * Where the table's spelling gives way, its row is updated and not deleted, so that rows which refer to it stay.
 */
import { staysBefore } from '../../replication/sync/spellings.ts'
import type { RowName } from './books.ts'
import type { Step } from './ledger.ts'
import { SyncError } from './result.ts'
import { SyncedRow } from './row.ts'

/** Of a row that is saved. False: it has no twin. After an error both are as they were. */
export async function joinTwins(step: Step, name: RowName): Promise<boolean | SyncError> {
  const table = (await step.tables()).get(name.table)!
  const twins = await step.attempt(async () => {
    const key = await table.spellingOf(name.key)
    if (key === undefined || key === name.key) return undefined
    const [coming, held] = [await SyncedRow.load(step, name), await SyncedRow.load(step, { ...name, key })]
    if (held.problem !== undefined) throw held.problem
    if (held.wanted !== undefined) {
      const [staying, left] = staysBefore(key, name.key) ? [held, coming] : [coming, held]
      staying.absorb(left)
    }
    const { wanted } = coming
    if (wanted !== undefined) {
      await table.lock(key)
      const changes = new Map([...wanted].filter(([column, value]) => held.current!.get(column) !== value))
      coming.current = coming.checked(await table.rekey(key, name.key, changes))
      held.current = undefined
    }
    for (const row of [held, coming]) {
      await row.apply()
      // A column that is missing here keeps no row out.
      if (row.problem !== undefined && row.problem.code !== '42703') throw row.problem
    }
    return [coming, held]
  })
  if (twins === undefined || twins instanceof SyncError) return twins ?? false
  for (const row of twins) await row.save()
  return true
}
