/**
 * Foreign keys, at the end of a statement as PostgreSQL's triggers are: changes of rows leave events in a queue, `finish`
 * works them off, and what it does to other rows leaves further events, until none is left.
 *
 *     child row came   → its parent must be there: lock it (key-share), look at the newest state           else 23503
 *                        REPEATABLE READ and above: at the snapshot too; one that has gone since is 40001
 *     parent row went  → NO ACTION, RESTRICT: no child may be there, at the newest state                    else 23503
 *                        CASCADE, SET NULL, SET DEFAULT: change the children
 *
 * This is the queue and the actions; foreign-checks.ts has the look-ups.
 * Checks of constraints that are deferred now go to the transaction's list instead; actions never wait.
 *
 * Either table may be partitioned. A parent is looked for in the partition that its key belongs to; children in all of
 * theirs, each of which has the constraint as its own. A parent row that moves to another partition is an update.
 */

import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { type LockStrength, OTHER_PARTITION, OWN_WRITE } from '../../../storage/kv/kv.ts'
import type { Catalog, ConstraintRow, RelationRow, TriggerOperation } from '../../catalog/catalog.ts'
import { type KeyDuty, keyTriggerState } from '../../catalog/descriptors/key-triggers.ts'
import { ancestorsOf, membersOf } from '../../catalog/partitions/partitions.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { type Execution, type MutableRow, SLICE_OVER } from '../operator.ts'
import { ChildrenAhead, type Gone, PARENTS_MIN } from './children-ahead.ts'
import { expectLookUps, type LookUp } from './coming-keys.ts'
import {
  type Child,
  childCheck,
  childrenOf,
  deferredChild,
  deferredParent,
  isSuperseded,
  lockChildTables,
  lockParentTables,
  noAction,
  type Verified,
  type Waits,
} from './foreign-checks.ts'
import { type ForeignKey, foreignKeyOf, pick } from './foreign-key.ts'
import { exclusionCheck, isAlone, uniqueCheck } from './late-checks.ts'
import { CHANGED, changedByTrigger, type NotYet, pauseFor, TableRun } from './modify-rows.ts'
import { constraintOf, type IndexWriter, sameImage, type TableWriter, tableWriter } from './modify-table.ts'
import { newestPlace } from './recheck.ts'
import { type Destination, destination } from './route.ts'
import { type Ending, endingsOf, type Part } from './statement-end.ts'
import { type Happened, KEY_TRIGGERS, type TriggerRun, tellsSync } from './triggers.ts'

type Event =
  | Happened
  | { readonly kind: 'child'; readonly fk: ForeignKey; readonly key: Key; readonly values: Row }
  /** The parent's key, and the new one when it was an update. */
  | { readonly kind: 'parent'; readonly fk: ForeignKey; readonly old: Row; readonly now: Row | undefined }
  /** A deferrable constraint's, of an index. */
  | { readonly kind: 'late'; readonly check: LateCheck }

const NO_EVENTS: readonly Event[] = []

type LateCheck = (x: Execution) => Waits<void>

/** Events kept before those that may be checked early are. */
export const EVENTS_MAX = 1024
/** Events kept behind a child without a parent, which a later row's trigger or function may yet insert. */
const POSTPONED_MAX = 100_000

export class ForeignQueue implements Part {
  /** When RETURNING reads them: the VERSION_COLUMNS of the rows that are written, in order. */
  versions: number[][] | undefined
  readonly #x: Execution
  #env: CompileEnv
  readonly #tables = new Map<Oid, TableRun>()
  #verified: Verified | undefined
  /** By table: the triggers above it that have transition tables, and how its rows become theirs. */
  #gatherers: Map<Oid, { readonly triggers: TriggerRun; readonly place: Destination }[]> | undefined
  /** Whose transition tables get the rows: the table first asked for, then that of each foreign key's action in turn. */
  #named: RelationRow | undefined
  /** The row that is being inserted comes from another partition. */
  isMoving = false
  /** Sync is to be told that the moving row has left its partition. */
  #hasDeparted = false
  #events: Event[] = []
  /** So many of them have been looked at early, and wait for the end. */
  #kept = 0
  /** The next one has been checked early in vain. */
  #isPostponed = false

