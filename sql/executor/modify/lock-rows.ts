/**
 * SELECT … FOR UPDATE and its kin. Rows are handed on one at a time, so that a LIMIT above locks no more than it takes.
 *
 *     lock (wait, fail, or pass the row by) → is it still what the snapshot saw? else its newest version (recheck.ts)
 *          → the row without its keys
 */
import type { Key, Timestamp } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { WaitPolicy } from '../../../storage/kv/kv.ts'
import { KvError } from '../../../storage/range/errors.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Row } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { type Execution, type MutableRow, type Operator, Pause, type Steps } from '../operator.ts'
import { compileLockedPoint, type LockedPoint, lockAndRead } from './modify-target.ts'
import { type Again, compileRecheck, keepsKey, type LockedTable, lockRow } from './recheck.ts'

type LockRowsPlan = Extract<Plan, { kind: 'lock-rows' }>

export function compileLockRows(plan: LockRowsPlan, env: CompileEnv): Operator {
  const locks = plan.locks.map((lock): Lock => {
    const table = env.catalog.relation(lock.table)
    invariant(table !== undefined, `relation ${lock.table}`)
    return { ...lock, table }
  })
  const [first] = locks
  const point =
    plan.keep !== true && locks.length === 1 && first!.policy === 'wait'
      ? compileLockedPoint(plan.input, first!.table, first!.strength, env)
      : undefined
  const recheck = compileRecheck(plan.recheck, locks, env)
  let input: Operator | undefined
  return {
    run(x) {
      // EXPLAIN ANALYZE counts at the plan's nodes, which a read by the key alone passes by.
      if (point !== undefined && x.instruments === undefined && !x.txn.hasBeneath)
        return lockedPoint(point, first!.key, x)
      return lockedRows(plan, locks, (input ??= env.compilePlan(plan.input, env)), recheck, env, x)
    },
  }
}

interface Lock extends LockedTable {
  readonly policy: WaitPolicy
}

function* lockedPoint(point: LockedPoint, key: number, x: Execution): Steps {
  let row: MutableRow | undefined
  try {
    row = yield* lockAndRead(point, x, false)
  } catch (error) {
    throw onlyLocked(error)
  }
  if (row === undefined) return
  row.splice(key, 1)
  yield [row]
}

function* lockedRows(
  plan: LockRowsPlan,
  locks: readonly Lock[],
  input: Operator,
  recheck: Compiled<ReturnType<Again>>,
  env: CompileEnv,
  x: Execution,
): Steps {
  const keys = new Set(plan.locks.map((lock) => lock.key))
  const anew = recheck.bind(x)
  const awaited = new Set<Timestamp | undefined>()
  for (const step of input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    for (const given of step) {
      const outcome = yield* locked(locks, given, awaited, env, x)
      const row = outcome === 'changed' ? yield* anew(given) : outcome === 'skipped' ? undefined : given
      if (row !== undefined) yield [plan.keep === true ? row : row.filter((_, i) => !keys.has(i))]
    }
  }
}

/** PostgreSQL calls a row that is gone an update too when it was only to be locked. */
function onlyLocked(error: unknown): unknown {
  return error instanceof KvError && error.reason.kind === 'write-conflict'
    ? new KvError({ ...error.reason, deleted: false })
    : error
}

/** Locks the row of each table; 'skipped': one is passed by (SKIP LOCKED). `awaited`: the commits that FOR KEY SHARE has waited for. */
function* locked(
  locks: readonly Lock[],
  row: Row,
  awaited: Set<Timestamp | undefined>,
  env: CompileEnv,
  x: Execution,
): Generator<Pause, 'locked' | 'changed' | 'skipped', undefined> {
  let outcome: 'locked' | 'changed' = 'locked'
  for (const lock of locks) {
    const key = row[lock.key] as Key | null
    // The null side of an outer join.
    if (key === null) continue
    if (lock.table.virtual === true) return yield* lockedDescriptor(lock, key, x)
    const version = () => x.txn.getNewest(key)?.timestamp
    const isLost = () =>
      x.txn.isChanged(key) &&
      !(lock.strength === 'key-share' && keepsKey(x.txn, key, lock.table, env) && !awaited.has(version()))
    // With a snapshot that is kept, whoever has locked a row that was changed since is not waited for, nor passed by.
    if (x.txn.isolation !== 'read-committed' && isLost()) throw onlyLocked(x.txn.conflict(key))
    const answer = lockRow(x.txn, key, lock)
    if (answer === false) return 'skipped'
    // Even FOR KEY SHARE takes the change of one that it has had to wait for, in the later rows too.
    const awaitsChange = answer instanceof Promise && !x.txn.isChanged(key)
    if (answer instanceof Promise) yield new Pause(answer)
    // The transaction itself has changed it since: to a cursor such a row is gone.
    if (x.txn.changer(key) !== undefined) return 'skipped'
    if (!(awaitsChange ? x.txn.isChanged(key) : isLost())) continue
    const conflict = x.txn.conflict(key)
    if (conflict !== undefined) throw onlyLocked(conflict)
    if (awaitsChange && lock.strength === 'key-share') awaited.add(version())
    outcome = 'changed'
  }
  return outcome
}

/** A row of pg_class: its lock keeps DDL and GRANT off the relation. It is shown as the statement found it, unless it is gone. */
function* lockedDescriptor(lock: Lock, key: Key, x: Execution): Generator<Pause, 'locked' | 'skipped', undefined> {
  const answer = lockRow(x.txn, key, lock)
  if (answer instanceof Promise) yield new Pause(answer)
  return answer === false || (x.txn.isChanged(key) && x.txn.getNewest(key) === undefined) ? 'skipped' : 'locked'
}
