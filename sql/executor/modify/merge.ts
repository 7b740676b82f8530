/**
 * MERGE. Rows come as pairs of target and source, the target's columns first and its key last; a source row without a
 * partner has no key. The first clause whose condition holds says what becomes of it; a target row is changed once.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Plan } from '../../plan/plan.ts'
import { sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compilePredicate, compileRow } from '../expression/compile.ts'
import { type Execution, type MutableRow, type Operator, Pause, SLICE_OVER, type Steps } from '../operator.ts'
import { Pace, repeatable, stopOf } from '../pace.ts'
import { compileAssignments } from './assignments.ts'
import { assignedIn, bindPlaces, type Place, type Places, placesOf } from './family.ts'
import { EVENTS_MAX, ForeignQueue } from './modify-foreign.ts'
import { compilePolicies } from './modify-policies.ts'
import { CHANGED, changedByTrigger, pauseFor, type TableRun } from './modify-rows.ts'
import { beginModification } from './modify-target.ts'
import { type Again, compileRecheck } from './recheck.ts'

type MergePlan = Extract<Plan, { kind: 'merge' }>

interface Clause {
  readonly matched: boolean
  readonly kind: 'update' | 'insert' | 'delete' | 'nothing'
  readonly condition: Compiled<boolean> | undefined
  /** The new row, of an UPDATE or INSERT. */
  readonly values: Compiled<MutableRow> | undefined
}

interface Merge {
  readonly table: RelationRow
  readonly env: CompileEnv
  readonly input: Operator
  readonly clauses: readonly Clause[]
  /** Attribute numbers of the columns that an UPDATE names. */
  readonly assigned: ReadonlySet<number>
  readonly policies: ReturnType<typeof compilePolicies>
  readonly recheck: Compiled<ReturnType<Again>>
  readonly places: Places | undefined
}

export function compileMerge(plan: MergePlan, env: CompileEnv): Operator {
  const table = env.catalog.relation(plan.table)
  invariant(table !== undefined, `relation ${plan.table}`)
  const input = env.compilePlan(plan.input, env)
  const clauses = plan.actions.map((action): Clause => {
    const values =
      action.kind === 'update'
        ? compileAssignments(table, action.assignments, env)
        : action.kind === 'insert'
          ? compileRow(action.values, env)
          : undefined
    return {
      matched: action.matched,
      kind: action.kind,
      condition: action.condition && compilePredicate(action.condition, env),
      values,
    }
  })
  const keyed = { table, key: plan.input.columns.length - 1, strength: 'no-key-update' } as const
  const updates = plan.actions.flatMap((action) => (action.kind === 'update' ? action.assignments : []))
  const merge: Merge = {
    table,
    env,
    input,
    clauses,
    assigned: new Set(updates.map(({ column }) => column)),
    policies: compilePolicies(plan.policies, table, env),
    recheck: compileRecheck(plan.recheck, [keyed], env),
    places: plan.inherited ? placesOf(table, env) : undefined,
  }
  return {
    run(x) {
      return merged(merge, x)
    },
  }
}

