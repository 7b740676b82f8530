/**
 * One row in one step. Whatever the occasion (a local change, a peer's, a decision, a retry), the order is the same:
 *
 *     load ─▶ record what happened here ─▶ merge or decide ─▶ bring the table to the result ─▶ save
 *
 * The merged history is always saved and passed on. Where the table cannot take it, the row is listed as unapplied, with the reason.
 */

import { createHash } from 'node:crypto'
import { conflictsOf, decide } from '../../replication/sync/conflicts.ts'
import {
  type Author,
  NO_COPY,
  type Note,
  record,
  shownIn,
  shrinkDeleted,
  targetOf,
} from '../../replication/sync/copy.ts'
import { backoffMs, HISTORY_BYTES_MAX } from '../../replication/sync/delivery.ts'
import { areSame, type History, isSame, merge, type Write } from '../../replication/sync/history.ts'
import { withKeyChanges, withUnseen } from '../../replication/sync/key-changes.ts'
import { hasOtherKeyOrder, withKeyOrder } from '../../replication/sync/key-order.ts'
import { printHistory } from '../../replication/sync/message.ts'
import { joinCopies } from '../../replication/sync/spellings.ts'
import { areEqual, isThere, type Values } from '../../replication/sync/values.ts'
import { type Departure, Moves, sendAhead, withCarried } from './baggage.ts'
import {
  copyOf,
  Entries,
  idOf,
  noteOf,
  OF_ROWS,
  overRows,
  type RowName,
  readCopies,
  readNotes,
  type StoredCopy,
  type StoredNote,
} from './books.ts'
import type { Step } from './ledger.ts'
import { SyncError } from './result.ts'
import type { Table } from './table.ts'

/** The program has the row or its table just now. That is no failure: the next tick tries again. */
export const BUSY: readonly string[] = ['55P03', '40001', '40P01']
const MESSAGE_LENGTH_MAX = 1000
/** Of rows that are held together. */
const TOGETHER_CHARS_MAX = 16 * 2 ** 20
const OF_ROW = 'table_name = $1 AND key = $2'
/** A decision for the value that lost is one against the value that was kept then. It must not replace a later write. */
const STILL_DECIDED = `conflicts.decision = 'kept' OR conflicts.kept IS NOT DISTINCT FROM excluded.kept
  OR conflicts.kept_at = excluded.kept_at`

/** An update of columns that do not sync, and of those that are generated from them, is no write that could outlive a peer's delete. */
const staysHere = ({ operation, columns = [] }: Note, { except, rules }: Table): boolean =>
  operation === 'update' && columns.some((name) => except.includes(name)) && !columns.some((name) => rules.has(name))

/** A note names columns as they were called then: one that was renamed since may well sync. */
function syncedOf(notes: readonly Note[], table: Table): readonly Note[] {
  const renamedAt = new Map<string, number>()
  for (const [at, { alteration }] of notes.entries())
    if (alteration?.kind === 'renamed') renamedAt.set(alteration.column, at)
  return notes.filter(
    (note, at) => !staysHere(note, table) || note.columns!.some((name) => (renamedAt.get(name) ?? -1) > at),
  )
}

export class SyncedRow {
  readonly key: string
  readonly table: Table | undefined
  /** As the table has it. */
  current: Values | undefined
  /** Why the table does not show all of the history. */
  problem: SyncError | undefined
  /** Of a new row: what the table has under its former key. */
  inherited: Values | undefined
  /** Of a deleted row: the one under its new key, without which it may not go. */
  heir: SyncedRow | undefined
  readonly #step: Step
  readonly #name: readonly [string, string]
  readonly #author: Author
  #before = NO_COPY
  #copy = NO_COPY
  #notes: readonly Note[] = []
  #departures: readonly Departure[] = []
  #isRead = false
  #incoming: { readonly history: History; readonly source: string } | undefined

