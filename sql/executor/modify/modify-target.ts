/**
 * The rows an UPDATE or DELETE is about.
 *
 * A change of one row by its whole primary key locks the key first, and then reads what is there: of however many transactions
 * that change the row at once, none looks at it twice.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import type { Found, LockStrength } from '../../../storage/kv/kv.ts'
import { CTID } from '../../catalog/builtin/system-columns.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import { type Execution, type MutableRow, type Operator, Pause, type Steps } from '../operator.ts'
import { expressionsOf, mayStop } from '../plan-walk.ts'
import { type IndexScan, indexOf, pointKey } from '../scan/index-bounds.ts'
import { compilePoint } from '../scan/scan.ts'
import { keepsKey, newestPlace, placeNow } from './recheck.ts'
import { endingsOf } from './statement-end.ts'

const MODIFICATIONS = Symbol('data-modifying operators begun')

/** A statement that changes rows begins: it reads as of now. */
export function beginModification(x: Execution): void {
  x.txn.hideWrites()
  x.kept.set(MODIFICATIONS, ((x.kept.get(MODIFICATIONS) as number | undefined) ?? 0) + 1)
}

/** Whether a row may come that this statement has changed already, as any part of a WITH may: then `isDone` has to be asked. */
export const maySeeAgain = (target: Target, x: Execution): boolean =>
  target.mayRepeat || (x.kept.get(MODIFICATIONS) as number) > 1 || endingsOf(x) !== undefined

export interface Target extends Operator {
  /** Its rows are locked already, and in their newest version. */
  isNewest(x: Execution): boolean
  /** The same row may come more than once. */
  readonly mayRepeat: boolean
}

/** `strength` undefined: no row is locked before it is seen. */
export function targetRows(
  input: Plan,
  table: RelationRow,
  strength: LockStrength | undefined,
  env: CompileEnv,
): Target {
  const point = strength && compileLockedPoint(input, table, strength, env)
  if (point !== undefined) {
    let counted: Operator | undefined
    // EXPLAIN ANALYZE counts at the plan's nodes, which a read by the key alone passes by.
    const isDirect = (x: Execution): boolean => x.instruments === undefined && !x.txn.hasBeneath
    return {
      isNewest: isDirect,
      mayRepeat: false,
      run: (x) => (isDirect(x) ? lockedPoint(point, x) : (counted ??= env.compilePlan(input, env)).run(x)),
    }
  }
  const operator = env.compilePlan(input, { ...env, rowByRow: true })
  return { isNewest: () => false, mayRepeat: mayRepeat(input), run: (x) => operator.run(x) }
}

/** Only one scan of the table itself gives each row once. */
function mayRepeat(plan: Plan): boolean {
  if (plan.kind === 'project' || plan.kind === 'filter') return mayRepeat(plan.input)
  return plan.kind !== 'seq-scan' && plan.kind !== 'index-scan' && plan.kind !== 'bitmap-scan'
}

export interface LockedPoint {
  readonly key: (x: Execution) => Key | undefined
  readonly read: (x: Execution, get?: (key: Key) => Found | undefined) => MutableRow | undefined
  readonly filtered: boolean
  readonly strength: LockStrength
  /** A row that was changed may still have the key that it is locked for. */
  keepsKey(x: Execution, key: Key): boolean
}

/** undefined: the plan is more than one row by the whole key that its table is ordered by. */
export function compileLockedPoint(
  plan: Plan,
  table: RelationRow,
  strength: LockStrength,
  env: CompileEnv,
): LockedPoint | undefined {
  const scan = plan.kind === 'project' ? plan.input : plan
  if (scan.kind !== 'index-scan' || scan.table !== table.oid || readsMore(plan, env) || readsMore(scan, env))
    return undefined
  // Only the recheck knows that a ctid does not name the next version.
  if (scan.filter !== undefined && scan.wanted.includes(CTID)) return undefined
  const index = indexOf(scan, env)
  if (!index.clustered) return undefined
  const key = pointKey(scan as IndexScan, index, env)
  const read = key && compilePoint(plan, env)
  return (
    key &&
    read && {
      key,
      read,
      filtered: scan.filter !== undefined,
      strength,
      keepsKey: (x, at) => strength === 'key-share' && keepsKey(x.txn, at, table, env),
    }
  )
}

const readsMore = (plan: Plan, env: CompileEnv): boolean =>
  expressionsOf(plan).some((e: Expression) => mayStop(e, env.catalog))

function* lockedPoint(point: LockedPoint, x: Execution): Steps {
  const row = yield* lockAndRead(point, x, true)
  if (row !== undefined) yield [row]
}

/** The row in its newest version, locked (`changes`: to be changed); undefined when it was not there at the snapshot, or is none of the statement's any more. */
export function* lockAndRead(
  point: LockedPoint,
  x: Execution,
  changes: boolean,
): Generator<Pause, MutableRow | undefined, undefined> {
  const { txn } = x
  const key = point.key(x)
  if (key === undefined) return undefined
  // A row that the filter leaves out is not locked.
  if (point.filtered && point.read(x) === undefined) return undefined
  // Even FOR KEY SHARE takes the change of one that it has had to wait for.
  let awaitsChange = false
  const isLost = () => txn.isChanged(key) && (awaitsChange || !point.keepsKey(x, key))
  // With a snapshot that is kept, whoever has locked a row that was changed since is not waited for.
  if (txn.isolation !== 'read-committed' && isLost() && point.read(x) !== undefined) throw txn.conflict(key)
  const mark = txn.savepoint()
  const granted = txn.lock(key, point.strength, 'skip')
  let isThere = false
  if (granted === false) {
    // Someone else is at it; one that is only being inserted is not waited for.
    if (txn.getSeen(key) === undefined) {
      txn.noteRead(key)
      return undefined
    }
    isThere = !txn.hasWritten(key)
    awaitsChange = point.strength === 'key-share' && !txn.isChanged(key)
    const promise = txn.lock(key, point.strength, 'wait', changes)
    if (promise instanceof Promise) yield new Pause(promise)
  } else if (granted instanceof Promise) yield new Pause(granted)
  // Whoever has waited mostly wants the newer version, and then need not read the old one again.
  const isOvertaken = isThere && txn.isolation === 'read-committed' && isLost()
  const row = isOvertaken ? undefined : point.read(x)
  /** Nobody has to wait for a row that is not there. A statement that runs again after its wait had the lock before the mark. */
  const letGo = () => {
    txn.rollbackTo(mark)
    if (txn.getNewest(key) === undefined) txn.unlock(key)
  }
  if (row === undefined && !isOvertaken) letGo()
  else if (isOvertaken || isLost()) {
    const conflict = txn.conflict(key)
    if (conflict !== undefined) throw conflict
    const place = placeNow(txn, key)
    let newest: Found | undefined
    const changed = place === key ? point.read(x, (at) => (newest = txn.getNewest(at))) : undefined
    if (newest !== undefined) return changed
    letGo()
    // The row stays locked where it is now, as PostgreSQL has it, although it is none of the statement's.
    if (place !== undefined && place !== key) yield* newestPlace(txn, key, point)
    return undefined
  }
  return row
}
