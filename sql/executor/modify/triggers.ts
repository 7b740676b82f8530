/**
 * Firing a table's triggers within one statement (PostgreSQL 15 manual, chapter 39), in the order of their names:
 *
 *     BEFORE statement → for each row: BEFORE (may change or leave out the row) → the row is written, and noted
 *                      → all rows are done → AFTER for each noted row → AFTER statement
 *
 * What is noted waits in the queue of foreign keys (modify-foreign.ts), whose actions fire triggers in the same way; what a
 * constraint trigger that is deferred is to be told waits for the end of the transaction. A trigger function runs inside the
 * statement and sees what it has done so far; by the names of REFERENCING it reads the rows that the statement has changed.
 */

import { namesSystemColumns } from '../../catalog/builtin/system-columns.ts'
import type { Catalog, RelationRow, TriggerOperation, TriggerRow } from '../../catalog/catalog.ts'
import { SYNC_MOVE, SYNC_TRIGGER } from '../../catalog/descriptors/sync-schema.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { refuseRestricted } from '../../catalog/privileges/privileges.ts'
import { carriedRow, type Origin, originOf } from '../../catalog/types/carried.ts'
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapChildren, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { NO_TRANSITIONS, type Occasion, type Transition, type Transitions, type Versions } from '../../types/trigger.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate } from '../expression/compile.ts'
import { RowStore } from '../memory/row-store.ts'
import type { Execution, Instruments, MutableRow, Pause } from '../operator.ts'
import type { DeferredCheck } from './deferred.ts'
import { positionsOf } from './modify-table.ts'
import { sharedByParts } from './statement-end.ts'

/** PostgreSQL checks foreign keys by triggers, whose names begin so. */
export const KEY_TRIGGERS = 'RI_ConstraintTrigger_'

interface Bound {
  readonly trigger: TriggerRow
  readonly holds: ((row: Row) => boolean) | undefined
}
/** What AFTER triggers are still to be told: of a row, or (without either row) that a statement is done. */
export interface Happened {
  readonly kind: 'trigger'
  readonly run: TriggerRun
  readonly triggers: readonly Bound[]
  readonly operation: TriggerOperation
  /** Places among the rows that the run has noted. */
  readonly old: number | undefined
  readonly row: number | undefined
  readonly changes: Changes | undefined
  readonly versions: Versions | undefined
  /** Sync is told that it is one half of a move between partitions. */
  readonly isMove?: true
}

export const tellsSync = (happened: Happened | undefined): happened is Happened =>
  happened?.triggers.some(({ trigger }) => trigger.name === SYNC_TRIGGER) === true

/** What an operation has done to the table's rows until its statement triggers are told: the transition tables. */
interface Changes {
  readonly old: RowStore
  readonly new: RowStore
}

/** How far a table's statement triggers are. The parts of a WITH that write are one statement to them. */
interface Statement {
  readonly begun: Set<TriggerOperation>
  readonly ended: Map<TriggerOperation, Happened>
  readonly changes: Map<TriggerOperation, Changes>
}
const newStatement = (): Statement => ({ begun: new Set(), ended: new Map(), changes: new Map() })

/** Triggers by when they fire, as far as anybody has asked. */
type Wanted = Record<TriggerRow['timing'], Record<TriggerRow['level'], { [K in TriggerOperation]?: readonly Bound[] }>>
const nobodyAsked = (): Wanted => ({
  before: { row: {}, statement: {} },
  after: { row: {}, statement: {} },
  instead: { row: {}, statement: {} },
})

export class TriggerRun {
  readonly #x: Execution
  readonly #table: RelationRow
  readonly #triggers: readonly Bound[]
  readonly #width: number
  readonly #statement: Statement
  #noted: RowStore | undefined
  readonly #origin: Origin | undefined
  #wantedBy = nobodyAsked()
  readonly hasTransitions: boolean
  #assigned: ReadonlySet<number> | undefined
  /** A foreign key's action at work, as errors tell it. */
  within: string | undefined
  /** Some function names a system column: whoever writes a row then sets `versions` before AFTER triggers are asked. */
  readonly readsVersions: boolean
  versions: Versions | undefined

