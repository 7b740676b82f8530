/**
 * READ COMMITTED meets a row that somebody has changed since the statement's snapshot (PostgreSQL's EvalPlanQual): its newest
 * version is locked and takes the old one's place, the statement's conditions are asked again of it alone, and everything else
 * stays as the snapshot has it. The lock on a row that does not pass any more stays.
 *
 *     update t set n = n + 1 where id < 3       another session has committed n = 5 meanwhile
 *         row of the scan   n = 1, changed      → n = 5, id < 3 still holds → 6
 */
import type { Key, Timestamp } from '../../../storage/keys/brand.ts'
import { type Found, type LockStrength, OTHER_PARTITION, type Txn, type WaitPolicy } from '../../../storage/kv/kv.ts'
import { KvError } from '../../../storage/range/errors.ts'
import { NO_CTID } from '../../access/stamp.ts'
import { CTID, VERSION_COLUMNS } from '../../catalog/builtin/system-columns.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Recheck } from '../../plan/plan.ts'
import { sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compilePredicate, compileRow } from '../expression/compile.ts'
import { type MutableRow, Pause } from '../operator.ts'
import { repeatable, stopOf } from '../pace.ts'
import { placesOf } from './family.ts'
import { sameImage, type TableWriter, tableWriter } from './modify-table.ts'

/** A table whose rows are locked or changed. */
export interface LockedTable {
  readonly table: RelationRow
  /** Where its rows' key stands in the operator's input row. */
  readonly key: number
  readonly strength: LockStrength
  readonly policy?: WaitPolicy
}

/** The row with what has changed in it; undefined when it is none of the statement's rows any more. */
export type Again = (row: Row) => Generator<Pause, MutableRow | undefined, undefined>

export function compileRecheck(
  recheck: Recheck,
  tables: readonly LockedTable[],
  env: CompileEnv,
): Compiled<ReturnType<Again>> {
  const holds = compilePredicate(recheck.holds, env)
  const anew = compileRow(recheck.row, env)
  const others = tables.map(({ table }) => placesOf(table, env))
  return {
    bind(x) {
      // Most executions never meet such a row.
      let bound: { holds(row: Row): boolean; anew(row: Row): MutableRow } | undefined
      return function* (row) {
        const whole: Value[] = []
        const places: (Key | null)[] = []
        for (const [i, locked] of tables.entries()) {
          const { table, key } = locked
          const old = row[key] as Key | null
          const place = old === null ? null : yield* newestPlace(x.txn, old, locked)
          const found = place === null || place === undefined ? undefined : x.txn.getNewest(place)
          const to = found === undefined ? undefined : others[i]?.(place!)
          const writer = tableWriter(to?.table ?? table, env)
          if (found !== undefined) {
            const stored = writer.read(found.buffer, found.start)
            whole.push(...(to?.outside(stored) ?? stored))
            whole.push(...writer.stamps.columns(place!, found.buffer, found.start, found.end))
            const isSame = place === old && !x.txn.isChanged(old!)
            whole.push(isSame ? writer.stamps.column(CTID, old!, found.buffer, found.start, found.end) : NO_CTID)
          } else if (old !== null) {
            x.txn.leave(old)
            return undefined
          } else for (let i = 0; i <= writer.live.length + VERSION_COLUMNS.length; i++) whole.push(null)
          places.push(place ?? null)
        }
        whole.push(...row)
        bound ??= { holds: holds.bind(x), anew: anew.bind(x) }
        let passes: boolean | undefined
        while ((passes = repeatable(x, bound.holds, whole)) === undefined) yield stopOf(x)
        if (!passes) return undefined
        let next: MutableRow | undefined
        while ((next = repeatable(x, bound.anew, whole)) === undefined) yield stopOf(x)
        for (let i = 0; i < tables.length; i++) next[tables[i]!.key] = places[i]!
        return next
      }
    },
  }
}

/** Only NOWAIT needs the table, to name it. */
type Locking = Pick<LockedTable, 'strength' | 'policy'> & { readonly table?: RelationRow }

/** Throws 55P03. */
export function lockRow(txn: Txn, key: Key, { strength, policy = 'wait', table }: Locking): ReturnType<Txn['lock']> {
  try {
    return txn.lock(key, strength, policy)
  } catch (error) {
    if (table !== undefined && error instanceof KvError && error.reason.kind === 'lock-not-available')
      throw sqlError('55P03', `could not obtain lock on row in relation "${table.name}"`)
    throw error
  }
}

/** Follows a row to where an update of its key has put it, and locks it there. */
export function* newestPlace(
  txn: Txn,
  key: Key,
  how: Locking,
  version?: Timestamp,
): Generator<Pause, Key | undefined, undefined> {
  let locked = key
  for (;;) {
    const place = placeNow(txn, key, version)
    if (place === undefined || place === locked) return place
    txn.leave(locked)
    const granted = lockRow(txn, place, how)
    if (granted === false) return undefined
    if (granted instanceof Promise) yield new Pause(granted)
    locked = place
  }
}

/** `whereIs`; a row that another session has moved to another partition ends the statement. */
export function placeNow(txn: Txn, key: Key, version?: Timestamp): Key | undefined {
  const place = txn.whereIs(key, version)
  if (place === OTHER_PARTITION)
    throw sqlError('40001', 'tuple to be locked was already moved to another partition due to concurrent update')
  return place
}

/** After `lock`: whether the row has changed since the snapshot. Above READ COMMITTED that is an error. */
export function isChanged(txn: Txn, key: Key): boolean {
  if (!txn.isChanged(key)) return false
  const conflict = txn.conflict(key)
  if (conflict !== undefined) throw conflict
  return true
}

/** Whether a changed row has kept its key: who has only locked that (FOR KEY SHARE, a foreign key) goes on with the row it knows. */
export function keepsKey(txn: Txn, key: Key, table: RelationRow, env: CompileEnv): boolean {
  if (txn.whereIs(key) !== key) return false
  const writer = tableWriter(placesOf(table, env)?.(key).table ?? table, env)
  const read = (found: Found | undefined) => found && writer.read(found.buffer, found.start)
  const old = read(txn.getSeen(key))
  const now = read(txn.getNewest(key))
  return old !== undefined && now !== undefined && haveSameKeys(writer, old, now)
}

/** Whether two versions of a row agree in all that a foreign key could refer to. */
export const haveSameKeys = (writer: TableWriter, old: Row, now: Row): boolean =>
  [...writer.keyAttributes].every((attribute) => {
    const at = writer.position[attribute]!
    return sameImage(writer, attribute, old[at]!, now[at]!)
  })
