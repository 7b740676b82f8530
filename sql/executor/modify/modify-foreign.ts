/**
 * Foreign keys, at the end of a statement as PostgreSQL's triggers are: changes of rows leave events in a queue, `finish`
 * works them off, and what it does to other rows leaves further events, until none is left.
 *
 *     child row came   → its parent must be there: lock it (key-share), look at the newest state           else 23503
 *                        REPEATABLE READ and above: at the snapshot too; one that has gone since is 40001
 *     parent row went  → NO ACTION, RESTRICT: no child may be there, at the newest state                    else 23503
 *                        CASCADE, SET NULL, SET DEFAULT: change the children
 *
 * Checks of constraints that are deferred now go to the transaction's list instead; actions never wait.
 *
 * Either table may be partitioned. A parent is looked for in the partition that its key belongs to; children in all of
 * theirs, each of which has the constraint as its own. A parent row that moves to another partition is an update.
 */

import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import { type Found, PAGE_HEADER_BYTES, type Span, type TableLockMode } from '../../../storage/kv/kv.ts'
import { equalPrefixes, type KeySpace, pointWriter, rowSpan } from '../../access/keys.ts'
import type { Catalog, ConstraintRow, ForeignKeyAction, RelationRow, TriggerOperation } from '../../catalog/catalog.ts'
import { hasByteEquality, keyHasEquality, referencedCollations } from '../../catalog/collations.ts'
import { domainDefault } from '../../catalog/domains.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { type KeyDuty, keyTriggerState } from '../../catalog/key-triggers.ts'
import { ancestorsOf, columnsIn, indexLine, isReferencedPart, membersOf } from '../../catalog/partitions.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compileValue } from '../expression/compile.ts'
import { bindNullSafe, type Callable, callSite } from '../expression/functions.ts'
import { type Execution, type MutableRow, Pause, SLICE_OVER } from '../operator.ts'
import { ExclusionRun } from './exclusion.ts'
import { CHANGED, IndexRun, type NotYet, outlastAny, TableRun } from './modify-rows.ts'
import {
  constraintOf,
  type IndexWriter,
  keyDetail,
  sameValue,
  type TableWriter,
  tableFields,
  tableWriter,
} from './modify-table.ts'
import { haveSameKeys, keepsKey, newestPlace, placeNow } from './recheck.ts'
import { type Destination, destination, Router } from './route.ts'
import { endingsOf } from './statement-end.ts'
import type { Happened, TriggerRun } from './triggers.ts'

type Waits<T> = Generator<Pause, T, undefined>

type Event =
  | Happened
  | { readonly kind: 'child'; readonly fk: ForeignKey; readonly key: Key; readonly values: Row }
  /** The parent's key, and the new one when it was an update. */
  | { readonly kind: 'parent'; readonly fk: ForeignKey; readonly old: Row; readonly now: Row | undefined }
  /** A deferrable constraint's, of an index. */
  | { readonly kind: 'late'; readonly check: LateCheck }

type LateCheck = (x: Execution) => Waits<void>

/** Parents known to be there, by constraint: asked once a statement. */
const VERIFIED_MAX = 10_000
/** Events kept before those that may be checked early are. */
export const EVENTS_MAX = 1024

export class ForeignQueue {
  /** When RETURNING reads them: the VERSION_COLUMNS of the rows that are written, in order. */
  versions: number[][] | undefined
  readonly #x: Execution
  #env: CompileEnv
  readonly #tables = new Map<Oid, TableRun>()
  #verified: Map<ForeignKey, Set<Key>> | undefined
  /** By table: the triggers above it that have transition tables, and how its rows become theirs. */
  #gatherers: Map<Oid, { readonly triggers: TriggerRun; readonly place: Destination }[]> | undefined
  /** The row that is being inserted comes from another partition. */
  isMoving = false
  #events: Event[] = []
  /** So many of them have been looked at early, and wait for the end. */
  #kept = 0

  constructor(x: Execution, env: CompileEnv) {
    this.#x = x
    this.#env = env
  }

  table(table: RelationRow): TableRun {
    let run = this.#tables.get(table.oid)
    if (run !== undefined) return run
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
      triggers.gather(operation, old && place.outside(old as MutableRow), row && place.outside(row as MutableRow))
  }

  // ---- what happened