  constructor(table: RelationRow, triggers: readonly TriggerRow[], x: Execution, env: CompileEnv) {
    this.#x = x
    this.#table = table
    this.#statement = sharedByParts(x, table.oid, newStatement)
    const types = table.columns.filter((column) => !column.dropped).map((column) => column.type)
    this.#width = types.length
    this.#origin = originOf(env.catalog, types)
    this.hasTransitions = triggers.some(({ oldTable, newTable }) => (oldTable ?? newTable) !== undefined)
    this.readsVersions = triggers.some((trigger) => namesSystemColumns(env.catalog.function(trigger.function)!))
    this.#triggers = triggers.map((trigger) => ({
      trigger,
      holds: trigger.when && compilePredicate(overBoth(trigger.when, table, env), env).bind(x),
    }))
  }

  /** Columns that UPDATE's list names, for UPDATE OF; undefined: any. */
  set assigned(columns: ReadonlySet<number> | undefined) {
    this.#assigned = columns
    this.#wantedBy = nobodyAsked()
  }

  /** Whether rows have to be shown to somebody before it is done to them. */
  changesRows(operation: TriggerOperation): boolean {
    return this.#wanted('before', 'row', operation).length > 0
  }

  /** BEFORE … FOR EACH ROW: the row as it goes on, for DELETE the old one; undefined: it is left out. */
  *before(
    operation: TriggerOperation,
    old: Row | undefined,
    row: MutableRow | undefined,
    versions?: Versions,
  ): Generator<Pause, MutableRow | undefined, undefined> {
    let now = row
    for (const bound of this.#wanted('before', 'row', operation)) {
      if (!this.#holds(bound, old, now)) continue
      const given = yield* this.#call(bound.trigger, operation, old, now, NO_TRANSITIONS, versions)
      if (given === undefined) return undefined
      // The row may be filled in yet: it must be nobody else's.
      if (operation !== 'delete' && given !== now) now = given.slice()
    }
    return now ?? (old as MutableRow)
  }

  /** INSTEAD OF: what the triggers make of a view's row (for DELETE the old one); undefined: nothing is done. */
  *instead(
    operation: TriggerOperation,
    old: Row | undefined,
    row: MutableRow | undefined,
  ): Generator<Pause, MutableRow | undefined, undefined> {
    let now = row
    for (const { trigger } of this.#wanted('instead', 'row', operation)) {
      const given = yield* this.#call(trigger, operation, old, now, NO_TRANSITIONS)
      if (given === undefined) return undefined
      // The row may be filled in yet: it must be nobody else's.
      if (operation !== 'delete' && given !== now) now = given.slice()
    }
    return now ?? (old as MutableRow)
  }

  /**
   * What AFTER … FOR EACH ROW is to be told of a row; undefined: nothing. `named`: the statement's table, this or one above.
   * `keysFrom`: the mark of the deferred checks before the row's foreign keys had added theirs.
   */
  after(
    named: RelationRow,
    operation: TriggerOperation,
    old: Row | undefined,
    row: Row | undefined,
    keysFrom?: number,
  ): Happened | undefined {
    const all = this.#wanted('after', 'row', operation)
    const isGathered =
      this.hasTransitions &&
      named.oid === this.#table.oid &&
      this.#triggers.some(({ trigger }) => readsChanges(trigger, operation))
    if (all.length === 0 && !isGathered) return undefined
    const [before, now] = [old?.slice(0, this.#width), row?.slice(0, this.#width)]
    let changes: Changes | undefined
    if (isGathered) {
      changes = this.#changesOf(operation)
      if (before !== undefined) changes.old.hold(before)
      if (now !== undefined) changes.new.hold(now)
    }
    let place = keysFrom
    const triggers = all.filter((bound) => {
      if (!this.#holds(bound, old, row)) return false
      const check = this.#deferred(bound, operation, before, now)
      if (check === undefined) return true
      this.#x.deferred!.add(check, place !== undefined && bound.trigger.name < KEY_TRIGGERS ? place++ : undefined)
      return false
    })
    if (triggers.length === 0) return undefined
    const noted = (this.#noted ??= new RowStore(this.#x))
    return {
      kind: 'trigger',
      run: this,
      triggers: triggers.length === all.length ? all : triggers,
      operation,
      old: before && noted.hold(before),
      row: now && noted.hold(now),
      changes,
      versions: this.versions,
    }
  }

  /** A row has changed in a table below this one: it is among the transition tables of a statement on this table. */
  gather(operation: TriggerOperation, old: Row | undefined, row: Row | undefined): void {
    if (
      !this.#statement.begun.has(operation) ||
      !this.#triggers.some(({ trigger }) => readsChanges(trigger, operation))
    )
      return
    const changes = this.#changesOf(operation)
    if (old !== undefined) changes.old.hold(old.slice(0, this.#width))
    if (row !== undefined) changes.new.hold(row.slice(0, this.#width))
  }

  #changesOf(operation: TriggerOperation): Changes {
    let changes = this.#statement.changes.get(operation)
    if (changes === undefined)
      this.#statement.changes.set(operation, (changes = { old: new RowStore(this.#x), new: new RowStore(this.#x) }))
    return changes
  }

  /** What tells the trigger at the end of the transaction; undefined: it does not wait for that. */
  #deferred(
    bound: Bound,
    operation: TriggerOperation,
    old: Row | undefined,
    row: Row | undefined,
  ): DeferredCheck | undefined {
    const { constraint } = bound.trigger
    if (constraint === undefined || this.#x.deferred?.waits(constraint) !== true) return undefined
    refuseRestricted(this.#x.context as CatalogCallContext, 'fire deferred trigger')
    const { versions } = this
    const tell = () => this.#call(bound.trigger, operation, old, row, NO_TRANSITIONS, versions)
    return { constraint, table: this.#table.oid, run: (x) => this.#tellDeferred(bound.trigger, tell, x) }
  }

  /** A trigger that the transaction has dropped since is not told. */
  *#tellDeferred({ oid }: TriggerRow, tell: () => Iterable<Pause>, x: Execution): Generator<Pause, void, undefined> {
    const { catalog } = x.context as CatalogCallContext
    const table = catalog.relation(this.#table.oid)
    if (table?.triggers?.some((trigger) => trigger.oid === oid)) yield* tell()
  }

  /** BEFORE … FOR EACH STATEMENT: once, however often foreign keys come back to the table. */
  *begin(operation: TriggerOperation): Generator<Pause, void, undefined> {
    if (this.#statement.begun.has(operation)) return
    this.#statement.begun.add(operation)
    for (const bound of this.#wanted('before', 'statement', operation))
      if (this.#holds(bound, undefined, undefined))
        yield* this.#call(bound.trigger, operation, undefined, undefined, NO_TRANSITIONS)
  }

  /** What AFTER … FOR EACH STATEMENT is to be told. It takes the place of what it has not been told yet. */
  end(operation: TriggerOperation): Happened | undefined {
    const triggers = this.#wanted('after', 'statement', operation).filter((bound) =>
      this.#holds(bound, undefined, undefined),
    )
    if (triggers.length === 0) return undefined
    const end: Happened = {
      kind: 'trigger',
      run: this,
      triggers,
      operation,
      old: undefined,
      row: undefined,
      versions: undefined,
      changes: triggers.some(({ trigger }) => readsChanges(trigger, operation))
        ? this.#changesOf(operation)
        : undefined,
    }
    this.#statement.ended.set(operation, end)
    return end
  }

  *tell(happened: Happened): Generator<Pause, void, undefined> {
    const { triggers, operation, changes, versions, isMove } = happened
    const old = happened.old === undefined ? undefined : this.#noted!.at(happened.old)
    const row = happened.row === undefined ? undefined : this.#noted!.at(happened.row)
    const isStatement = old === undefined && row === undefined
    if (isStatement && this.#statement.ended.get(operation) !== happened) return
    // Later changes are another statement's to those who read them.
    if (isStatement) this.#statement.changes.delete(operation)
    for (const { trigger } of triggers) {
      const told = isMove && trigger.name === SYNC_TRIGGER ? asMove(trigger) : trigger
      yield* this.#call(told, operation, old, row, transitionsOf(trigger, changes, this.#origin), versions)
    }
  }

  /** A generated column is, when a source of it is assigned, or when a trigger may change any. */
  #isComputedAnew(number: number, assigned: ReadonlySet<number>): boolean {
    const { generated, default: value } = this.#table.columns[number - 1]!
    if (generated === undefined || value === undefined) return false
    return (
      some(value, (part) => part.kind === 'var' && assigned.has(part.column)) ||
      this.#triggers.some(
        ({ trigger }) =>
          trigger.timing === 'before' && trigger.level === 'row' && trigger.operations.includes('update'),
      )
    )
  }

  #wanted(timing: TriggerRow['timing'], level: TriggerRow['level'], operation: TriggerOperation): readonly Bound[] {
    const known = this.#wantedBy[timing][level]
    let wanted = known[operation]
    if (wanted === undefined) {
      const assigned = this.#assigned
      wanted = this.#triggers.filter(
        ({ trigger }) =>
          trigger.timing === timing &&
          trigger.level === level &&
          trigger.operations.includes(operation) &&
          (operation !== 'update' ||
            trigger.columns.length === 0 ||
            assigned === undefined ||
            trigger.columns.some((column) => assigned.has(column) || this.#isComputedAnew(column, assigned))),
      )
      known[operation] = wanted
    }
    return wanted
  }

  #holds({ holds }: Bound, old: Row | undefined, row: Row | undefined): boolean {
    if (holds === undefined) return true
    const none = new Array<null>(this.#width).fill(null)
    return holds([...(old?.slice(0, this.#width) ?? none), ...(row ?? none)])
  }

  #call(
    trigger: TriggerRow,
    operation: TriggerOperation,
    old: Row | undefined,
    row: Row | undefined,
    transitions: Transitions,
    versions?: Versions,
  ): Generator<Pause, Row | undefined, undefined> {
    const steps = this.#x.context.callTrigger!(trigger.function, {
      on: occasionOf(trigger, operation, this.#table),
      old: old === undefined || old.length === this.#width ? old : old.slice(0, this.#width),
      new: row,
      madeUnder: this.#origin?.catalog,
      versions,
      within: trigger.timing === 'before' ? this.within : undefined,
      assigned: this.#assigned,
      transitions,
    }) as Generator<Pause, Row | undefined, undefined>
    return this.#x.instruments === undefined ? steps : this.#timed(trigger, steps, this.#x.instruments)
  }

  *#timed<T>(
    { oid, name, constraint }: TriggerRow,
    steps: Generator<Pause, T, undefined>,
    { triggers }: Instruments,
  ): Generator<Pause, T, undefined> {
    const counted = triggers.get(oid) ?? {
      name,
      table: this.#table.name,
      isConstraint: constraint !== undefined,
      calls: 0,
      totalMs: 0,
    }
    triggers.set(oid, counted)
    const began = performance.now()
    const answer = yield* steps
    counted.calls++
    counted.totalMs += performance.now() - began
    return answer
  }
}

const moveTriggers = new WeakMap<TriggerRow, TriggerRow>()
function asMove(trigger: TriggerRow): TriggerRow {
  if (!moveTriggers.has(trigger)) moveTriggers.set(trigger, { ...trigger, name: SYNC_MOVE })
  return moveTriggers.get(trigger)!
}

const occasions = new WeakMap<TriggerRow, Map<TriggerOperation, Occasion>>()
function occasionOf(trigger: TriggerRow, operation: TriggerOperation, { oid: table }: RelationRow): Occasion {
  let known = occasions.get(trigger)
  if (known === undefined) occasions.set(trigger, (known = new Map()))
  let occasion = known.get(operation)
  if (occasion === undefined) {
    const { name, timing, level, args } = trigger
    known.set(operation, (occasion = { trigger: name, timing, level, operation, table, args }))
  }
  return occasion
}

const readsChanges = ({ oldTable, newTable, operations }: TriggerRow, operation: TriggerOperation): boolean =>
  (oldTable !== undefined || newTable !== undefined) && operations.includes(operation)

function transitionsOf(
  { oldTable, newTable }: TriggerRow,
  changes: Changes | undefined,
  origin: Origin | undefined,
): Transitions {
  if (changes === undefined || (oldTable === undefined && newTable === undefined)) return NO_TRANSITIONS
  const read = (rows: RowStore): Transition =>
    origin === undefined
      ? rows
      : {
          get count() {
            return rows.count
          },
          at: (place, catalog) => carriedRow(origin, catalog as Catalog, rows.at(place), undefined),
        }
  const tables = new Map<string, Transition>()
  if (oldTable !== undefined) tables.set(oldTable, read(changes.old))
  if (newTable !== undefined) tables.set(newTable, read(changes.new))
  return tables
}

/** The triggers that fire in this session, by name; undefined: none. */
export function triggersOf(table: RelationRow, x: Execution, env: CompileEnv): TriggerRun | undefined {
  const firing = firingTriggers(table, x.context.settings)
  return firing.length === 0 ? undefined : new TriggerRun(table, firing, x, env)
}

function firingTriggers(table: RelationRow, settings: Execution['context']['settings']): readonly TriggerRow[] {
  if (table.triggers === undefined) return []
  const { isReplica, isReplaying, syncsReplays } = settings
  return table.triggers
    .filter(
      ({ enabled, name }) =>
        (!isReplaying || (syncsReplays && name === SYNC_TRIGGER)) &&
        (enabled === 'A' || enabled === (isReplica ? 'R' : 'O')),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** A condition over the old row and the new one, side by side. */
function overBoth(when: Expression, table: RelationRow, { catalog }: CompileEnv): Expression {
  const position = positionsOf(table)
  const live = table.columns.filter((column) => !column.dropped)
  const lower = (e: Expression): Expression => {
    if (e.kind !== 'var') return mapChildren(e, lower)
    const first = e.relation === 0 ? 0 : live.length
    if (e.column < 0) return { kind: 'const', value: table.oid, type: OID.oid, typmod: -1 }
    if (e.column > 0)
      return { kind: 'column', index: first + position[e.column]!, type: e.type, typmod: e.typmod, ...collationPart(e) }
    // In a partition it is a row of the partitioned table, whose columns may have another order.
    const whole = catalog.relation(catalog.typeRow(e.type)!.relation) ?? table
    const columns = whole.columns.filter((column) => !column.dropped)
    const fields = columns.map(
      ({ name, type, typmod }): Expression => ({
        kind: 'column',
        index: first + live.findIndex((own) => own.name === name),
        type,
        typmod,
      }),
    )
    return { kind: 'row', fields, names: columns.map((column) => column.name), type: e.type, typmod: -1 }
  }
  return lower(when)
}
