/**
 * What is counted while statements run, for the pg_stat views: plain numbers that operators add to, one record a table or
 * index. They begin at zero with the process and take no lock. As in PostgreSQL, a row that was inserted counts as inserted,
 * whatever becomes of its transaction; how many rows there are now follows what the transaction becomes (RowChanges).
 *
 *     const counted = x.counters.relation(plan.table)           once a scan
 *     counted.rowsRead += page.count                            once a page
 *     const changed = x.changes.of(counted)                     once a statement that writes
 *     changed.insert()                                          once a row
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { RowCount } from '../access/row-numbers.ts'

export class RelationCounters {
  /** Scans begun: of a table from end to end, of an index by a condition. */
  scans = 0
  /** Rows (or entries) that scans read, and rows that an index led to. */
  rowsRead = 0
  rowsFetched = 0
  inserted = 0
  updated = 0
  deleted = 0
  /** Since the last ANALYZE and VACUUM. */
  changedSinceAnalyze = 0
  insertedSinceVacuum = 0
  /** How many rows there are; NaN until that is known: from the table's beginning, its last ANALYZE, or a count. */
  rows = Number.NaN
  /** Of a table whose storage this server has made: numbers its rows if it has no primary key. */
  numbered: RowCount | undefined
  /** Old versions that committed transactions have left, and which round of cleaning will take them. */
  #dead = 0
  #round = 0
  vacuums = 0
  analyzes = 0
  autoanalyzes = 0
  /** Microseconds since 2000-01-01 UTC. */
  analyzedAt: number | undefined
  autoanalyzedAt: number | undefined
  vacuumedAt: number | undefined

  /** What is known of the table's state stays: what changed since its last ANALYZE and VACUUM. */
  clear(): void {
    this.scans = this.rowsRead = this.rowsFetched = 0
    this.inserted = this.updated = this.deleted = 0
    this.vacuums = this.analyzes = this.autoanalyzes = 0
    this.analyzedAt = this.autoanalyzedAt = this.vacuumedAt = undefined
  }
  copy(): RelationCounters {
    const copied = Object.assign(new RelationCounters(), this)
    copied.#dead = this.#dead
    copied.#round = this.#round
    return copied
  }
  /** `round`: what Kv.cleanings says now. */
  dead(round: number): number {
    return this.#round === round ? this.#dead : 0
  }
  die(versions: number, round: number): void {
    this.#dead = this.dead(round) + versions
    this.#round = round
  }
  analyzed(at: number, automatically: boolean, rows: number): void {
    if (automatically) {
      this.autoanalyzes++
      this.autoanalyzedAt = at
    } else {
      this.analyzes++
      this.analyzedAt = at
    }
    this.rows = rows
    this.changedSinceAnalyze = 0
  }
  vacuumed(at: number): void {
    this.vacuums++
    this.vacuumedAt = at
    this.insertedSinceVacuum = 0
    this.#dead = 0
  }
}

export type Written = 'inserted' | 'updated' | 'deleted'

/** What one statement does to a table's rows. How many there are changes when the transaction commits. */
export class TableChange {
  readonly #counted: RelationCounters
  #isEmptied = false
  #inserted = 0
  #updated = 0
  #deleted = 0