  private constructor(step: Step, { table: name, key }: RowName, table: Table | undefined) {
    this.#step = step
    this.#name = [name, key]
    this.key = key
    this.table = table
    this.#author = { writer: step.writer, rank: table?.rank ?? 0, now: step.now }
  }

  static async load(step: Step, name: RowName): Promise<SyncedRow> {
    return (await SyncedRow.loadAll(step, [name]))[0]!
  }

  /** Throws 54000 where several are too large to be held together. */
  static async loadAll(step: Step, names: readonly RowName[]): Promise<readonly SyncedRow[]> {
    let chars = 0
    const hold = (more: number): void => {
      if ((chars += more) > TOGETHER_CHARS_MAX) throw new SyncError('54000', 'the rows are too large to go together')
    }
    if (names.length > 1) {
      const sizes = await overRows<{ bytes: number }>(
        step,
        `SELECT key, bytes FROM alopex_sync.rows WHERE ${OF_ROWS}`,
        names,
      )
      for (const [stored] of sizes.values()) hold(stored!.bytes)
    }
    const [tables, copies, notes] = [await step.tables(), await readCopies(step, names), await readNotes(step, names)]
    const moves = new Moves(step, names, copies, notes)
    const rows: SyncedRow[] = []
    for (const name of names) {
      const row = new SyncedRow(step, name, tables.get(name.table))
      row.#takeCopy(copies.get(idOf(name))?.[0])
      await row.#record(notes.get(idOf(name)) ?? [], moves)
      if (names.length > 1) for (const value of row.current?.values() ?? []) hold(value?.length ?? 0)
      rows.push(row)
    }
    return rows
  }