function* merged(merge: Merge, x: Execution): Steps {
  const { table, env, input, clauses, assigned, places } = merge
  beginModification(x)
  const queue = new ForeignQueue(x, env)
  const run = queue.table(table)
  const live = table.columns.filter((column) => !column.dropped).length
  const bound = clauses.map(({ matched, kind, condition, values }) => ({
    matched,
    kind,
    holds: condition?.bind(x),
    values: values?.bind(x),
  }))
  const anew = merge.recheck.bind(x)
  run.merges = true
  run.askPolicies = merge.policies?.bind(x)
  const { triggers } = run
  const placeOf = places && bindPlaces(places, run, x)
  const operations = (['insert', 'update', 'delete'] as const).filter((kind) =>
    clauses.some((clause) => clause.kind === kind),
  )
  if (triggers !== undefined) {
    triggers.assigned = assigned
    for (const operation of operations) yield* triggers.begin(operation)
  }
  // Rows that it has deleted after somebody else changed them: in PostgreSQL further source rows find no partner there.
  const gone = new Set<Key>()
  const pace = new Pace(x)
  for (const step of input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    for (const given of step) {
      let row = given
      let isNewest = false
      for (let at = 0; at < bound.length; at++) {
        const { matched, kind, holds, values } = bound[at]!
        const key = row[row.length - 1] as Key | null
        if (matched === (key === null)) continue
        if (holds !== undefined) {
          let taken: boolean | undefined
          while ((taken = repeatable(x, holds, row)) === undefined) yield stopOf(x)
          if (!taken) continue
        }
        if (kind === 'nothing') break
        let next: MutableRow | undefined
        if (values !== undefined) while ((next = repeatable(x, values, row)) === undefined) yield stopOf(x)
        if (key === null) {
          if ((yield* run.put(next!)) !== undefined) x.affected++
          break
        }
        if (gone.size > 0 && !isNewest && gone.has(key)) {
          row = unmatched(row, live)
          at = -1
          continue
        }
        const place = placeOf?.(key)
        const holder = place?.run ?? run
        if (place !== undefined) {
          holder.merges = true
          if (holder.triggers !== undefined) holder.triggers.assigned = assignedIn(assigned, place.columns)
        }
        const changer = x.txn.changer(key, isNewest)
        if (changer === 'itself') throw twice()
        if (changer === 'inner') {
          const isShown = kind !== 'insert' && holder.triggers?.changesRows(kind) === true
          throw changedByTrigger(isShown ? 'update' : 'update or delete')
        }
        const old = row.length === live + 1 ? row : row.slice(0, live)
        if (run.askPolicies !== undefined) {
          const { written } = x.txn
          run.askPolicies(next === undefined ? 'to delete' : 'to update', old, holder.writer.table.oid)
          if (x.txn.hasWrittenSince(key, written)) throw changedByTrigger('update or delete')
        }
        const done = yield* change(run, place, key, old, next, isNewest)
        if (done === CHANGED) {
          // Somebody has changed the row: the clauses are asked from the first on, of its newest version or of none.
          const newest = yield* anew(row)
          isNewest = newest !== undefined
          row = newest ?? unmatched(row, live)
          at = -1
          continue
        }
        if (done) x.affected++
        if (done && isNewest && kind === 'delete') gone.add(given.at(-1) as Key)
        break
      }
      if (pace.over()) yield SLICE_OVER
    }
    if (queue.pending >= EVENTS_MAX) yield* queue.early(table)
    if (x.sliceOver()) yield SLICE_OVER
  }
  yield* queue.finish(run, ...operations.toReversed())
}

/**
 * `next` undefined: the row is deleted. Rows are those of the table that was named, `place` is where they lie, unless it has
 * all its rows itself. CHANGED when it is no longer what the snapshot saw, false when a trigger leaves it alone.
 */
function* change(
  root: TableRun,
  place: Place | undefined,
  key: Key,
  found: Row,
  given: MutableRow | undefined,
  isNewest: boolean,
): Generator<Pause, boolean | typeof CHANGED, undefined> {
  const run = place?.run ?? root
  const old = place?.stored(key, found, isNewest) ?? found
  let next = given
  if (place !== undefined && given !== undefined) next = place.inside(given, old)
  let isLocked = isNewest
  const operation = next === undefined ? 'delete' : 'update'
  if (run.triggers?.changesRows(operation) === true) {
    const row = yield* run.show(operation, key, old, next, isNewest)
    if (row === CHANGED) return CHANGED
    if (row === undefined) return false
    if (next !== undefined) next = row
    isLocked = true
  }
  if (next !== undefined && place !== undefined && !run.fits(next)) {
    const moved = yield* root.move(run, key, old, next, isLocked)
    return moved === CHANGED ? CHANGED : moved !== undefined
  }
  if (next !== undefined) run.prepare(next, 'updated')
  const work = () => (next === undefined ? run.delete(key, old, isLocked) : run.update(key, old, next, isLocked))
  let wait = work()
  for (; wait !== undefined && wait !== CHANGED; wait = work()) yield pauseFor(wait)
  return wait ?? true
}

/** A pair whose target is gone: the source row alone. */
const unmatched = (row: Row, live: number): MutableRow =>
  row.map((value, i) => (i < live || i === row.length - 1 ? null : value))

const twice = () =>
  sqlError('21000', 'MERGE command cannot affect row a second time', {
    hint: 'Ensure that not more than one source row matches any one target row.',
  })
