/**
 * INSERT: rows in, rows and index entries out, a batch at a time. Keys that ascend within a batch (most loads) are known to
 * be free after one look at their span; others are looked at one by one.
 *
 * ON CONFLICT asks its indexes first: a row that is there is left alone or updated, and one that this statement has put
 * or changed itself may not be updated again (21000). Whoever is changing or deleting that row just then is waited for.
 * Of a partitioned table each row asks the indexes of the partition that it goes to.
 */

import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { successor } from '../../../storage/keys/map.ts'
import { type LockStrength, OWN_WRITE } from '../../../storage/kv/kv.ts'
import type { RelationRow, RuleRow } from '../../catalog/catalog.ts'
import { firingRules, replacesAll, ruledConflict } from '../../catalog/descriptors/rules.ts'
import { impliedBy } from '../../catalog/implies.ts'
import { indexLine } from '../../catalog/partitions/partitions.ts'
import type { Plan } from '../../plan/plan.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import { goesRowByRow, watchesInserts } from '../effects.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compilePredicate } from '../expression/compile.ts'
import { constantFold } from '../expression/evaluate.ts'
import {
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from '../operator.ts'
import { Pace, repeatable, singly, stopOf } from '../pace.ts'
import { expressionsOf } from '../plan-walk.ts'
import { compileAssignments } from './assignments.ts'
import { expectNewRows } from './coming-keys.ts'
import type { ExclusionRun } from './exclusion.ts'
import { EVENTS_MAX, ForeignQueue } from './modify-foreign.ts'
import { compilePolicies } from './modify-policies.ts'
import { CHANGED, changedByTrigger, type IndexRun, outlastAny, pauseFor, type TableRun } from './modify-rows.ts'
import { beginModification } from './modify-target.ts'
import { compileViewChecks, type ViewChecks } from './modify-view.ts'
import { isChanged } from './recheck.ts'
import { compileReturning, type Returning } from './returning.ts'
import { asReturned, type Destination, type Router } from './route.ts'

type InsertPlan = Extract<Plan, { kind: 'insert' }>

interface Insert {
  readonly plan: InsertPlan
  readonly env: CompileEnv
  readonly table: RelationRow
  readonly input: Operator
  readonly returning: Returning | undefined
  readonly upsert: Upsert | undefined
  readonly checks: ViewChecks | undefined
  readonly policies: ReturnType<typeof compilePolicies>
}
/** DO UPDATE: over the existing row and the one proposed. */
interface Upsert {
  readonly where: Compiled<boolean> | undefined
  readonly values: Compiled<MutableRow>
}

export function compileInsert(plan: InsertPlan, around: CompileEnv): Operator {
  const table = around.catalog.relation(plan.table)
  invariant(table !== undefined, `relation ${plan.table}`)
  const { conflict } = plan
  const actsOnRows = watchesInserts(table, around.catalog)
  // A trigger may change a setting that RETURNING or the next row's default reads.
  const env = actsOnRows ? { ...around, isObserved: true } : around
  const isWatched = actsOnRows || expressionsOf(plan).some((e) => goesRowByRow(e, env))
  const input = env.compilePlan(plan.input, isWatched ? env : { ...env, isDrained: true })
  const insert: Insert = {
    plan,
    env,
    table,
    // RETURNING is computed when a batch is written, and a function in it must not see the rows behind its own.
    input: plan.returning?.some((e) => goesRowByRow(e, env)) ? singly(input) : input,
    returning: plan.returning && compileReturning(plan.returning, env),
    upsert:
      conflict.kind === 'update'
        ? {
            where: conflict.where && compilePredicate(conflict.where, env),
            values: compileAssignments(table, conflict.assignments, env),
          }
        : undefined,
    checks: compileViewChecks(plan.checks, table, env),
    policies: compilePolicies(plan.policies, table, env),
  }
  return {
    run(x) {
      return inserted(insert, x)
    },
  }
}

function* inserted(insert: Insert, x: Execution): Steps {
  const { plan, table } = insert
  beginModification(x)
  const queue = new ForeignQueue(x, insert.env)
  const run = queue.table(table)
  run.checkViews = insert.checks?.bind(x)
  run.askPolicies = insert.policies?.bind(x)
  const returning = insert.returning?.bind(x)
  const upserting = plan.conflict.kind === 'none' ? undefined : conflictRows(withArbiters(insert, x), run, x)
  const { triggers } = run
  const { conflict } = plan
  if (triggers !== undefined) {
    yield* triggers.begin('insert')
    if (conflict.kind === 'update') {
      triggers.assigned = new Set(conflict.assignments.map(({ column }) => column))
      yield* triggers.begin('update')
    }
  }
  for (const step of insert.input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const versions: number[][] | undefined = (queue.versions = plan.versions && [])
    expectNewRows(x, run, step, conflict.kind === 'update' ? conflict.indexes : undefined)
    const kept = upserting === undefined ? yield* insertRows(run, step, x) : yield* upserting(step)
    x.affected += kept.length
    if (queue.pending >= EVENTS_MAX) yield* queue.early(table)
    if (returning !== undefined && kept.length > 0) {
      const out: MutableRow[] = []
      while (out.length < kept.length) {
        const row = kept[out.length]!
        const returned = returning(versions === undefined ? row : [...versions[out.length]!, ...row])
        if (returned === undefined) yield stopOf(x)
        else out.push(returned)
        if (returned !== undefined && out.length < kept.length && x.sliceOver()) yield SLICE_OVER
      }
      yield out
    }
    if (x.sliceOver()) yield SLICE_OVER
  }
  yield* queue.finish(run, ...(conflict.kind === 'update' ? (['update', 'insert'] as const) : (['insert'] as const)))
}

/** Which row of a batch is at work: for error messages that name its line. */
export interface Progress {
  at: number
}

/** Inserts whole rows of live columns; gives them back as they were stored. `routed`: the table was found by their keys. */
export function* insertRows(
  run: TableRun,
  given: RowBatch,
  x: Execution,
  progress?: Progress,
  routed = false,
  pace = new Pace(x),
): Generator<Pause, RowBatch, undefined> {
  const { triggers, router } = run
  if (router !== undefined) return yield* routeRows(run, router, given, x, progress)
  if (triggers?.changesRows('insert') !== true) return yield* writeRows(run, given, x, progress, routed, pace)
  // One after the other: a trigger sees the rows before its own.
  const kept: RowBatch = []
  let free = freeSpan(run, given, x)
  let { written } = x.txn
  for (let i = 0; i < given.length; i++) {
    if (i > 0 && x.sliceOver()) {
      yield SLICE_OVER
      free = freeSpan(run, given.slice(i), x)
      written = x.txn.written
    }
    if (progress !== undefined) progress.at = i
    const steps = triggers.before('insert', undefined, given[i]!)
    let step = steps.next()
    try {
      for (; step.done !== true; step = steps.next()) {
        // Others have run since the look at the span.
        free = undefined
        yield step.value
      }
    } finally {
      steps.return(undefined)
    }
    // So has the trigger: it may have put rows there.
    if (x.txn.written !== written) free = undefined
    const row = step.value
    if (row === undefined) continue
    run.prepare(row, 'inserted', false)
    if (run.checksHaveWritten) free = undefined
    const key = run.newKey(row)
    const isNew = free !== undefined && key >= free.from && key <= free.to
    for (let waiting = run.insert(row, key, isNew); waiting !== undefined; waiting = run.insert(row, key, false)) {
      free = undefined
      yield new Pause(waiting)
    }
    if (isNew) free = { from: successor(key), to: free!.to }
    else if (run.writer.primary !== undefined) free = undefined
    written = x.txn.written
    kept.push(row)
  }
  return kept
}

/** From the first row's key to the last one's, when these ascend and no row is there. */
function freeSpan(run: TableRun, rows: RowBatch, x: Execution): { readonly from: Key; readonly to: Key } | undefined {
  if (run.writer.primary === undefined || run.writer.generated.length > 0 || rows.length < 2) return undefined
  const [from, to] = [run.newKey(rows[0]!), run.newKey(rows.at(-1)!)]
  return from < to && !x.txn.anyIn({ from, to: successor(to) }) ? { from, to } : undefined
}

/** Rows of a partitioned table, each into its partition; they come back with that table's oid behind their columns. */
function* routeRows(
  run: TableRun,
  router: Router,
  given: RowBatch,
  x: Execution,
  progress: Progress | undefined,
): Generator<Pause, RowBatch, undefined> {
  const written: RowBatch = []
  const places: Destination[] = []
  // What is wrong with a row is told when those before it are written.
  let failed: { readonly error: unknown } | undefined
  const pace = new Pace(x)
  for (let i = 0; i < given.length && failed === undefined; i++) {
    if (i > 0 && pace.over()) yield SLICE_OVER
    try {
      run.checkBound(given[i]!)
      places.push(router.find(given[i]!))
    } catch (error) {
      failed = { error }
    }
  }
  const writing = new Pace(x)
  for (let from = 0, next = 0; from < places.length; from = next) {
    if (from > 0 && writing.over()) yield SLICE_OVER
    const to = places[from]!
    const rows: RowBatch = []
    for (; places[next] === to; next++) rows.push(to.inside(given[next]!))
    const inner: Progress = { at: 0 }
    try {
      for (const row of yield* insertRows(run.partition(to), rows, x, inner, true, writing))
        written.push(asReturned(to, row))
    } finally {
      if (progress !== undefined) progress.at = from + inner.at
    }
  }
  if (failed === undefined) return written
  if (progress !== undefined) progress.at = places.length
  throw failed.error
}

/** A pause costs a batch another look at its span. It is made only for slow rows: a check or a policy may run queries. */
const WHOLE_BATCH_MS = 10

function* writeRows(
  run: TableRun,
  rows: RowBatch,
  x: Execution,
  progress: Progress | undefined,
  routed: boolean,
  pace: Pace,
): Generator<Pause, RowBatch, undefined> {
  const keys: Key[] = []
  let isNew = false
  const byKey = run.writer.primary !== undefined && run.writer.generated.length === 0
  if (byKey && rows.length > 1) {
    let ascending = true
    for (let i = 0; i < rows.length; i++) {
      const key = run.newKey(rows[i]!)
      if (i > 0 && key <= keys[i - 1]!) ascending = false
      keys.push(key)
    }
    isNew = ascending && !x.txn.anyIn({ from: keys[0]!, to: successor(keys[keys.length - 1]!) })
  }
  let wholeUntil: number | undefined
  for (let i = 0; i < rows.length; i++) {
    if (i > 0 && pace.over() && performance.now() > (wholeUntil ??= performance.now() + WHOLE_BATCH_MS)) {
      yield SLICE_OVER
      isNew &&= !x.txn.anyIn({ from: keys[i]!, to: successor(keys.at(-1)!) })
    }
    if (progress !== undefined) progress.at = i
    const row = rows[i]!
    run.prepare(row, 'inserted', routed)
    isNew &&= !run.checksHaveWritten
    const key = keys[i] ?? run.newKey(row)
    for (let promise = run.insert(row, key, isNew); promise !== undefined; promise = run.insert(row, key, false)) {
      // Others have run since the look at the span.
      isNew = false
      yield new Pause(promise)
    }
  }
  return rows
}

type InsertRows = (given: RowBatch) => Generator<Pause, RowBatch, undefined>

/** With the partial indexes alone that this execution's parameters select. */
function withArbiters(insert: Insert, { context, parameters }: Execution): Insert {
  const { plan, env } = insert
  const { conflict } = plan
  if (conflict.kind === 'none' || conflict.unproven === undefined) return insert
  const { where, predicates } = conflict.unproven
  const given = constantFold(where, env.catalog, context, undefined, parameters)
  const indexes = conflict.indexes.filter((_, i) => !predicates[i] || impliedBy(env.catalog, given, predicates[i]))
  if (indexes.length === 0)
    throw sqlError('42P10', 'there is no unique or exclusion constraint matching the ON CONFLICT specification')
  return { ...insert, plan: { ...plan, conflict: { ...conflict, indexes } } }
}

/** ON CONFLICT within one execution. */
function conflictRows(insert: Insert, run: TableRun, x: Execution): InsertRows {
  const { router } = run
  if (router === undefined) {
    const conflicts = new Conflicts(insert, run, undefined, x)
    return (given) => conflicts.insertRows(given)
  }
  const partitions = new Map<Destination, Conflicts>()
  return function* (given) {
    const kept: RowBatch = []
    for (const row of given) {
      run.checkBound(row)
      const place = router.find(row)
      let conflicts = partitions.get(place)
      if (conflicts === undefined)
        partitions.set(place, (conflicts = new Conflicts(insert, run.partition(place), place, x)))
      for (const written of yield* conflicts.insertRows([place.inside(row)])) kept.push(asReturned(place, written))
    }
    return kept
  }
}

/** An entry may lead to no row for a moment, where the two lie on different nodes. */
const DEAD_ENDS_MAX = 1000

/** ON CONFLICT of one table that holds rows. */
class Conflicts {
  readonly #run: TableRun
  readonly #x: Execution
  readonly #pace: Pace
  readonly #byKey: boolean
  readonly #readsVersion: boolean
  readonly #indexes: readonly IndexRun[]
  /** How the table that was named has its rows, when they are a partition's. */
  readonly #place: Destination | undefined
  readonly #exclusions: readonly ExclusionRun[]
  readonly #catalog: CompileEnv['catalog']
  /** The first of the constraints asked that may be broken for a while. */
  readonly #deferrable: RelationRow['constraints'][number] | undefined
  readonly #where: ((row: Row) => boolean) | undefined
  readonly #values: ((row: Row) => MutableRow) | undefined
  /** By the columns that DO UPDATE names, whatever it gives them. */
  readonly #strength: LockStrength
  readonly #rules: readonly RuleRow[]
  readonly #named: RelationRow
  /** How often the proposed row's conflict has led to no row, though nobody was waited for. */
  #deadEnds = 0

  constructor(insert: Insert, run: TableRun, place: Destination | undefined, x: Execution) {
    const { conflict } = insert.plan
    const { catalog } = insert.env
    invariant(conflict.kind !== 'none', 'an ON CONFLICT')
    const asked = (oid: Oid) =>
      conflict.indexes.length === 0 || indexLine(catalog, oid).some((index) => conflict.indexes.includes(index))
    this.#run = run
    this.#named = insert.table
    this.#rules = firingRules(insert.table, 'update', x.context.settings)
    this.#place = place
    this.#readsVersion = insert.plan.versions === true
    this.#x = x
    this.#pace = new Pace(x)
    this.#byKey = run.writer.primary !== undefined && asked(run.writer.primary.relation.oid)
    this.#indexes = run.indexes.filter(({ writer }) => writer.meets && asked(writer.relation.oid))
    this.#exclusions = run.indexes
      .filter(({ writer }) => writer.exclusion !== undefined && asked(writer.relation.oid))
      .map((index) => run.exclusion(index))
    this.#catalog = catalog
    this.#deferrable = run.writer.table.constraints
      .filter(({ type, index, deferrable }) => type !== 'f' && index !== undefined && deferrable && asked(index))
      .sort((a, b) => a.index! - b.index!)[0]
    this.#where = insert.upsert?.where?.bind(x)
    this.#values = insert.upsert?.values.bind(x)
    const { keyAttributes } = run.writer
    const named = conflict.kind === 'update' ? conflict.assignments : []
    const assigned = named.map(({ column }) => (place === undefined ? column : place.columns[column]!))
    if (run.triggers !== undefined && conflict.kind === 'update') run.triggers.assigned = new Set(assigned)
    const isOfKey = assigned.some((column) => keyAttributes.has(column))
    this.#strength = isOfKey ? 'update' : 'no-key-update'
  }

  *insertRows(given: RowBatch): Generator<Pause, RowBatch, undefined> {
    const { triggers } = this.#run
    const kept: RowBatch = []
    for (const offered of given) {
      if (this.#pace.over()) yield SLICE_OVER
      const row =
        triggers?.changesRows('insert') === true ? yield* triggers.before('insert', undefined, offered) : offered
      if (row === undefined) continue
      this.#run.prepare(row, 'inserted')
      const key = this.#run.newKey(row)
      this.#deadEnds = 0
      for (;;) {
        const other = this.#conflicting(row, key)
        if (other instanceof Promise) {
          yield new Pause(other)
          continue
        }
        if (other === undefined) {
          if (!(yield* this.#inserted(row, key))) continue
          kept.push(row)
          break
        }
        if (this.#values === undefined) {
          if (this.#drifts && this.#x.txn.getNewest(other) === undefined) {
            this.#noteDeadEnd()
            continue
          }
          this.#mustBeVisible(other)
          break
        }
        const changed = yield* this.#update(other, row)
        if (changed === 'gone') continue
        if (changed !== undefined) kept.push(changed)
        break
      }
    }
    return kept
  }

  /**
   * False when another was faster: while this one waited at an index that is not asked, a row came to one that is. Indexes are met in
   * their order, so that the first of them says whether this is an error.
   */
  *#inserted(row: Row, key: Key): Generator<Pause, boolean, undefined> {
    const { txn } = this.#x
    const mark = txn.savepoint()
    let hasWaited = false
    try {
      for (let wait = this.#run.insert(row, key, false); wait !== undefined; wait = this.#run.insert(row, key, false)) {
        yield new Pause(wait)
        hasWaited = true
      }
      return true
    } catch (error) {
      if (!hasWaited || !this.#isAskedOf(error)) throw error
      txn.rollbackTo(mark)
      this.#run.giveUp()
      return false
    }
  }

  /** Whether an error says that the row breaks one of the constraints that ON CONFLICT is about. */
  #isAskedOf(error: unknown): boolean {
    if (!(error instanceof SqlError) || (error.code !== '23505' && error.code !== '23P01')) return false
    const { constraint } = error.fields
    const { primary } = this.#run.writer
    return (
      (this.#byKey && primary?.relation.name === constraint) ||
      this.#indexes.some((index) => index.writer.relation.name === constraint) ||
      this.#exclusions.some((exclusion) => exclusion.name === constraint)
    )
  }

  /**
   * The key of a row that has one of the proposed row's keys. A promise while somebody is putting or changing one: after it all
   * indexes have to be asked again.
   */
  #conflicting(row: Row, key: Key): Key | Promise<unknown> | undefined {
    if (this.#byKey) {
      this.#checkImmediate(this.#run.writer.primary!.relation.oid)
      const found = this.#settled(key, this.#x.txn.getNewest(key) === undefined ? undefined : key)
      if (found !== undefined) return found
    }
    for (const index of this.#indexes) {
      this.#checkImmediate(index.writer.relation.oid)
      const entry = index.entry(row, key)
      if (entry === undefined || !index.meets) continue
      const found = this.#settled(entry, this.#valueOf(entry))
      if (found !== undefined) return found
    }
    this.#checkImmediate(Number.POSITIVE_INFINITY)
    for (const exclusion of this.#exclusions) {
      const opponent = exclusion.find(row, key, false)
      if (opponent !== undefined) return this.#x.txn.outlast(opponent.key) ?? opponent.key
    }
    return undefined
  }

  /** What may be broken until the transaction ends cannot tell now which row is there. Indexes are asked as they were made. */
  #checkImmediate(index: number): void {
    const constraint = this.#deferrable
    if (constraint === undefined || constraint.index! > index) return
    const { name, namespace } = this.#run.writer.table
    throw sqlError(
      '55000',
      'ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters',
      { schema: this.#catalog.namespace(namespace)?.name ?? '', table: name, constraint: constraint.name },
    )
  }

  /** The row that was found at a place, unless somebody who is writing either has to be waited for. */
  #settled(place: Key, found: Key | undefined): Key | Promise<unknown> | undefined {
    return outlastAny(this.#x.txn, found === undefined ? [place] : [place, found]) ?? found
  }

  #valueOf(entry: Key): Key | undefined {
    const found = this.#x.txn.getNewest(entry)
    return found === undefined ? undefined : (found.buffer.latin1Slice(found.start, found.end) as Key)
  }

  get #drifts(): boolean {
    return this.#indexes.some(({ writer }) => writer.drifts !== undefined)
  }

  #noteDeadEnd(): void {
    if (++this.#deadEnds <= DEAD_ENDS_MAX) return
    const { name } = this.#run.writer.table
    throw sqlError('XX002', `a unique index of table "${name}" has an entry for a row that is not there`, {
      hint: 'Please REINDEX it.',
    })
  }

  /** DO NOTHING because of a row that the transaction may not see is a conflict above READ COMMITTED. */
  #mustBeVisible(key: Key): void {
    const { txn } = this.#x
    if (txn.isolation === 'read-committed') return
    txn.noteRead(key)
    const found = txn.getNewest(key)
    if (found !== undefined && found.timestamp !== OWN_WRITE && found.timestamp > txn.snapshot)
      throw sqlError('40001', 'could not serialize access due to concurrent update')
  }

  /** Rules for UPDATE cannot run here. One that replaces every UPDATE, as in an append-only table, must not be bypassed. */
  #passRules(): void {
    if (this.#rules.some(replacesAll)) throw ruledConflict()
    const { kept, context } = this.#x
    for (const rule of this.#rules) {
      if (kept.has(rule)) continue
      kept.set(rule, true)
      context.notice(
        'WARNING',
        '01000',
        `ON CONFLICT DO UPDATE does not apply rule "${rule.name}" of "${this.#named.name}"`,
      )
    }
  }

  /** undefined: WHERE left it alone. 'gone': the indexes have to be asked again. */
  *#update(key: Key, proposed: MutableRow): Generator<Pause, MutableRow | 'gone' | undefined, undefined> {
    const { txn } = this.#x
    // Whether by this row's like, by WITH or by a function.
    if (txn.hasHidden(key)) {
      throw sqlError('21000', 'ON CONFLICT DO UPDATE command cannot affect row a second time', {
        hint: 'Ensure that no rows proposed for insertion within the same command have duplicate constrained values.',
      })
    }
    const promise = txn.lock(key, this.#strength, 'wait')
    if (promise instanceof Promise) yield new Pause(promise)
    const found = txn.getNewest(key)
    if (found === undefined) {
      const conflict = txn.conflict(key)
      if (conflict !== undefined) throw conflict
      txn.unlock(key)
      if (!(promise instanceof Promise)) this.#noteDeadEnd()
      return 'gone'
    }
    // Whoever was waited for may have taken the conflicting value from it.
    if (isChanged(txn, key) && promise instanceof Promise) return 'gone'
    const old = this.#run.writer.read(found.buffer, found.start)
    const place = this.#place
    const both: Value[] =
      place === undefined ? old.concat(proposed) : place.outside(old).concat(place.outside(proposed), place.table.oid)
    const version = this.#readsVersion ? this.#run.versionAt(key) : undefined
    if (version !== undefined) both.push(...version)
    txn.noteRead(key)
    const { written } = txn
    // Before WHERE, whose functions could tell what is in the row.
    this.#run.askPolicies?.('conflicting', old, this.#run.writer.table.oid, version)
    if (this.#where !== undefined) {
      let holds: boolean | undefined
      while ((holds = repeatable(this.#x, this.#where, both)) === undefined) yield stopOf(this.#x)
      if (!holds) return undefined
    }
    if (this.#rules.length > 0) this.#passRules()
    let next: MutableRow | undefined
    while ((next = repeatable(this.#x, this.#values!, both)) === undefined) yield stopOf(this.#x)
    if (txn.hasWrittenSince(key, written)) throw changedByTrigger('update')
    if (place !== undefined) next = place.inside(next, old)
    const { triggers } = this.#run
    if (triggers?.changesRows('update') === true) {
      const shown = yield* this.#run.show('update', key, old, next, true)
      invariant(shown !== CHANGED, 'the row is locked')
      if (shown === undefined) return undefined
      next = shown
    }
    if (!this.#run.fits(next)) {
      throw sqlError('0A000', 'invalid ON UPDATE specification', {
        detail: 'The result tuple would appear in a different partition than the original tuple.',
      })
    }
    this.#run.prepare(next, 'updated')
    const work = () => this.#run.update(key, old, next!, true)
    for (let wait = work(); wait !== undefined; wait = work()) {
      invariant(wait !== CHANGED, 'the row is locked')
      yield pauseFor(wait)
    }
    this.#run.noteUpserted()
    return next
  }
}