  #takeCopy(stored: StoredCopy | undefined): void {
    if (stored === undefined) return
    this.#before = copyOf(stored)
    this.#copy = this.#before
  }

  async #record(notes: readonly StoredNote[], moves: Moves): Promise<void> {
    const { table } = this
    if (table === undefined) return
    const current = await this.#step.attempt(async () => {
      const values = await table.read(this.key)
      await this.#step.requireUnaltered(table)
      return values
    })
    if (current instanceof SyncError) {
      this.problem = current
      return
    }
    const baggage = await moves.brought(table, notes)
    this.#notes = withCarried(notes.map(noteOf), baggage)
    this.#departures = await moves.departures(table, this.key)
    this.#isRead = true
    this.current = current
    const recorded = record(this.#copy, syncedOf(this.#notes, table), current, table.rules, this.#author)
    const ordered = withKeyOrder(recorded, this.#copy, table.key, this.#author)
    this.#copy = withKeyChanges(withUnseen(ordered, baggage, this.#author), this.#notes, this.#author)
  }

  get history(): History {
    return this.#copy.history
  }

  merge(history: History, source: string): void {
    this.#incoming = { history, source }
    this.#copy = { ...this.#copy, history: merge(this.#copy.history, history) }
  }

  decide(write: string, choice: 'kept' | 'lost'): void {
    this.#copy = decide(this.#copy, write, choice, this.#author)
  }

  /** Takes over the history of a row with an equal key, which is to go. */
  absorb(twin: SyncedRow): void {
    ;[this.#copy, twin.#copy] = joinCopies(this.#copy, twin.#copy, twin.key, this.#author)
  }

  /** With the columns that stay here; undefined: no row. */
  get wanted(): Values | undefined {
    const { values } = targetOf(this.#copy, this.table!.rules)
    return values && new Map([...(this.current ?? this.inherited ?? []), ...this.table!.fitted(values)])
  }

  /** `formerKey`: of the row whose values it has inherited, which becomes this one. */
  async apply(formerKey?: string): Promise<void> {
    const { table, key, current } = this
    if (table === undefined) {
      const { history, shown } = this.#copy
      if (!areSame(history.writes, shown) && (isThere(history.writes) || isThere(shown)))
        this.problem = new SyncError('42P01', `no table syncs under the name ${this.#name[0]} here`)
      return
    }
    if (!this.#isRead) {
      // No row can have such a key here, and none is wanted.
      if (this.problem!.code.startsWith('22') && !isThere(this.#copy.history.writes)) this.problem = undefined
      return
    }
    const { values, cleared, disputed } = targetOf(this.#copy, table.rules)
    if (values !== undefined && hasOtherKeyOrder(this.#copy, table.key)) {
      this.problem = new SyncError(
        '42P10',
        `the key of table ${table.name} is (${table.key.join(', ')}) here, and the row has it in another order`,
      )
      return
    }
    if (disputed !== undefined) {
      this.problem = new SyncError(
        '42804',
        `column "${disputed.column}" is a ${disputed.rule} at a peer, and none here`,
      )
      return
    }
    const held = formerKey === undefined ? current : this.inherited
    const changes = new Map(
      [...(values === undefined ? [] : table.fitted(values))].filter(([column, value]) => held?.get(column) !== value),
    )
    const stale = formerKey === undefined ? cleared.filter((column) => (current?.get(column) ?? null) !== null) : []
    if (changes.size + stale.length === 0 && (values === undefined) === (current === undefined))
      return this.applied(current)
    const stored = await this.#step.attempt(async () => {
      if (held === undefined)
        return this.checked(await table.insert(key, new Map([...(this.inherited ?? []), ...changes])))
      await table.lock(formerKey ?? key)
      if (formerKey !== undefined) return this.checked(await table.rekey(formerKey, key, changes))
      if (values !== undefined) return this.checked(await table.update(key, changes, stale))
      await this.handOver()
      await table.delete(key)
      return undefined
    })
    if (stored instanceof SyncError) this.problem = stored
    else this.applied(stored)
  }

  /** Unsynced rows that refer to it come to refer to its heir, which the table has. */
  async handOver(): Promise<void> {
    const { table, key, current, heir } = this
    if (heir !== undefined) await table!.redirect(key, current!, heir.key, new Map([...current!, ...heir.wanted!]))
  }

  /** Throws where a column's type has changed a value on its way in, as by rounding. */
  checked(stored: Values): Values {
    const { rules } = this.table!
    for (const [column, value] of targetOf(this.#copy, rules).values ?? [])
      if (!areEqual(rules.get(column)!, value, stored.get(column)))
        throw new SyncError('22000', `column "${column}" would hold ${stored.get(column)} instead of ${value}`)
    return stored
  }

  /** The table has the row as it is wanted. Defaults of columns that the peer lacks become writes. */
  applied(stored: Values | undefined): void {
    const { rules, except, name } = this.table!
    this.#copy = record(shownIn(this.#copy, rules), [], stored, rules, this.#author)
    const unknown = targetOf(this.#copy, rules).unknown.find((column) => !except.includes(column))
    this.problem =
      unknown === undefined
        ? undefined
        : new SyncError('42703', `column "${unknown}" of table ${name} does not exist here`)
  }

  /** `isRetry`: a failure counts as an attempt. */
  async save(isRetry = false): Promise<void> {
    const entries = new Entries()
    await this.saveWith(entries, isRetry)
    await entries.write(this.#step)
  }

  /** What most rows need is left to `entries`. */
  async saveWith(entries: Entries, isRetry = false): Promise<void> {
    const { sql } = this.#step
    const name = { table: this.#name[0], key: this.key }
    let { text, bytes } = this.#printed()
    if (bytes > HISTORY_BYTES_MAX && !isThere(this.#copy.shown)) {
      this.#copy = shrinkDeleted(this.#copy, bytes - HISTORY_BYTES_MAX, this.#author)
      ;({ text, bytes } = this.#printed())
    }
    const { history, shown } = this.#copy
    const isNoted = this.#notes.some(({ operation }) => operation !== 'check')
    const shownText = areSame(shown, history.writes) ? null : printHistory({ ...history, writes: shown })
    if (isNoted || !isSame(history, this.#before.history)) {
      const source =
        this.#incoming !== undefined && isSame(history, this.#incoming.history) ? this.#incoming.source : null
      entries.copies.push({ ...name, sequence: ++this.#step.sequence, bytes, source, history: text, shown: shownText })
      await this.#saveConflicts()
    } else if (!areSame(shown, this.#before.shown))
      await sql.execute(`UPDATE alopex_sync.rows SET shown = $3 WHERE ${OF_ROW}`, [...this.#name, shownText])
    if (this.#notes.some(({ operation }) => operation === 'check')) entries.checked.push(name)
    for (const departure of this.#departures) await sendAhead(this.#step, departure)
    if (isNoted) entries.recorded.push(name)
    if (bytes > HISTORY_BYTES_MAX)
      this.problem = new SyncError(
        'too_large',
        `the row takes ${bytes} bytes; at most ${HISTORY_BYTES_MAX} can be sent`,
      )
    if (this.problem === undefined) entries.applied.push(name)
    else await this.#saveProblem(this.problem, isRetry)
  }

  #printed(): { readonly text: string; readonly bytes: number } {
    const text = printHistory(this.#copy.history, this.table?.padded)
    return { text, bytes: Buffer.byteLength(text) + Buffer.byteLength(JSON.stringify(this.#name)) }
  }

  async #saveConflicts(): Promise<void> {
    const { sql } = this.#step
    const conflicts = conflictsOf(this.#copy.history.writes)
    if (conflictsOf(this.#before.history.writes).length > 0)
      await sql.execute(`DELETE FROM alopex_sync.conflicts WHERE ${OF_ROW} AND write <> ALL ($3)`, [
        ...this.#name,
        conflicts.map(({ name }) => name),
      ])
    const origin = ({ writer, at }: Write): unknown[] => [writer.split('/')[0], Math.max(at, 0) / 1000]
    for (const { name, column = null, kept, lost, winner, loser } of conflicts) {
      const id = createHash('sha256')
        .update(JSON.stringify([...this.#name, name]))
        .digest('hex')
        .slice(0, 20)
      await sql.execute(
        `INSERT INTO alopex_sync.conflicts (table_name, key, write, id, column_name, kept, kept_by, kept_at, lost, lost_by, lost_at)
         VALUES ($1, $2, $3, $4, $5, $6, $7, to_timestamp($8), $9, $10, to_timestamp($11))
         ON CONFLICT (table_name, key, write) DO UPDATE SET kept = $6, kept_by = $7, kept_at = to_timestamp($8), lost = $9,
           decision = CASE WHEN ${STILL_DECIDED} THEN conflicts.decision END`,
        [...this.#name, name, id, column, kept, ...origin(winner), lost, ...origin(loser)],
      )
    }
  }

  async #saveProblem({ code, message }: SyncError, isRetry: boolean): Promise<void> {
    const { sql, now, policy } = this.#step
    const [before] = await sql.query<{ attempts: number; due_at: string; code: string }>(
      `SELECT attempts, due_at, code FROM alopex_sync.unapplied WHERE ${OF_ROW}`,
      this.#name,
    )
    const isBusy = BUSY.includes(code)
    const attempts = (before?.attempts ?? 0) + (isRetry && !isBusy ? 1 : 0)
    const hasFailed = code === 'too_large' || (!isBusy && attempts >= policy.maxRetries)
    // Of one that has failed it says when it was last tried: they take turns.
    const dueAt =
      isBusy || hasFailed
        ? now
        : before?.code === code && !isRetry
          ? before.due_at
          : now + backoffMs(attempts + 1, policy)
    await sql.execute(
      `INSERT INTO alopex_sync.unapplied (table_name, key, code, message, attempts, due_at, has_failed) VALUES ($1, $2, $3, $4, $5, $6, $7)
       ON CONFLICT (table_name, key) DO UPDATE SET code = $3, message = $4, attempts = $5, due_at = $6, has_failed = $7`,
      [...this.#name, code, message.slice(0, MESSAGE_LENGTH_MAX), attempts, dueAt, hasFailed],
    )
  }
}