  /** Whether the trigger would fire that has this duty in PostgreSQL. */
  #fires({ table }: TableWriter, constraint: ConstraintRow, duty: KeyDuty): boolean {
    const { settings } = this.#x.context
    const state = table.keyTriggerStates === undefined ? 'O' : keyTriggerState(table, constraint, duty)
    return state === 'O' ? settings.checksForeignKeys : state === 'A' || (state === 'R' && settings.isReplica)
  }

  inserted(writer: TableWriter, key: Key, row: Row): void {
    for (const constraint of writer.foreignKeys)
      if (this.#fires(writer, constraint, 'child-insert')) this.#child(writer, constraint, key, row)
    this.#tell(this.#triggers(writer)?.after('insert', undefined, row))
    if (!this.isMoving) this.#gather(writer, 'insert', undefined, row)
  }

  /** `isOwn`: the transaction itself has written `old`. */
  updated(writer: TableWriter, key: Key, old: Row, newKey: Key, row: Row, isOwn: boolean): void {
    this.#referencesChanged(writer, key, old, newKey, row, isOwn)
    this.#tell(this.#triggers(writer)?.after('update', old, row))
    this.#gather(writer, 'update', old, row)
  }

  #referencesChanged(writer: TableWriter, key: Key, old: Row, newKey: Key, row: Row, isOwn: boolean): void {
    // Actions come before checks: a row may point at itself.
    this.#parentsChanged(writer, old, row)
    for (const constraint of writer.foreignKeys) {
      if (!this.#fires(writer, constraint, 'child-update')) continue
      const fk = this.#foreignKey(writer.table, constraint)
      // A deferred check of the row at its old place no longer finds it.
      const moved = key !== newKey && this.#x.deferred?.waits(constraint) === true
      // PostgreSQL looks for the parent again whenever a row's last version is the transaction's own.
      if (moved || isOwn || fk.childPositions.some((at) => old[at] !== row[at]))
        this.#child(writer, constraint, newKey, row)
    }
  }

  #parentsChanged(writer: TableWriter, old: Row, row: Row): void {
    for (const { table, constraint } of writer.referencing) {
      if (!this.#fires(writer, constraint, 'parent-update')) continue
      const fk = this.#foreignKey(table, constraint)
      if (
        constraint.foreignKey!.columns.some(
          (column, i) => !sameValue(writer, column, old[fk.parentPositions[i]!]!, row[fk.parentPositions[i]!]!),
        )
      )
        this.#parent(fk, old, row)
    }
  }

  /** `moves`: the row goes to another partition. Only foreign keys to this very partition lose it. */
  deleted(writer: TableWriter, old: Row, moves: boolean): void {
    for (const { table, constraint } of writer.referencing)
      if ((!moves || constraint.parent === undefined) && this.#fires(writer, constraint, 'parent-delete'))
        this.#parent(this.#foreignKey(table, constraint), old, undefined)
    this.#tell(this.#triggers(writer)?.after('delete', old, undefined))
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

  lateUnique(table: TableWriter, index: IndexWriter, bare: Key, values: Row): void {
    this.#late(table, index, (x) => uniqueCheck(x, table, index, bare, values))
  }

  lateExclusion(table: TableWriter, index: IndexWriter, key: Key): void {
    this.#late(table, index, (x) => exclusionCheck(x, table, index, key))
  }

  #late(table: TableWriter, index: IndexWriter, check: LateCheck): void {
    const constraint = constraintOf(table.table, index.relation)
    if (constraint !== undefined && this.#x.deferred?.waits(constraint))
      this.#x.deferred.add({ constraint, table: table.table.oid, run: check })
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
      this.#x.deferred.add({ constraint, table: writer.table.oid, run: (x) => deferredChild(x, fk, key, values) })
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
    const top = topOf(this.#env.catalog, target)
    for (const event of this.#events.splice(this.#kept)) {
      if (event.kind === 'child' && topOf(this.#env.catalog, event.fk.parentTable) !== top) yield* this.#work(event)
      else this.#events.push(event)
    }
    this.#kept = this.#events.length
  }

  /** All that the statement's changes ask for, triggers too: those for the end of what it did to its table are told last. */
  *finish(target: TableRun, ...operations: readonly TriggerOperation[]): Waits<void> {
    for (const operation of operations) this.#tell(target.triggers?.end(operation))
    this.#kept = 0
    const endings = this.#events.length === 0 ? undefined : endingsOf(this.#x)
    if (endings !== undefined) {
      endings.push(() => this.finish(target))
      return
    }
    while (this.#events.length > 0) {
      const events = this.#events
      this.#events = []
      for (const event of events) {
        yield* this.#work(event)
        if (this.#x.sliceOver()) yield SLICE_OVER
      }
    }
    this.#verified = undefined
  }

  *#work(event: Event): Waits<void> {
    const x = this.#x
    switch (event.kind) {
      case 'child': {
        const { values } = event
        let fk = yield* this.#locked(event.fk, event.fk.parentTable, 'row-share')
        const place = fk && parentPlace(x, fk, values)
        if (fk !== undefined && place !== undefined && place.writer.table !== fk.parentTable)
          fk = yield* this.#locked(fk, place.writer.table, 'row-share')
        if (fk === undefined) return
        this.#verified ??= new Map()
        let verified = this.#verified.get(fk)
        if (verified === undefined || verified.size >= VERIFIED_MAX) this.#verified.set(fk, (verified = new Set()))
        try {
          yield* childCheck(x, fk, values, verified)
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
        const fk = yield* this.#locked(event.fk, event.fk.childTable, isChange ? 'row-exclusive' : 'row-share')
        this.#verified = undefined
        if (fk !== undefined) yield* this.#act(fk, old, now)
        return
      }
      case 'trigger':
        // Its function may take parents away.
        this.#verified = undefined
        yield* event.run.tell(event)
    }
  }

  /**
   * Locks the other table, as the statement that PostgreSQL runs there would. Others may have emptied or changed it while this
   * statement waited: gives the foreign key as it is now, undefined when it is gone.
   */
  *#locked(fk: ForeignKey, table: RelationRow, mode: TableLockMode): Waits<ForeignKey | undefined> {
    if (yield* lockTable(this.#x, table, mode))
      this.#env = { ...this.#env, catalog: (this.#x.context as CatalogCallContext).newestCatalog() }
    const { catalog } = this.#env
    if (catalog.version === fk.version) return fk
    const child = catalog.relation(fk.childTable.oid)
    const constraint = child?.constraints.find((each) => each.name === fk.constraint.name)
    return child && constraint && this.#foreignKey(child, constraint)
  }

  *#act(fk: ForeignKey, old: Row, now: Row | undefined): Waits<void> {
    const x = this.#x
    const action = now === undefined ? fk.onDelete : fk.onUpdate
    if (action === 'no-action' || action === 'restrict') {
      yield* noAction(x, fk, old, action === 'no-action')
      return
    }
    const operation = action === 'cascade' && now === undefined ? 'delete' : 'update'
    const statement = fk.statement(action, now)
    const parts = fk.childParts
    const changing = new Map([fk, ...parts].map((each) => [this.table(each.childTable).triggers, each]))
    for (const [triggers, part] of changing) {
      if (triggers === undefined) continue
      triggers.assigned = new Set(part.changedColumns(action, now))
      triggers.within = statement
    }
    const whole = this.table(fk.childTable)
    if (whole.triggers !== undefined) yield* whole.triggers.begin(operation)
    for (const each of parts) {
      const part = each === fk ? fk : yield* this.#locked(each, each.childTable, 'row-exclusive')
      if (part === undefined) continue
      const run = this.table(part.childTable)
      for (const child of yield* childrenOf(x, part, old, Number.POSITIVE_INFINITY)) {
        refuseReplaced(x, fk, operation)
        yield* this.#change(whole, run, part, old, child, (from) =>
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

  /** Changes a child, unless it points elsewhere by the time that it is locked. `changed` undefined: it is deleted. */
  *#change(
    whole: TableRun,
    run: TableRun,
    fk: ForeignKey,
    parent: Row,
    child: Child,
    changed: (from: Row) => MutableRow | undefined,
  ): Waits<void> {
    const { txn } = this.#x
    let { key, row: from } = child
    let isNewest = false
    for (;;) {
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
        if ((yield* whole.move(run, key, from, next!, isNewest)) !== CHANGED) return
        wait = CHANGED
      }
      if (wait === undefined) {
        if (next !== undefined) run.prepare(next)
        const work = () =>
          next === undefined ? run.delete(key, from, isNewest) : run.update(key, from, next, isNewest)
        for (wait = work(); wait !== undefined && wait !== CHANGED; wait = work()) yield new Pause(wait)
        if (wait === undefined) return
      }
      const place = yield* newestPlace(txn, key, operation === 'delete' ? 'update' : 'no-key-update')
      const found = place && txn.getNewest(place)
      if (place === undefined || found === undefined) {
        txn.unlock(key)
        return
      }
      key = place
      from = fk.child.read(found.buffer, found.start)
      if (!fk.equals(this.#x)(parent, pick(from, fk.childPositions))) return
      isNewest = true
    }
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

// ---- one foreign key

/** A table that holds parents, where their key's columns are in its rows, and its unique index over them. */
interface ParentPlace {
  readonly writer: TableWriter
  readonly positions: readonly number[]
  readonly path: IndexPath
}

interface IndexPath {
  readonly relation: RelationRow
  readonly clustered: boolean
  readonly space: KeySpace
  /** For each key column used: which column of the foreign key. */
  readonly order: readonly number[]
}

export class ForeignKey {
  readonly constraint: ConstraintRow
  readonly childTable: RelationRow
  readonly parentTable: RelationRow
  readonly childPositions: readonly number[]
  readonly parentPositions: readonly number[]
  readonly childTypes: readonly Oid[]
  readonly parentTypes: readonly Oid[]
  readonly match: 'simple' | 'full'
  readonly onUpdate: ForeignKeyAction
  readonly onDelete: ForeignKeyAction
  /** Both sides' values are the same in memory when they are equal. */
  readonly sameTypes: boolean
  /** What keys are equal by; 0: the type has none. */
  readonly #collations: readonly Oid[]
  readonly env: CompileEnv
  /** Of the catalog that it was made with. */
  readonly version: number
  readonly #parentPlaces = new Map<RelationRow, ParentPlace>()
  #childParts: readonly ForeignKey[] | undefined
  #childPath: IndexPath | null | undefined

  constructor(childTable: RelationRow, constraint: ConstraintRow, env: CompileEnv) {
    const { catalog } = env
    const { foreignKey } = constraint
    invariant(foreignKey !== undefined, `${constraint.name} is no foreign key`)
    const parentTable = catalog.relation(foreignKey.table)
    invariant(parentTable !== undefined, `relation ${foreignKey.table}`)
    this.env = env
    this.version = catalog.version
    this.constraint = constraint
    this.childTable = childTable
    this.parentTable = parentTable
    this.match = foreignKey.match
    this.onUpdate = foreignKey.onUpdate
    this.onDelete = foreignKey.onDelete
    const child = tableWriter(childTable, env)
    const parent = tableWriter(parentTable, env)
    this.childPositions = constraint.columns.map((column) => child.position[column]!)
    this.parentPositions = foreignKey.columns.map((column) => parent.position[column]!)
    this.childTypes = constraint.columns.map((column) => baseType(catalog, childTable.columns[column - 1]!.type))
    this.parentTypes = foreignKey.columns.map((column) => baseType(catalog, parentTable.columns[column - 1]!.type))
    this.#collations = referencedCollations(catalog, constraint)
    this.sameTypes = this.childTypes.every((type, i) => alike(type, this.parentTypes[i]!))
  }

  get child(): TableWriter {
    return tableWriter(this.childTable, this.env)
  }

  /** The foreign key as the tables have it that hold the children: itself, or each partition's own. */
  get childParts(): readonly ForeignKey[] {
    this.#childParts ??= this.childTable.partitioning === undefined ? [this] : this.#partsIn(this.childTable)
    return this.#childParts
  }
  #partsIn(table: RelationRow): ForeignKey[] {
    const { catalog } = this.env
    let whole = this.constraint
    // One of the parts for partitions that are referred to: children know only the whole.
    while (isReferencedPart(table, whole)) whole = table.constraints.find((each) => each.oid === whole.parent)!
    const below = (at: RelationRow, { oid }: ConstraintRow): ForeignKey[] =>
      catalog.children(at.oid).flatMap((child) => {
        const own = child.constraints.find((each) => each.parent === oid)
        if (own === undefined) return []
        return child.partitioning === undefined ? [foreignKeyOf(child, own, this.env)] : below(child, own)
      })
    return below(table, whole)
  }

  /** Where parents lie in the referenced table, or in a partition of it. */
  parentIn(table: RelationRow): ParentPlace {
    let place = this.#parentPlaces.get(table)
    if (place === undefined) this.#parentPlaces.set(table, (place = this.#makePlace(table)))
    return place
  }
  #makePlace(table: RelationRow): ParentPlace {
    const inTable = columnsIn(this.parentTable, table)
    const columns = this.constraint.foreignKey!.columns.map((column) => inTable[column]!)
    const parent = tableWriter(table, this.env)
    const { index } = this.constraint
    const isIt = (relation: RelationRow) =>
      index !== undefined
        ? indexLine(this.env.catalog, relation.oid).includes(index)
        : relation.index!.unique &&
          relation.index!.predicate === undefined &&
          relation.index!.keys.length === columns.length &&
          relation.index!.keys.every((key) => columns.includes(key.column))
    const candidates = [
      ...(parent.primary === undefined
        ? []
        : [{ relation: parent.primary.relation, space: parent.primary.space, clustered: true }]),
      ...parent.indexes.map((index) => ({ relation: index.relation, space: index.space, clustered: false })),
    ]
    const found = candidates.find(({ relation }) => isIt(relation))
    invariant(found !== undefined, `no unique index for ${this.constraint.name}`)
    return {
      writer: parent,
      positions: columns.map((column) => parent.position[column]!),
      path: { ...found, order: found.relation.index!.keys.map((key) => columns.indexOf(key.column)) },
    }
  }

  /** The index that finds children best; undefined: all rows must be looked at. */
  get childPath(): IndexPath | undefined {
    if (this.#childPath !== undefined) return this.#childPath ?? undefined
    const { child, constraint } = this
    const candidates = [
      ...(child.primary === undefined
        ? []
        : [{ relation: child.primary.relation, space: child.primary.space, clustered: true }]),
      ...child.indexes.map((index) => ({ relation: index.relation, space: index.space, clustered: false })),
    ]
    let best: IndexPath | null = null
    for (const { relation, space, clustered } of candidates) {
      const index = relation.index!
      if (!index.valid || index.method !== 'btree' || index.predicate !== undefined) continue
      const order: number[] = []
      for (const key of index.keys) {
        const at = key.column === 0 ? -1 : constraint.columns.indexOf(key.column)
        if (at < 0 || !alike(this.childTypes[at]!, this.parentTypes[at]!)) break
        if (!keyHasEquality(this.env.catalog, key, this.#collations[at] || undefined)) break
        order.push(at)
      }
      if (order.length > (best?.order.length ?? 0)) best = { relation, space, clustered, order }
    }
    this.#childPath = best
    return best ?? undefined
  }

  /** Whether each child value equals its parent value. */
  equals(x: Execution): (parent: Row, child: Row) => boolean {
    const isLoose = this.#collations.some((collation) => !hasByteEquality(x.catalog, collation || undefined))
    if (this.sameTypes && !isLoose) {
      const keys = this.childTypes.map((type) => x.catalog.type(type).hashKey)
      return (parent, child) => {
        for (let i = 0; i < keys.length; i++) {
          const [a, b] = [parent[i]!, child[i]!]
          if (a === null || b === null || (a !== b && (keys[i] === undefined || keys[i]!(a) !== keys[i]!(b))))
            return false
        }
        return true
      }
    }
    const tests = this.constraint.foreignKey!.operators.map((oid, i): Callable => {
      const fn = x.catalog.operator(oid)?.function ?? oid
      const declared = x.catalog.function(fn)?.argTypes ?? []
      // numeric = numeric serves a key of integers too: its operand is converted.
      const operand = (type: Oid, at: number) => {
        const cast = declared[at] === undefined ? undefined : castOf(x, type, declared[at])
        return { type: cast === undefined ? type : declared[at]!, typmod: -1, convert: cast ?? same }
      }
      const [left, right] = [operand(this.parentTypes[i]!, 0), operand(this.childTypes[i]!, 1)]
      const collation = this.#collations[i]!
      const sides = [left, right].map(({ type }, index) =>
        isLoose && collation !== 0 ? { kind: 'column', index, type, typmod: -1, collation } : { type, typmod: -1 },
      )
      const call = bindNullSafe(callSite(x.catalog, fn, sides, OID.bool), x.context)
      return (a, b) => call(left.convert(a!), right.convert(b!))
    })
    return (parent, child) => tests.every((test, i) => test(parent[i]!, child[i]!) === true)
  }

  /** Child values as the parent's columns have them; undefined: there is no way but to compare. */
  toParent(x: Execution): ((values: Row) => Row) | undefined {
    if (this.sameTypes) return (values) => values
    const casts = this.childTypes.map((from, i) => castOf(x, from, this.parentTypes[i]!))
    if (!casts.every((cast) => cast !== undefined)) return undefined
    return (values) => values.map((value, i) => casts[i]!(value))
  }

  /** The columns that an action assigns to; `parent`: its new key, undefined when its row went. */
  changedColumns(action: ForeignKeyAction, parent: Row | undefined): readonly number[] {
    const only = parent === undefined ? this.constraint.foreignKey!.onDeleteColumns : []
    return action === 'cascade' || only.length === 0 ? this.constraint.columns : only
  }

  /** The action as PostgreSQL's statement for it, which the CONTEXT of errors names. */
  statement(action: ForeignKeyAction, parent: Row | undefined): string {
    const { catalog } = this.env
    const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`
    const nameOf = (column: number) => quoted(this.childTable.columns[column - 1]!.name)
    const table = `${quoted(catalog.namespace(this.childTable.namespace)!.name)}.${quoted(this.childTable.name)}`
    let parameters = 0
    const value = () => (action === 'cascade' ? `$${++parameters}` : action === 'set-null' ? 'NULL' : 'DEFAULT')
    const changes = this.changedColumns(action, parent).map((column) => `${nameOf(column)} = ${value()}`)
    const isDelete = action === 'cascade' && parent === undefined
    if (isDelete) parameters = 0
    const tests = this.constraint.columns.map((column) => `$${++parameters} OPERATOR(pg_catalog.=) ${nameOf(column)}`)
    const named = this.childTable.partitioning === undefined ? `ONLY ${table}` : table
    const head = isDelete ? `DELETE FROM ${named}` : `UPDATE ${named} SET ${changes.join(', ')}`
    return `SQL statement "${head} WHERE ${tests.join(' AND ')}"`
  }

  /** A child row after its parent's key changed to `parent` (undefined: the row went). Defaults are `whole`'s, not a partition's. */
  changed(x: Execution, action: ForeignKeyAction, child: Row, parent: Row | undefined, whole: ForeignKey): MutableRow {
    const next = child.slice()
    const changing = this.changedColumns(action, parent)
    this.constraint.columns.forEach((column, i) => {
      if (!changing.includes(column)) return
      const at = this.childPositions[i]!
      const row = this.childTable.columns[column - 1]!
      if (action === 'cascade') next[at] = converted(x, this.parentTypes[i]!, row.type, row.typmod, parent![i]!)
      else next[at] = action === 'set-default' ? whole.#defaultOf(x, i) : null
    })
    return next
  }

  #defaultOf(x: Execution, place: number): Value {
    const column = this.childTable.columns[this.constraint.columns[place]! - 1]!
    const value = column.default ?? domainDefault(this.env.catalog, column.type)
    return value === undefined ? null : compileValue(value, { ...this.env, mode: 'once' }).bind(x)([])
  }
}

const known = new WeakMap<ConstraintRow, ForeignKey>()
function foreignKeyOf(child: RelationRow, constraint: ConstraintRow, env: CompileEnv): ForeignKey {
  const found = known.get(constraint)
  if (found?.version === env.catalog.version) return found
  const fk = new ForeignKey(child, constraint, env)
  known.set(constraint, fk)
  return fk
}

function baseType(catalog: Catalog, type: Oid): Oid {
  const row = catalog.typeRow(type)
  return row?.kind === 'd' ? baseType(catalog, row.baseType) : type
}

const INTEGERS = new Set<Oid>([OID.int2, OID.int4, OID.int8])
const TEXTS = new Set<Oid>([OID.text, OID.varchar, OID.name])
/** Equal values of the two types are one value in memory, with one key but for its width. */
const alike = (a: Oid, b: Oid): boolean =>
  a === b || (INTEGERS.has(a) && INTEGERS.has(b)) || (TEXTS.has(a) && TEXTS.has(b))

const same = (value: Value): Value => value

function castOf(x: Execution, from: Oid, to: Oid): ((value: Value) => Value) | undefined {
  if (alike(from, to)) return same
  const cast = x.catalog.cast(from, to)
  if (cast === undefined) return undefined
  if (cast.method === 'b') return same
  if (cast.method === 'i' || cast.function === 0) return undefined
  return bindNullSafe(callSite(x.catalog, cast.function, [{ type: from, typmod: -1 }], to), x.context)
}

/** An assignment from a parent's column to a child's. */
function converted(x: Execution, from: Oid, to: Oid, typmod: number, value: Value): Value {
  if (value === null || (from === to && typmod === -1)) return value
  const base = baseType(x.catalog, to)
  const cast = x.catalog.cast(from, base)
  const through =
    from !== base && cast?.method === 'f'
      ? bindNullSafe(callSite(x.catalog, cast.function, [{ type: from, typmod: -1 }], base), x.context)
      : undefined
  const result = through === undefined ? value : through(value)
  if (result === null || (through !== undefined && typmod === -1)) return result
  return x.catalog
    .type(to)
    .input(x.catalog.type(through === undefined ? from : base).output(result, x.context), typmod, x.context)
}

// ---- children look for their parent

const notPresent = (x: Execution, fk: ForeignKey, detail: string) =>
  sqlError(
    '23503',
    `insert or update on table "${fk.childTable.name}" violates foreign key constraint "${fk.constraint.name}"`,
    {
      detail,
      ...tableFields(x.catalog, fk.childTable),
      constraint: fk.constraint.name,
    },
  )

/** '(a, b)=(1, 2)' with plain names, as these messages have it. */
function described(x: Execution, table: RelationRow, columns: readonly number[], values: Row): string {
  const rows = columns.map((column) => table.columns[column - 1]!)
  const texts = rows.map((row, i) =>
    values[i] === null ? 'null' : x.catalog.type(row.type).output(values[i]!, x.context),
  )
  return `(${rows.map((row) => row.name).join(', ')})=(${texts.join(', ')})`
}

/** Throws 23503 unless the parent of these child values is there; locks it. */
function* childCheck(x: Execution, fk: ForeignKey, values: Row, verified: Set<Key> | undefined): Waits<void> {
  if (values.includes(null)) throw notPresent(x, fk, 'MATCH FULL does not allow mixing of null and nonnull key values.')
  const found = yield* findParent(x, fk, values, verified)
  if (!found)
    throw notPresent(
      x,
      fk,
      `Key ${described(x, fk.childTable, fk.constraint.columns, values)} is not present in table "${fk.parentTable.name}".`,
    )
}

const ROUTERS = Symbol('the ways into partitioned tables that foreign keys refer to')

/** Where the parent of these values lies; undefined: no partition is for such a key, or only a search can tell. */
function parentPlace(x: Execution, fk: ForeignKey, values: Row): ParentPlace | undefined {
  const converted = fk.toParent(x)?.(values)
  return converted === undefined || converted.includes(null) ? undefined : placeOfKey(x, fk, converted)
}

/** The same of a key as the referenced table has it. */
function placeOfKey(x: Execution, fk: ForeignKey, key: Row): ParentPlace | undefined {
  const { parentTable, env } = fk
  if (parentTable.partitioning === undefined) return fk.parentIn(parentTable)
  let routers = x.kept.get(ROUTERS) as Map<RelationRow, Router> | undefined
  if (routers === undefined) x.kept.set(ROUTERS, (routers = new Map()))
  let router = routers.get(parentTable)
  if (router === undefined) routers.set(parentTable, (router = new Router(parentTable, x, env)))
  // The columns of its partition key are all among those of its unique keys.
  const row: MutableRow = new Array(parentTable.columns.length).fill(null)
  for (let i = 0; i < key.length; i++) row[fk.parentPositions[i]!] = key[i]!
  const found = router.look(row)
  return found === undefined || isLeaving(x, fk, found.table) ? undefined : fk.parentIn(found.table)
}

/** An older snapshot still reads a partition that is being detached, but nothing may come to refer to its rows. */
function isLeaving({ catalog }: Execution, { parentTable }: ForeignKey, table: RelationRow): boolean {
  for (let at = table; at.oid !== parentTable.oid && at.bound !== undefined; at = catalog.relation(at.parents![0]!)!)
    if (at.detaching === true) return true
  return false
}

function* findParent(x: Execution, fk: ForeignKey, values: Row, verified: Set<Key> | undefined): Waits<boolean> {
  const converted = fk.toParent(x)?.(values)
  if (converted === undefined) return yield* searchParent(x, fk, values)
  const place = placeOfKey(x, fk, converted)
  if (place === undefined) return false
  const { path } = place
  const key = pointWriter(path.space)(path.order.map((at) => converted[at]!))
  if (key === undefined) return false
  if (verified?.has(key)) return true
  const isThere = yield* lockParent(x, fk, place, key, values)
  if (!isSeen(x, fk, place, key) || !isThere) return false
  verified?.add(key)
  return true
}

/**
 * REPEATABLE READ and above: whether the parent was there at the snapshot. One that has gone since, or has given its key to
 * another row, or has another key of any kind, ends the transaction: run again, it will see so.
 */
function isSeen({ txn }: Execution, { env }: ForeignKey, { path, writer }: ParentPlace, key: Key): boolean {
  if (txn.isolation === 'read-committed') return true
  const rowOf = (found: Found | undefined): Key | undefined =>
    found === undefined || path.clustered ? found && key : (found.buffer.latin1Slice(found.start, found.end) as Key)
  const seen = rowOf(txn.getSeen(key))
  if (seen === undefined) return false
  // One that others have deleted comes before the transaction's own with that key.
  if (txn.allAt([key]).length > 1) throw changedMeanwhile()
  if (seen !== rowOf(txn.getNewest(key)) || (txn.isChanged(seen) && !keepsKey(txn, seen, writer.table, env)))
    throw changedMeanwhile()
  return true
}

const changedMeanwhile = () => sqlError('40001', 'could not serialize access due to concurrent update')

/** Whether the parent of this key is there among all that is committed; locks it. */
function* lockParent(x: Execution, fk: ForeignKey, place: ParentPlace, key: Key, values: Row): Waits<boolean> {
  const { txn } = x
  const { path, writer, positions } = place
  if (!fk.sameTypes) {
    // The conversion may have lost something: the operator has the last word.
    const rowKey = path.clustered ? key : entryValue(x, key)
    const found = rowKey === undefined ? undefined : txn.getNewest(rowKey)
    if (found === undefined || !fk.equals(x)(pick(writer.read(found.buffer, found.start), positions), values))
      return false
  }
  for (;;) {
    const rowKey = path.clustered ? key : entryValue(x, key)
    if (rowKey === undefined) return false
    const granted = txn.lock(rowKey, 'key-share', 'skip')
    if (granted === false) {
      // Someone is changing it; a row that is not there yet is not waited for.
      if (txn.getNewest(rowKey) === undefined) return false
      const promise = txn.lock(rowKey, 'key-share', 'wait')
      if (promise instanceof Promise) yield new Pause(promise)
    } else if (granted instanceof Promise) yield new Pause(granted)
    if (path.clustered ? txn.getNewest(key) !== undefined : entryValue(x, key) === rowKey) return true
    placeNow(txn, rowKey)
    if (path.clustered) return false
  }
}

function entryValue(x: Execution, entry: Key): Key | undefined {
  const found = x.txn.getNewest(entry)
  return found === undefined ? undefined : (found.buffer.latin1Slice(found.start, found.end) as Key)
}

const pick = (row: Row, positions: readonly number[]): Row => positions.map((at) => row[at]!)

/** Types that only their operator can compare: every parent is looked at. */
function* searchParent(x: Execution, fk: ForeignKey, values: Row): Waits<boolean> {
  const equals = fk.equals(x)
  for (const { table } of membersOf(x.catalog, fk.parentTable)) {
    if (isLeaving(x, fk, table)) continue
    const { writer, positions } = fk.parentIn(table)
    for (const { key, row } of newestRows(x, rowSpan(x.catalog.databaseOid, table), writer)) {
      if (!equals(pick(row, positions), values)) continue
      const promise = x.txn.lock(key, 'key-share', 'wait')
      if (promise instanceof Promise) yield new Pause(promise)
      const found = x.txn.getNewest(key)
      if (found !== undefined && equals(pick(writer.read(found.buffer, found.start), positions), values)) return true
      placeNow(x.txn, key)
    }
  }
  return false
}

const LOCKED = Symbol('tables that foreign keys have locked')

/** Answers whether the execution had not locked it before. */
function* lockTable(x: Execution, table: RelationRow, mode: TableLockMode): Waits<boolean> {
  const target = `relation ${table.oid}`
  const name = `${mode} ${target}`
  const locked = (x.kept.get(LOCKED) as Set<string> | undefined) ?? new Set()
  if (locked.has(name)) return false
  const granted = x.txn.lockTarget(target, mode, 'wait')
  if (granted instanceof Promise) yield new Pause(granted)
  x.kept.set(LOCKED, locked.add(name))
  return true
}

/** At the end of the transaction: the child row must still be there, with these values, for its parent to matter. */
function* deferredChild(x: Execution, fk: ForeignKey, key: Key, values: Row): Waits<void> {
  const found = isDropped(x, fk) ? undefined : x.txn.getNewest(key)
  if (found === undefined) return
  const now = pick(fk.child.read(found.buffer, found.start), fk.childPositions)
  const run = fk.childTypes.map((type) => x.catalog.type(type).hashKey)
  const same = now.every(
    (value, i) =>
      value === values[i] ||
      (value !== null && values[i] !== null && run[i] !== undefined && run[i]!(value) === run[i]!(values[i]!)),
  )
  if (!same) return
  yield* lockTable(x, fk.parentTable, 'row-share')
  yield* childCheck(x, fk, values, undefined)
}

function* deferredParent(x: Execution, fk: ForeignKey, key: Row): Waits<void> {
  if (isDropped(x, fk)) return
  yield* lockTable(x, fk.childTable, 'row-share')
  yield* noAction(x, fk, key, true)
}

/** The constraint may have gone with its other table while the check waited. */
const isDropped = ({ catalog }: Execution, { childTable, constraint }: ForeignKey): boolean =>
  catalog.relation(childTable.oid)?.constraints.some(({ oid }) => oid === constraint.oid) !== true

// ---- parents look for their children

/** 23503 when children still point at the old key. `replaceable`: unless another row has that key by now (NO ACTION). */
function* noAction(x: Execution, fk: ForeignKey, values: Row, replaceable: boolean): Waits<void> {
  const path = replaceable ? placeOfKey(x, fk, values)?.path : undefined
  if (path !== undefined) {
    const key = pointWriter(path.space)(path.order.map((at) => values[at]!))
    if (key !== undefined && (path.clustered ? x.txn.getNewest(key) !== undefined : entryValue(x, key) !== undefined))
      return
  }
  if (!(yield* hasChild(x, fk, values))) return
  throw sqlError(
    '23503',
    `update or delete on table "${fk.parentTable.name}" violates foreign key constraint "${fk.constraint.name}" on table "${fk.childTable.name}"`,
    {
      detail: `Key ${described(x, fk.parentTable, fk.constraint.foreignKey!.columns, values)} is still referenced from table "${fk.childTable.name}".`,
      ...tableFields(x.catalog, fk.childTable),
      constraint: fk.constraint.name,
    },
  )
}

/** Whether a row points at these parent values that nobody is about to take away. */
function* hasChild(x: Execution, fk: ForeignKey, values: Row): Waits<boolean> {
  for (const part of fk.childParts) if (yield* hasChildIn(x, part, values)) return true
  return false
}

function* hasChildIn(x: Execution, fk: ForeignKey, values: Row): Waits<boolean> {
  for (;;) {
    const [child] = yield* childrenOf(x, fk, values, 1)
    if (child === undefined) return false
    const granted = x.txn.lock(child.key, 'key-share', 'wait')
    if (!(granted instanceof Promise)) return true
    yield new Pause(granted)
    const found = x.txn.getNewest(child.key)
    if (found === undefined) x.txn.unlock(child.key)
    if (x.txn.isolation === 'read-committed') continue
    if (found === undefined || !haveSameKeys(fk.child, child.row, fk.child.read(found.buffer, found.start)))
      throw changedMeanwhile()
  }
}

interface Child {
  readonly key: Key
  readonly row: MutableRow
}

/** Child rows of the newest state that point at these parent values, at most so many. */
function* childrenOf(x: Execution, fk: ForeignKey, values: Row, most: number): Waits<Child[]> {
  const equals = fk.equals(x)
  const { child } = fk
  const path = fk.childPath
  const spans: readonly Span[] =
    path === undefined
      ? [rowSpan(x.catalog.databaseOid, fk.childTable)]
      : equalPrefixes(
          path.space,
          {
            equal: path.order.map(() => ({ kind: 'value', expression: NO_EXPRESSION })),
            lower: undefined,
            upper: undefined,
            notNull: false,
          },
          { equal: path.order.map((at) => values[at]!), lower: null, upper: null },
        ).map(prefixSpan)
  const children: Child[] = []
  let seen = 0
  for (const span of spans) {
    const rows = path === undefined || path.clustered ? newestRows(x, span, child) : rowsOfEntries(x, span, child)
    for (const { key, row } of rows) {
      if (equals(values, pick(row, fk.childPositions))) children.push({ key, row })
      if (children.length >= most) return children
      if ((++seen & 0xff) === 0 && x.sliceOver()) yield SLICE_OVER
    }
  }
  return children
}
const NO_EXPRESSION = { kind: 'const', value: null, type: OID.unknown, typmod: -1 } as const

/** A table's rows, or index entries' rows, at the newest committed state and with the transaction's own. */
function* newestRows(x: Execution, span: Span, table: TableWriter): Generator<Child, void, undefined> {
  const scanner = x.txn.scanNewest(span)
  try {
    for (let page = scanner.next(256); page !== undefined; page = scanner.next(256)) {
      const { buffer, bytes } = page
      for (let o = 0; o < bytes; ) {
        const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
        const key = buffer.latin1Slice(o + PAGE_HEADER_BYTES, at) as Key
        o = at + buffer.readUInt32LE(o + 4)
        yield { key, row: table.read(buffer, at) }
      }
    }
  } finally {
    scanner.close()
  }
}

function* rowsOfEntries(x: Execution, span: Span, table: TableWriter): Generator<Child, void, undefined> {
  for (const key of entriesIn(x, span)) {
    const found = x.txn.getNewest(key)
    if (found !== undefined) yield { key, row: table.read(found.buffer, found.start) }
  }
}

/** The keys of the rows that index entries stand for. */
function* entriesIn(x: Execution, span: Span): Generator<Key, void, undefined> {
  const scanner = x.txn.scanNewest(span)
  try {
    for (let page = scanner.next(256); page !== undefined; page = scanner.next(256)) {
      const { buffer, bytes } = page
      const keys: Key[] = []
      for (let o = 0; o < bytes; ) {
        const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
        o = at + buffer.readUInt32LE(o + 4)
        keys.push(buffer.latin1Slice(at, o) as Key)
      }
      yield* keys
    }
  } finally {
    scanner.close()
  }
}

// ---- unique and exclusion constraints that are checked late

function* uniqueCheck(x: Execution, table: TableWriter, index: IndexWriter, bare: Key, values: Row): Waits<void> {
  const { txn } = x
  const mine = txn.lock(bare, 'update', 'wait')
  if (mine instanceof Promise) yield new Pause(mine)
  for (;;) {
    if (x.sliceOver()) yield SLICE_OVER
    const rows = Array.from(entriesIn(x, prefixSpan(bare)))
    if (rows.length < 2) return
    // Whoever changes one of them may yet take its entry away.
    const waiting = outlastAny(txn, rows)
    if (waiting === undefined) break
    yield new Pause(waiting)
  }
  throw sqlError('23505', `duplicate key value violates unique constraint "${index.relation.name}"`, {
    detail: keyDetail(x.catalog, index.relation, values, x.context, 'already exists'),
    ...tableFields(x.catalog, table.table),
    constraint: index.relation.name,
  })
}

/** Asks of the row as it is by then. */
function* exclusionCheck(x: Execution, table: TableWriter, index: IndexWriter, key: Key): Waits<void> {
  const exclusion = new ExclusionRun(table, new IndexRun(index, table.prefix.length, x), x)
  for (;;) {
    const found = x.txn.getNewest(key)
    if (found === undefined) return
    const row = table.read(found.buffer, found.start)
    const opponent = exclusion.find(row, key)
    if (opponent === undefined) return
    yield new Pause(exclusion.meet(opponent, row))
  }
}

/** An action or a trigger has changed or deleted the child since it had these values: its new version has a check of its own. */
function isSuperseded({ txn }: Execution, fk: ForeignKey, key: Key, values: Row): boolean {
  const found = txn.getNewest(key)
  if (found === undefined) return txn.hasWritten(key)
  const now = pick(fk.child.read(found.buffer, found.start), fk.childPositions)
  return fk.constraint.columns.some((column, i) => !sameValue(fk.child, column, values[i]!, now[i]!))
}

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
