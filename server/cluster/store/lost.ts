/**
 * What a primary had answered before another one took its place without it. Its store was set aside then; compared with the log that
 * counts, it tells which commits are missing there:
 *
 *     set aside   … 41 42 43a 44a         the store of the old primary
 *     this node   … 41 42 43b 44b 45b     a copy of the new one's
 *
 * They are kept as lines of JSON beside it, `replaced-….lost`, until a person removes them.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { open, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { EntryStore } from '../../../replication/log/entry-store.ts'
import { type ChangedRow, changedRowReader, type RowBefore } from '../../../sql/embedded/changed-rows.ts'
import type { LostChange } from '../../../sql/session/nodes/cluster.ts'
import { quoteLiteral } from '../../../sql/types/text/quote.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { Row } from '../../../storage/engine/page.ts'
import type { Timestamp } from '../../../storage/keys/brand.ts'
import { millisecondsOf, systemClock } from '../../../storage/keys/clock.ts'
import { openKv } from '../../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../../storage/range/local-log.ts'
import { openMachine } from '../../../storage/range/machine.ts'
import { ASIDE } from '../../store-files.ts'
import { LostVersions } from './lost-versions.ts'
import { inReplayOrder } from './replay-order.ts'

const REPORT = '.lost'

/** Stores in a folder that were set aside and not looked through yet. */
export const unreported = (folder: string): readonly string[] =>
  readdirSync(folder).filter(
    (name) => name.startsWith(ASIDE) && !name.includes(REPORT) && !existsSync(join(folder, name + REPORT)),
  )

/** Gives how many changes were lost. `now`: the store that counts, and `own` its log. */
export async function reportLost(
  node: string,
  path: string,
  engine: Engine,
  now: Engine,
  own: EntryStore,
): Promise<number> {
  const machine = openMachine(engine, 'range/1', () => {})
  const old = EntryStore.open(engine, machine.appliedIndex())
  const missing = old === undefined ? [] : [...old.missingFrom(own)]
  const shared = missing[0] && old!.entries(old!.firstIndex(), missing[0].index, Number.POSITIVE_INFINITY)
  const lost = new LostVersions(missing, shared ?? [], engine, now)
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine), readOnly: true })
  const file = await open(`${path}${REPORT}.new`, 'w', 0o600)
  let count = 0
  try {
    const read = await changedRowReader(kv, lost.before)
    if (old?.hasForgottenMissing(own) === true) {
      const first = firstVersionAt(lost) ?? kv.now()
      await file.write(`${JSON.stringify(earlierChanges(node, first, path))}\n`)
      count++
    }
    for (const versions of lost.written()) {
      // A table's definition is many entries, and told once; equal rows are told each.
      const lines = new Map<string, string>()
      for (const version of commitByCommit(versions, lost.before)) {
        const { key, timestamp: at, value } = version
        const changed = read({ key, at, value })
        lost.noteTold(version)
        if (changed === undefined) continue
        const line = lineOf(node, changed)
        lines.set(`${at} ${changed.change === 'definition' ? line : key}`, line)
      }
      count += lines.size
      if (lines.size > 0) await file.write(`${[...lines.values()].join('\n')}\n`)
      else await nextTurn()
    }
    await file.sync()
  } finally {
    await file.close()
    await kv.close()
  }
  await rename(`${path}${REPORT}.new`, path + REPORT)
  return count
}

function firstVersionAt(lost: LostVersions): Timestamp | undefined {
  for (const [version] of lost.written()) if (version !== undefined) return version.timestamp
  return undefined
}

/** The log keeps only so much. */
const earlierChanges = (node: string, before: Timestamp, path: string): LostChange => ({
  node,
  at: new Date(millisecondsOf(before) - 1).toISOString(),
  database: '',
  relation: '',
  change: 'unknown',
  row: null,
  sql: `RAISE WARNING ${quoteLiteral(`changes before this moment are lost too, and not listed: they are in ${path}`.replaceAll('%', '%%'))};`,
})

/** Each is ordered when its turn has come: `before` knows the earlier ones by then. */
function* commitByCommit(versions: readonly Row[], before: RowBefore): Iterable<Row> {
  const commits = new Map<Timestamp, Row[]>()
  for (const version of versions.toSorted((a, b) => a.timestamp - b.timestamp)) {
    if (!commits.has(version.timestamp)) commits.set(version.timestamp, [])
    commits.get(version.timestamp)!.push(version)
  }
  for (const writes of commits.values()) yield* inReplayOrder(writes, before)
}

function lineOf(node: string, { at, row, ...changed }: ChangedRow): string {
  const lost: LostChange = {
    node,
    at: new Date(millisecondsOf(at)).toISOString(),
    row: row === undefined ? null : JSON.stringify(row),
    ...changed,
  }
  return JSON.stringify(lost)
}

export function* lostChanges(folder: string): Iterable<LostChange> {
  const reports = readdirSync(folder).filter((name) => name.startsWith(ASIDE) && name.endsWith(REPORT))
  for (const report of reports.sort())
    for (const line of readFileSync(join(folder, report), 'utf8').split('\n'))
      if (line !== '') yield JSON.parse(line) as LostChange
}