  constructor(counted: RelationCounters) {
    this.#counted = counted
  }
  rowsOf(counted: RelationCounters, how: Written): number {
    if (counted !== this.#counted) return 0
    return how === 'inserted' ? this.#inserted : how === 'updated' ? this.#updated : this.#deleted
  }
  insert(): void {
    const counted = this.#counted
    counted.inserted++
    counted.changedSinceAnalyze++
    counted.insertedSinceVacuum++
    this.#inserted++
  }
  update(): void {
    this.#counted.updated++
    this.#counted.changedSinceAnalyze++
    this.#updated++
  }
  delete(): void {
    this.#counted.deleted++
    this.#counted.changedSinceAnalyze++
    this.#deleted++
  }
  /** What another thread has done. */
  add(inserted: number, updated: number, deleted: number): void {
    for (let i = 0; i < inserted; i++) this.insert()
    for (let i = 0; i < updated; i++) this.update()
    for (let i = 0; i < deleted; i++) this.delete()
  }
  /** TRUNCATE: before all other changes. */
  empty(): void {
    this.#isEmptied = true
  }
  keep(round: number): void {
    if (this.#isEmptied) this.#counted.rows = 0
    this.#counted.rows += this.#inserted - this.#deleted
    const outdated = this.#updated + this.#deleted
    if (outdated > 0) this.#counted.die(outdated, round)
  }
}

/** What a transaction has done to tables' rows, in this order: forgotten with it or its savepoint. */
export class RowChanges {
  #changes: TableChange[] = []
  readonly #round: () => number

  constructor(round: () => number) {
    this.#round = round
  }
  of(counted: RelationCounters): TableChange {
    const change = new TableChange(counted)
    this.#changes.push(change)
    return change
  }
  /** So many rows have come to this table in the transaction. */
  grown(counted: RelationCounters): number {
    return this.rows(counted, 'inserted') - this.rows(counted, 'deleted')
  }
  rows(counted: RelationCounters, how: Written): number {
    return this.#changes.reduce((sum, change) => sum + change.rowsOf(counted, how), 0)
  }
  mark(): number {
    return this.#changes.length
  }
  undoTo(mark: number): void {
    if (this.#changes.length <= mark) return
    if (mark === 0) this.#changes = []
    else this.#changes.length = mark
  }
  committed(): void {
    for (const change of this.#changes) change.keep(this.#round())
    this.undoTo(0)
  }
}

/** How often a user's function was called, and how long that took in milliseconds: `self` without the functions it called. */
export interface FunctionCounts {
  calls: number
  totalMs: number
  selfMs: number
}

/** What was counted until a moment. */
export interface CountersThen {
  readonly relations: ReadonlyMap<Oid, RelationCounters>
  readonly functions: ReadonlyMap<Oid, Readonly<FunctionCounts>>
}

/** Records of relations are looked through for dropped ones when this many have come since the last time. */
const PRUNED_EVERY = 1000

/** Of one database. */
export class Counters {
  commits = 0
  rollbacks = 0
  deadlocks = 0
  temporaryFiles = 0
  temporaryBytes = 0
  temporaryBytesRead = 0
  sessions = 0
  /** Sessions that an administrator ended. */
  killed = 0
  /** Milliseconds. */
  sessionMs = 0
  activeMs = 0
  idleInTransactionMs = 0
  /** Microseconds since 2000-01-01 UTC of the last reset. */
  resetAt: number | undefined
  readonly #relations = new Map<Oid, RelationCounters>()
  /** Calls of transactions that have ended, as far as track_functions says. */
  readonly functions = new Map<Oid, FunctionCounts>()
  readonly #exists: (relation: Oid) => boolean
  #pruneAt = PRUNED_EVERY

  constructor(exists: (relation: Oid) => boolean) {
    this.#exists = exists
  }

  relation(relation: Oid): RelationCounters {
    let counters = this.#relations.get(relation)
    if (counters === undefined) {
      if (this.#relations.size >= this.#pruneAt) this.#prune()
      this.#relations.set(relation, (counters = new RelationCounters()))
    }
    return counters
  }
  known(relation: Oid): RelationCounters | undefined {
    return this.#relations.get(relation)
  }
  copy(): CountersThen {
    return {
      relations: new Map(Array.from(this.#relations, ([relation, counted]) => [relation, counted.copy()])),
      functions: new Map(Array.from(this.functions, ([fn, counts]) => [fn, { ...counts }])),
    }
  }
  totals() {
    const sum = { rowsRead: 0, rowsFetched: 0, rowsInserted: 0, rowsUpdated: 0, rowsDeleted: 0 }
    for (const each of this.#relations.values()) {
      sum.rowsRead += each.rowsRead
      sum.rowsFetched += each.rowsFetched
      sum.rowsInserted += each.inserted
      sum.rowsUpdated += each.updated
      sum.rowsDeleted += each.deleted
    }
    return sum
  }
  reset(relation: Oid): void {
    this.#relations.get(relation)?.clear()
  }
  /** Everything begins at zero again. */
  clear(at: number): void {
    for (const counters of this.#relations.values()) counters.clear()
    for (const counts of this.functions.values()) counts.calls = counts.totalMs = counts.selfMs = 0
    this.commits = this.rollbacks = this.deadlocks = this.temporaryFiles = this.temporaryBytes = 0
    this.sessions = this.killed = this.sessionMs = this.activeMs = this.idleInTransactionMs = 0
    this.resetAt = at
  }

  #prune(): void {
    for (const relation of this.#relations.keys()) if (!this.#exists(relation)) this.#relations.delete(relation)
    this.#pruneAt = this.#relations.size + PRUNED_EVERY
  }
}