  constructor(x: Execution, env: CompileEnv) {
    this.#x = x
    this.#env = env
    endingsOf(x)?.begin(this)
  }

  table(table: RelationRow): TableRun {
    let run = this.#tables.get(table.oid)
    if (run !== undefined) return run
    this.#named ??= table
    run = new TableRun(tableWriter(table, this.#env), this.#x, this)
    this.#tables.set(table.oid, run)
    const { triggers } = run
    if (triggers?.hasTransitions !== true) return run
    this.#gatherers ??= new Map()
    for (const { table: below } of membersOf(this.#env.catalog, table))
      if (below !== table)
        this.#gatherers.set(below.oid, [
          ...(this.#gatherers.get(below.oid) ?? []),
          { triggers, place: destination(table, below) },
        ])
    return run
  }

  #gather({ table }: TableWriter, operation: TriggerOperation, old: Row | undefined, row: Row | undefined): void {
    if (this.#gatherers === undefined) return
    for (const { triggers, place } of this.#gatherers.get(table.oid) ?? [])
      if (triggers === this.#tables.get(this.#named!.oid)?.triggers)
        triggers.gather(operation, old && place.outside(old as MutableRow), row && place.outside(row as MutableRow))
  }

  // ---- what happened

  /** Whether the trigger would fire that has this duty in PostgreSQL. */
  #fires({ table }: TableWriter, constraint: ConstraintRow, duty: KeyDuty): boolean {
    const { settings } = this.#x.context
    const state = table.keyTriggerStates === undefined ? 'O' : keyTriggerState(table, constraint, duty)
    return state === 'O'
      ? settings.checksForeignKeys
      : !settings.isReplaying && (state === 'A' || (state === 'R' && settings.isReplica))
  }

  inserted(writer: TableWriter, key: Key, row: Row): void {
    const first = this.#events.length
    const firstDeferred = this.#x.deferred?.mark()
    for (const constraint of writer.foreignKeys)
      if (this.#fires(writer, constraint, 'child-insert')) this.#child(writer, constraint, key, row)
    const happened = this.#triggers(writer)?.after(this.#named!, 'insert', undefined, row, firstDeferred)
    const arrives = this.isMoving && this.#hasDeparted && tellsSync(happened)
    this.#tellAround(first, arrives ? { ...happened, isMove: true } : happened)
    if (!this.isMoving) this.#gather(writer, 'insert', undefined, row)
  }

  /** `isOwn`: the transaction itself has written `old`. */
  updated(writer: TableWriter, old: Row, newKey: Key, row: Row, isOwn: boolean): void {
    const first = this.#events.length
    const firstDeferred = this.#x.deferred?.mark()
    this.#referencesChanged(writer, old, newKey, row, isOwn)
    this.#tellAround(first, this.#triggers(writer)?.after(this.#named!, 'update', old, row, firstDeferred))
    this.#gather(writer, 'update', old, row)
  }

  #referencesChanged(writer: TableWriter, old: Row, newKey: Key, row: Row, isOwn: boolean): void {
    // Actions come before checks: a row may point at itself.
    this.#parentsChanged(writer, old, row)
    for (const constraint of writer.foreignKeys) {
      if (!this.#fires(writer, constraint, 'child-update')) continue
      const fk = this.#foreignKey(writer.table, constraint)
      // PostgreSQL looks for the parent again whenever a row's last version is the transaction's own. Only then can a
      // deferred check be waiting, which no longer finds a row whose key has changed.
      if (isOwn || fk.childPositions.some((at, i) => !sameImage(writer, constraint.columns[i]!, old[at]!, row[at]!)))
        this.#child(writer, constraint, newKey, row)
    }
  }

  #parentsChanged(writer: TableWriter, old: Row, row: Row): void {
    for (const { table, constraint } of writer.referencing) {
      if (!this.#fires(writer, constraint, 'parent-update')) continue
      const fk = this.#foreignKey(table, constraint)
      if (
        constraint.foreignKey!.columns.some(
          (column, i) => !sameImage(writer, column, old[fk.parentPositions[i]!]!, row[fk.parentPositions[i]!]!),
        )
      )
        this.#parent(fk, old, row)
    }
  }

  /** `moves`: the row goes to another partition. Only foreign keys to this very partition lose it. */
  deleted(writer: TableWriter, old: Row, moves: boolean): void {
    const first = this.#events.length
    const firstDeferred = this.#x.deferred?.mark()
    for (const { table, constraint } of writer.referencing)
      if ((!moves || constraint.parent === undefined) && this.#fires(writer, constraint, 'parent-delete'))
        this.#parent(this.#foreignKey(table, constraint), old, undefined)
    const happened = this.#triggers(writer)?.after(this.#named!, 'delete', old, undefined, firstDeferred)
    const departs = moves && tellsSync(happened)
    this.#hasDeparted = departs
    this.#tellAround(first, departs ? { ...happened, isMove: true } : happened)
    if (!moves) this.#gather(writer, 'delete', old, undefined)
  }

  /** A row of the table that the statement names is in another partition now. Both are that table's rows. Throws 0A000. */
  moved(writer: TableWriter, from: RelationRow, old: Row, row: Row): void {
    this.#triggers(writer)?.gather('update', old, row)
    if (!this.#x.context.settings.checksForeignKeys) return
    const { catalog } = this.#env
    for (const above of ancestorsOf(catalog, from)) {
      if (above.oid === writer.table.oid) break
      if (catalog.referencing(above.oid).some(({ constraint }) => constraint.parent === undefined))
        throw halfReferenced(above, writer.table)
    }
    this.#parentsChanged(writer, old, row)
  }

  #triggers(writer: TableWriter): TriggerRun | undefined {
    return this.#tables.get(writer.table.oid)?.triggers
  }
  #tell(happened: Happened | undefined): void {
    if (happened !== undefined) this.#events.push(happened)
  }

  /** Triggers fire by their names, and those of a row's foreign keys, whose events lie from `first` on, have names too. */
  #tellAround(first: number, happened: Happened | undefined): void {
    if (happened === undefined) return
    const { triggers } = happened
    const before =
      first === this.#events.length ? 0 : triggers.findLastIndex(({ trigger }) => trigger.name < KEY_TRIGGERS) + 1
    if (before > 0) this.#events.splice(first, 0, { ...happened, triggers: triggers.slice(0, before) })
    if (before < triggers.length)
      this.#events.push(before === 0 ? happened : { ...happened, triggers: triggers.slice(before) })
  }

  lateUnique(table: TableWriter, index: IndexWriter, bare: Key, values: Row): void {
    const now = this.#x
    this.#late(
      table,
      index,
      (x) => uniqueCheck(x, table, index, bare, values),
      () => isAlone(now, bare),
    )
  }

  lateExclusion(table: TableWriter, index: IndexWriter, key: Key): void {
    this.#late(table, index, (x) => exclusionCheck(x, table, index, key))
  }

  #late(table: TableWriter, index: IndexWriter, check: LateCheck, isSettled?: () => boolean): void {
    const constraint = constraintOf(table.table, index.relation)
    if (constraint !== undefined && this.#x.deferred?.waits(constraint))
      this.#x.deferred.add({ constraint, table: table.table.oid, run: check, isSettled })
    else this.#events.push({ kind: 'late', check })
  }

  #foreignKey(child: RelationRow, constraint: ConstraintRow): ForeignKey {
    return foreignKeyOf(child, constraint, this.#env)
  }

  #child(writer: TableWriter, constraint: ConstraintRow, key: Key, row: Row): void {
    const fk = this.#foreignKey(writer.table, constraint)
    const values = fk.childPositions.map((at) => row[at]!)
    const nulls = values.reduce<number>((count, value) => count + (value === null ? 1 : 0), 0)
    if (nulls > 0 && (fk.match === 'simple' || nulls === values.length)) return
    if (this.#x.deferred?.waits(constraint))
      this.#x.deferred.add({
        constraint,
        table: writer.table.oid,
        lookUp: { of: 'parent', fk, values },
        run: (x, verified) => deferredChild(x, fk, key, values, verified),
      })
    else this.#events.push({ kind: 'child', fk, key, values })
  }

  #parent(fk: ForeignKey, old: Row, row: Row | undefined): void {
    const key = pick(old, fk.parentPositions)
    if (key.includes(null)) return
    const action = row === undefined ? fk.onDelete : fk.onUpdate
    if (action === 'no-action' && this.#x.deferred?.waits(fk.constraint))
      this.#x.deferred.add({
        constraint: fk.constraint,
        table: fk.parentTable.oid,
        lookUp: { of: 'children', fk, values: key },
        run: (x) => deferredParent(x, fk, key),
      })
    else this.#events.push({ kind: 'parent', fk, old: key, now: row && pick(row, fk.parentPositions) })
  }

  // ---- what follows

  get pending(): number {
    return this.#events.length - this.#kept
  }

  /** Checks that need not wait for the statement's end, between two batches of rows: parents in other tables. */
  *early(target: RelationRow): Waits<void> {
    if (endingsOf(this.#x) !== undefined) this.#kept = this.#events.length
    if (this.#isPostponed && this.pending < POSTPONED_MAX) return
    const top = topOf(this.#env.catalog, target)
    const isDue = (event: Event) => event.kind === 'child' && topOf(this.#env.catalog, event.fk.parentTable) !== top
    const events = this.#events.splice(this.#kept)
    let at = 0
    try {
      for (; at < events.length; at++) {
        const event = events[at]!
        expectLookUps(this.#x, events, at, (each) => (isDue(each) ? lookUpOf(each) : undefined))
        if (isDue(event)) yield* this.#work(event)
        else this.#events.push(event)
        if (this.#x.sliceOver()) yield SLICE_OVER
      }
    } catch (error) {
      if (!(error instanceof SqlError && error.code === '23503') || events.length - at >= POSTPONED_MAX) throw error
    }
    // Later rows' triggers and functions may take parents away.
    this.#verified = undefined
    this.#kept = this.#events.length
    this.#isPostponed = at < events.length
    for (; at < events.length; at++) this.#events.push(events[at]!)
  }

  /** All that the statement's changes ask for, triggers too: those for the end of what it did to its table are told last. */
  *finish(target: TableRun, ...operations: readonly TriggerOperation[]): Waits<void> {
    const { triggers } = target
    const ends = triggers === undefined ? NO_EVENTS : operations.flatMap((operation) => triggers.end(operation) ?? [])
    const close = ends.length === 0 ? undefined : () => void this.#events.push(...ends)
    const endings = endingsOf(this.#x)
    if (endings !== undefined) return endings.end(this, close)
    close?.()
    for (let ending = this.takeEnding(); ending !== undefined;) ending = yield* ending()
  }

  takeEnding(isEarly = false): Ending | undefined {
    const events = this.#events
    if (events.length === 0) return undefined
    this.#events = []
    this.#kept = 0
    return () => this.#round(events, isEarly)
  }

  /** Works them off, and gives the new ones that this has left. */
  *#round(events: readonly Event[], isEarly: boolean): Waits<Ending | undefined> {
    const x = this.#x
    let ahead = events.length < PARENTS_MIN ? undefined : new ChildrenAhead(x, () => events.filter(isDeletion))
    for (let at = 0; at < events.length; at++) {
      const event = events[at]!
      expectLookUps(x, events, at, lookUpOf)
      const { written } = x.txn
      if (isEarly && event.kind === 'child') yield* this.#tryChild(event)
      else yield* this.#work(event, ahead)
      if (ahead !== undefined && x.txn.written !== written && !addsNoChild(event)) ahead = undefined
      if (x.sliceOver()) yield SLICE_OVER
    }
    this.#verified = undefined
    return this.takeEnding()
  }

  /** Another part's statement trigger may yet make the parent: with another plan it would have come first. */
  *#tryChild(event: Event): Waits<void> {
    try {
      yield* this.#work(event)
    } catch (error) {
      if (!(error instanceof SqlError && error.code === '23503')) throw error
      this.#events.push(event)
    }
  }

  *#work(event: Event, ahead?: ChildrenAhead): Waits<void> {
    const x = this.#x
    switch (event.kind) {
      case 'child': {
        const fk = yield* lockParentTables(x, event.fk, event.values)
        if (fk === undefined) return
        const values = fk.relabelled(event.fk, event.values)
        try {
          yield* childCheck(x, fk, values, (this.#verified ??= new Map()))
        } catch (error) {
          if (!(error instanceof SqlError && error.code === '23503' && isSuperseded(x, fk, event.key, values)))
            throw error
        }
        return
      }
      case 'late':
        yield* event.check(x)
        return
      case 'parent': {
        const { old, now } = event
        const action = now === undefined ? event.fk.onDelete : event.fk.onUpdate
        const isChange = action !== 'no-action' && action !== 'restrict'
        const fk = yield* lockChildTables(x, event.fk, isChange ? 'row-exclusive' : 'row-share')
        this.#verified = undefined
        if (fk === undefined) return
        if (fk.version !== this.#env.catalog.version) this.#env = { ...this.#env, catalog: fk.env.catalog }
        const known = fk === event.fk && addsNoChild(event) ? ahead : undefined
        const acting = this.#act(fk, fk.relabelled(event.fk, old), now && fk.relabelled(event.fk, now), known)
        yield* isChange ? asOwnerOf(x, fk.childTable, acting) : acting
        return
      }
      case 'trigger':
        // Its function may take parents away.
        this.#verified = undefined
        yield* event.run.tell(event)
    }
  }

  *#act(fk: ForeignKey, old: Row, now: Row | undefined, known: ChildrenAhead | undefined): Waits<void> {
    const x = this.#x
    const action = now === undefined ? fk.onDelete : fk.onUpdate
    if (action === 'no-action' || action === 'restrict') {
      yield* noAction(x, fk, old, action === 'no-action', known)
      return
    }
    const operation = action === 'cascade' && now === undefined ? 'delete' : 'update'
    const parts = fk.childParts
    const changing = new Map([fk, ...parts].map((each) => [this.table(each.childTable).triggers, each]))
    for (const [triggers, part] of changing) {
      if (triggers === undefined) continue
      triggers.assigned = new Set(part.changedColumns(action, now))
      triggers.within = fk.statement(action, now)
    }
    const whole = this.table(fk.childTable)
    if (whole.triggers !== undefined) yield* whole.triggers.begin(operation)
    this.#named = fk.childTable
    for (const part of parts) {
      const run = this.table(part.childTable)
      const { written } = x.txn
      for (const child of yield* childrenOf(x, part, old, Number.POSITIVE_INFINITY, known)) {
        refuseReplaced(x, fk, operation)
        yield* this.#change(whole, run, part, old, child, written, (from) =>
          operation === 'delete' ? undefined : part.changed(x, action, from, now, fk),
        )
        if (x.sliceOver()) yield SLICE_OVER
      }
    }
    if (whole.triggers !== undefined) this.#tell(whole.triggers.end(operation))
    for (const triggers of changing.keys()) if (triggers !== undefined) triggers.within = undefined
    // A child whose default is the key that went still points at it, unchanged.
    if (action === 'set-default') yield* noAction(x, fk, old, true)
  }

  /** Changes a child, unless it points elsewhere by the time that it is locked. `written`: when it was found. `changed` undefined: it is deleted. */
  *#change(
    whole: TableRun,
    run: TableRun,
    fk: ForeignKey,
    parent: Row,
    child: Child,
    written: number,
    changed: (from: Row) => MutableRow | undefined,
  ): Waits<void> {
    const { txn } = this.#x
    let { key, row: from } = child
    let isNewest = child.version === OWN_WRITE
    let isStale = txn.hasWrittenSince(key, written)
    let strength: LockStrength = 'no-key-update'
    for (;;) {
      if (isStale) {
        let place = yield* newestPlace(txn, child.key, { strength }, child.version)
        // Another child's trigger may have moved it.
        if (place !== undefined && txn.hasWrittenSince(place, written))
          place = txn.whereWas(place, { snapshot: txn.snapshot, hiddenFrom: written }, true)
        if (place === OTHER_PARTITION) throw changedByTrigger('update')
        const found = place && txn.getNewest(place)
        if (place === undefined || found === undefined) return txn.leave(key)
        key = place
        from = fk.child.read(found.buffer, found.start)
        if (!fk.equals(this.#x)(parent, pick(from, fk.childPositions))) return
        isNewest = true
      }
      let next = changed(from)
      let wait: NotYet | undefined
      const operation = next === undefined ? 'delete' : 'update'
      if (run.triggers?.changesRows(operation) === true) {
        const shown = yield* run.show(operation, key, from, next, isNewest)
        if (shown === undefined) return
        if (shown === CHANGED) wait = CHANGED
        else {
          isNewest = true
          if (next !== undefined) next = shown
        }
      }
      const leaves = next !== undefined && whole !== run && !run.fits(next)
      if (wait === undefined && leaves) {
        if ((yield* whole.move(run, key, from, next!, isNewest, true)) !== CHANGED) return
        wait = CHANGED
      }
      if (wait === undefined) {
        if (next !== undefined) run.prepare(next)
        const work = () =>
          next === undefined ? run.delete(key, from, isNewest) : run.update(key, from, next, isNewest)
        for (wait = work(); wait !== undefined && wait !== CHANGED; wait = work()) yield pauseFor(wait)
        if (wait === undefined) return
      }
      if (operation === 'delete') strength = 'update'
      isStale = true
    }
  }
}

function lookUpOf(event: Event): LookUp | undefined {
  if (event.kind === 'child') return { of: 'parent', fk: event.fk, values: event.values }
  return event.kind === 'parent' ? { of: 'children', fk: event.fk, values: event.old } : undefined
}

const isDeletion = (event: Event): event is Event & Gone & { kind: 'parent' } =>
  event.kind === 'parent' && event.now === undefined

/** Whether no row can come to point at a parent, or into another table, by what is done for the event. */
function addsNoChild(event: Event): boolean {
  if (!isDeletion(event)) return false
  const { fk } = event
  if (fk.onDelete === 'no-action' || fk.onDelete === 'restrict') return true
  if (fk.onDelete === 'set-default') return false
  if (fk.onDelete === 'set-null' && (fk.childTable.partitioning !== undefined || fk.child.generated.length > 0))
    return false
  return !fk.actsWithFunctions
}

/** An action is the doing of the child's owner: so are the BEFORE triggers, defaults and checks that it sets off. */
function* asOwnerOf(x: Execution, { owner }: RelationRow, steps: Waits<void>): Waits<void> {
  const next = () => steps.next()
  try {
    for (;;) {
      const step = x.context.asKeyAction === undefined ? next() : x.context.asKeyAction(owner, next)
      if (step.done === true) return
      yield step.value
    }
  } finally {
    steps.return()
  }
}

const halfReferenced = (between: RelationRow, root: RelationRow) =>
  sqlError(
    '0A000',
    'cannot move tuple across partitions when a non-root ancestor of the source partition is directly referenced in a foreign key',
    {
      detail: `A foreign key points to ancestor "${between.name}" but not the root ancestor "${root.name}".`,
      hint: `Consider defining the foreign key on table "${root.name}".`,
    },
  )

/** The table at the top of a partition's tree. */
const topOf = (catalog: Catalog, table: RelationRow): Oid => ancestorsOf(catalog, table).at(-1)?.oid ?? table.oid

/** Actions go past the child's rules: rows would go, or change, that a rule is there to keep. */
function refuseReplaced(x: Execution, { childTable, constraint }: ForeignKey, operation: 'delete' | 'update'): void {
  const state = x.context.settings.isReplica ? 'R' : 'O'
  const rule = childTable.rules?.find(
    ({ event, instead, when, enabled }) =>
      event === operation && instead && when === undefined && (enabled === 'A' || enabled === state),
  )
  if (rule !== undefined)
    throw notSupported(`the action of foreign key "${constraint.name}" under the INSTEAD rule "${rule.name}"`)
}
