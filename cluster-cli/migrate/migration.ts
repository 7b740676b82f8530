/**
 * One database on its way to another server, over one set of connections. When one of them breaks, another Migration goes on from
 * what the target has noted (progress.ts).
 *
 *     fill ─▶ follow ─▶ compare at a snapshot ─▶ follow ─▶ │ stopWrites ─▶ follow to the end ─▶ complete ─▶ announce │ ─▶ tidy up
 *
 * Between the bars nobody can write. So nothing that grows with the rows is done there, unless a table cannot be compared before.
 */

import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type pg from 'pg'
import { leavePeers } from '../../server/sync/apart.ts'
import { Applier } from '../../server/transfer/changes/applier.ts'
import { BrokenOff, type Position, type Stream } from '../../server/transfer/changes/change.ts'
import { copyTable, type Sum, sumOf } from '../../server/transfer/changes/rows.ts'
import { watchForSilence } from '../../server/transfer/changes/silence.ts'
import { OWN_SCHEMA, readTables, type Table } from '../../server/transfer/changes/tables.ts'
import { prepareExtensions } from '../../server/transfer/extensions.ts'
import { nameOf } from '../../server/transfer/formats.ts'
import { runAll } from '../../server/transfer/run-all.ts'
import { withoutKnownSupports } from '../../server/transfer/supports.ts'
import { mayHaveCommitted } from '../../server/transfer/unanswered.ts'
import { MOVER } from '../../sql/session/settings/cluster.ts'
import { opened } from '../replication/replication.ts'
import { otherGenerated, otherOrder, sumAtTarget, takeTimeZone, withReason } from './computed.ts'
import { type Connections, column, isPassing, withConnections } from './connections.ts'
import {
  difference,
  extensionNames,
  finish,
  isEmpty,
  isForTheEnd,
  readDefinitions,
  refreshViews,
  rightsOnDatabase,
  schemaNames,
  viewMarks,
} from './definitions.ts'
import { AlopexSource } from './from-alopex.ts'
import { PostgresSource } from './from-postgres.ts'
import { takeGate } from './gate.ts'
import { leftByMigration } from './left-behind.ts'
import {
  advance,
  dropProgress,
  isSameProgress,
  noteSwitched,
  type Progress,
  readProgress,
  writeProgress,
} from './progress.ts'
import { redefined, type Source } from './source.ts'

/** Advisory locks at the target: of whoever writes there, and of a switch that waits for it. */
const [WRITING, WANTED] = ['1634496368, 1', '1634496368, 2']
/** The session of a process that was killed has ended by then. */
const LOCK_MS = 5000
/** While the source is closed, a session at the target may be in the way for so long. */
const HELD_UP_MS = 10_000
const TARGET_LOOK_MS = 3000
/** How often definitions are compared where the source does not say that they have changed. */
const COMPARE_MS = 5000
/** Changes gather for so long at least: a commit of many costs the target less than many commits. */
const PACE_MS = 50
const IDLE_MS = 1000
/** While catching up, a source that is silent for so long is asked how far it has come. */
const HASTE_MS = 5

/** One that logs DDL in a table would be refused once writes are stopped, and with it the DDL that lets them in again. */
const WITHOUT_EVENT_TRIGGERS = `SELECT set_config('session_replication_role', 'replica', false)
  WHERE current_setting('is_superuser')::boolean`

const OVERTAKEN =
  'a switch to another target has come between, and this one may lack changes: go on with that switch, or --undo'
const UNDONE = 'the switch was undone, and the source has taken writes since: drop the target database'

/** What a commit at the target leads to. copied: the end of a migration that is not live. */
type Milestone = Progress['phase'] | 'copied'

export interface Route {
  readonly from: pg.ClientConfig
  readonly to: pg.ClientConfig
  say(line: string): void
}

export async function openSource(connections: Connections, from: pg.ClientConfig): Promise<[Source, pg.Client]> {
  const client = await connections.openSource(from)
  const [isAlopex] = await column<boolean>(client, "SELECT to_regproc('pg_catalog.alopex_node_list') IS NOT NULL")
  if (!isAlopex) await client.query(WITHOUT_EVENT_TRIGGERS)
  const replication = (): Promise<pg.Client> => connections.openSource({ ...from, replication: 'database' })
  return [isAlopex ? new AlopexSource(client) : new PostgresSource(client, replication), client]
}

export class Migration {
  readonly source: Source
  readonly #route: Route
  readonly #from: pg.Client
  readonly #to: pg.Client
  readonly #applier: Applier
  #progress: Progress | undefined
  /** The target may have come so far: its commit has not been answered. */
  #unconfirmed: Milestone | undefined
  #stream: Stream | undefined
  #comparedAt = Number.NEGATIVE_INFINITY
  #viewMarks: ReadonlyMap<string, string> | undefined
  /** Found equal at a snapshot, and given all changes since; with how each was stored then. */
  readonly #equal = new Map<Table, string | undefined>()

  static async open(connections: Connections, route: Route): Promise<Migration> {
    const [source, from] = await openSource(connections, route.from)
    const to = await connections.open(route.to)
    await to.query('SET session_replication_role = replica')
    await takeTimeZone(from, to)
    return new Migration(route, source, from, to)
  }

  constructor(route: Route, source: Source, from: pg.Client, to: pg.Client) {
    this.#route = route
    this.source = source
    this.#from = from
    this.#to = to
    this.#applier = new Applier(to)
  }

  get phase(): Progress['phase'] | undefined {
    return this.#progress?.phase
  }

  /** Then a write at the source would make the target worthless. */
  get mayBeSwitched(): boolean {
    return (this.#unconfirmed ?? this.phase) === 'switched'
  }

  /** Becomes the only one that writes to the target. `takesOver`: one that keeps it current is asked to end. */
  async claim(takesOver: boolean): Promise<void> {
    if (takesOver) await this.#to.query(`SELECT pg_advisory_lock(${WANTED})`)
    let end = performance.now() + LOCK_MS
    while (!(await column<boolean>(this.#to, `SELECT pg_try_advisory_lock(${WRITING})`))[0]) {
      if (performance.now() > end) {
        if (!takesOver) throw new Error('another migration into this database is running')
        this.#route.say('waiting for the running --live to hand over: it is still copying, or its process is suspended')
        end = Number.POSITIVE_INFINITY
      }
      await sleep(PACE_MS)
    }
    this.#progress = await readProgress(this.#to)
  }

  async #isWanted(): Promise<boolean> {
    const text = `SELECT CASE WHEN pg_try_advisory_lock(${WANTED}) THEN NOT pg_advisory_unlock(${WANTED}) ELSE true END`
    return (await column<boolean>(this.#to, text))[0]!
  }

  // ── The first copy ─────────────────────────────────────────────────────────────────────────────────────────────

  async hasNothingArrived(): Promise<boolean> {
    return (await isEmpty(this.#to)) && !(await isEmpty(this.#from))
  }

  /** Throws away what an unfinished migration has brought. */
  async startOver(): Promise<void> {
    if (this.#progress === undefined || this.phase === 'switched') return
    await this.source.release(this.#progress.name)
    await this.#to.query('BEGIN')
    for (const name of await extensionNames(this.#to)) await this.#to.query(`DROP EXTENSION IF EXISTS ${name} CASCADE`)
    for (const schema of await schemaNames(this.#to)) await this.#to.query(`DROP SCHEMA ${schema} CASCADE`)
    await this.#to.query(`CREATE SCHEMA public AUTHORIZATION pg_database_owner; GRANT USAGE ON SCHEMA public TO PUBLIC;
      COMMENT ON SCHEMA public IS 'standard public schema'`)
    await this.#note({ phase: 'new' })
  }

  /** Unless the target has its rows already. `isLive`: changes are to follow. */
  async fill(isLive: boolean): Promise<void> {
    if (this.phase === 'following' || this.phase === 'switched') return
    if (isLive) await this.source.check()
    if (this.#progress === undefined) {
      if (!(await isEmpty(this.#to))) throw new Error('the target database is not empty')
      await this.#to.query('BEGIN')
      await this.#note({ phase: 'new' })
      await this.#refuseItself()
    }
    // A copy that was broken off has lost its snapshot.
    const { name } = this.#progress!
    await this.source.release(name)
    if (isLive) {
      const position = await this.source.atSnapshot(name, () => this.#copy(true))
      const definitions = { ...this.#progress!.definitions, database: await this.#sourceDatabase() }
      await this.#to.query('BEGIN')
      await this.#note({ phase: 'following', position, definitions })
      return
    }
    const tables = await readTables(this.#from)
    await this.#from.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
    // Before a query takes the snapshot: no changes follow that would make up for it.
    await this.#lock(tables)
    await this.#copy(false)
    await this.#to.query('BEGIN')
    await finish(this.#from, this.#to, this.#progress!.definitions)
    for (const note of await leavePeers(async (text, values) => (await this.#to.query(text, values)).rows))
      this.#route.say(note)
    await refreshViews(this.#from, this.#to)
    await dropProgress(this.#to)
    await this.#commit('copied')
    this.#progress = undefined
  }

  async #refuseItself(): Promise<void> {
    if (!(await isSameProgress(this.#from, this.#to))) return
    await dropProgress(this.#to)
    this.#progress = undefined
    throw new Error('the source and the target are the same database')
  }

  /** What empties or rewrites a table does not heed snapshots. */
  async #lock(tables: readonly Table[]): Promise<void> {
    const names = tables.map((table) => `ONLY ${nameOf(table)}`)
    if (names.length > 0) await this.#from.query(`LOCK TABLE ${names.join(', ')} IN ACCESS SHARE MODE`)
  }

  async #copy(isLive: boolean): Promise<void> {
    const { say } = this.#route
    const definitions = await readDefinitions(this.#from)
    const names = definitions.tables.map((table) => `ONLY ${nameOf(table)}`)
    await this.#lock(definitions.tables)
    if (this.phase === 'new') {
      await this.#to.query("BEGIN; SET LOCAL search_path = ''")
      const { extensions = [], statements } = definitions
      const { remaining, closing, warnings } = await prepareExtensions(this.#to, extensions, statements)
      const lacking = await withoutKnownSupports(this.#to, remaining(statements))
      await runAll(
        this.#to,
        lacking.filter((statement) => !isForTheEnd(statement)),
      )
      await runAll(this.#to, closing)
      for (const warning of warnings) say(warning)
      await this.#note({ phase: 'copying', definitions })
    } else {
      const changed = difference(this.#progress!.definitions, definitions)
      if (changed !== undefined) throw redefined(changed)
      // Partitioned tables are not among them, and may refer to them.
      if (names.length > 0) await this.#to.query(`TRUNCATE ${names.join(', ')} CASCADE`)
    }
    await this.tellLeftBehind()
    let rows = 0
    for (const table of definitions.tables) {
      const gap = isLive ? this.source.gapIn(table) : undefined
      if (gap !== undefined) say(`${nameOf(table)} ${gap}. The switch copies it again if it differs`)
      rows += await copyTable(this.#from, this.#to, table).catch((error: unknown) => {
        throw withReason(error, table)
      })
    }
    say(`copied ${counted(definitions.tables.length, 'table')}, ${counted(rows, 'row')}`)
    const generated = await otherGenerated(this.#from, this.#to, definitions.tables)
    if (generated !== undefined) say(generated)
  }

  async tellLeftBehind(): Promise<void> {
    const left = await leftByMigration(this.#from)
    if (left.length > 0) this.#route.say(`not carried over: ${left.join(', ')}`)
    const order = await otherOrder(this.#from, this.#to)
    if (order !== undefined) this.#route.say(order)
    if (!isDeepStrictEqual(await rightsOnDatabase(this.#from), await rightsOnDatabase(this.#to)))
      this.#route.say('the owner of the database, or the rights on it, are others at the target: compare \\l on both')
  }

  /** Ends the target's open transaction. */
  async #note(change: Partial<Progress> & Pick<Progress, 'phase'>): Promise<void> {
    const name = `${OWN_SCHEMA}_${randomBytes(8).toString('hex')}`
    const progress = { name, definitions: { tables: [], statements: [] }, position: 0n, ...this.#progress, ...change }
    await writeProgress(this.#to, progress)
    await this.#commit(progress.phase)
    this.#progress = progress
  }

  async #commit(milestone: Milestone): Promise<void> {
    await this.#to.query('COMMIT').catch((error: unknown) => {
      if (mayHaveCommitted(error)) this.#unconfirmed = milestone
      throw error
    })
  }

  // ── Changes ────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Until all that the source has committed by now is at the target. */
  async catchUp(): Promise<void> {
    if (this.#stream === undefined) {
      await this.#refuseOtherDatabase()
      await this.#compareDefinitions()
      // Also where nothing seems to be missing: only this shows that the source knows the migration.
      await this.#applyNext(HASTE_MS)
    }
    const end = await this.source.now()
    while (this.#progress!.position < end) await this.#applyNext(HASTE_MS)
  }

  /** A server keeps the changes of all its databases under a migration's name, and two made from one template look alike. */
  async #refuseOtherDatabase(): Promise<void> {
    const { database } = this.#progress!.definitions
    if (database !== undefined && database !== (await this.#sourceDatabase()))
      throw new BrokenOff('the target was filled from another database: check --from before you begin anew')
  }

  async #sourceDatabase(): Promise<number> {
    return (await column<number>(this.#from, 'SELECT oid FROM pg_database WHERE datname = current_database()'))[0]!
  }

  /** By default until a switch wants to take over. */
  async keepCurrent(isOver: () => boolean | Promise<boolean> = () => this.#isWanted()): Promise<void> {
    while (!(await isOver())) {
      if (performance.now() - this.#comparedAt > COMPARE_MS) await this.#compareDefinitions()
      await Promise.all([this.#applyNext(IDLE_MS), sleep(PACE_MS)])
    }
  }

  /** Whole transactions of the source, in one of the target. */
  async #applyNext(waitMs: number, until?: Position): Promise<void> {
    const { name, definitions, position } = this.#progress!
    this.#stream ??= await this.source.follow(name, definitions, position)
    let upTo: Position | undefined
    let isBegun = false
    while (upTo === undefined) {
      const piece = await this.#stream.next(waitMs, until)
      upTo = piece.upTo
      if (piece.isRedefined === true) await this.#compareDefinitions()
      if (!isBegun && piece.changes.length === 0 && (upTo ?? position) === position) return
      // A piece may end between two rows that swap their values.
      if (!isBegun) await this.#to.query('BEGIN; SET CONSTRAINTS ALL DEFERRED')
      isBegun = true
      await this.#applier.apply(piece.changes, upTo !== undefined).catch(async (error: unknown) => {
        // A value may not fit because its column has another type by now.
        if (!isPassing(error)) await this.#compareDefinitions()
        throw error
      })
    }
    await advance(this.#to, position, upTo)
    await this.#to.query('COMMIT')
    this.#progress = { ...this.#progress!, position: upTo }
  }

  async #compareDefinitions(): Promise<void> {
    const changed = difference(this.#progress!.definitions, await readDefinitions(this.#from))
    if (changed !== undefined) throw redefined(changed)
    this.#comparedAt = performance.now()
  }

  // ── The switch ─────────────────────────────────────────────────────────────────────────────────────────────────

  takeGate(): Promise<number> {
    return takeGate(this.#from)
  }

  /** While the source takes writes: the target is brought exactly to a snapshot of the source, and both are read. */
  async compareAtSnapshot(): Promise<void> {
    const { say } = this.#route
    const at = await this.source.beginSnapshot()
    if (at === undefined)
      return say('the source gives no further slot now: tables are compared while writes stand still')
    while (this.#progress!.position < at) await this.#applyNext(HASTE_MS, at)
    await this.#compareDefinitions()
    const stored = await this.source.storedAs()
    const [hasViews] = await column<boolean>(this.#from, 'SELECT EXISTS (SELECT FROM pg_matviews WHERE ispopulated)')
    let rows = 0
    for (const table of this.#progress!.definitions.tables) {
      if (this.source.gapIn(table) !== undefined) {
        // They are filled before writes stop, and would keep rows that are long gone.
        if (hasViews && !isDeepStrictEqual(...(await this.#sumsOf(table)))) await this.#copyAgain(table)
        continue
      }
      const [there, here] = await this.#sumsOf(table)
      // That need not be a fault: TRUNCATE does not heed snapshots.
      if (!isDeepStrictEqual(there, here)) continue
      this.#equal.set(table, stored.get(table.oid))
      rows += Number(here.rows)
    }
    await this.source.endSnapshot(this.#progress!.name)
    if (this.#equal.size > 0) say(equalText(this.#equal.size, rows))
  }

  /** With all that is committed by now. */
  async refreshViews(): Promise<void> {
    this.#viewMarks = await viewMarks(this.#from)
    await this.catchUp()
    await this.#refresh([...this.#viewMarks.keys()])
  }

  /** Those that were refreshed at the source since. Writes go on again by now. */
  async refreshChangedViews(): Promise<void> {
    if (this.#viewMarks === undefined) return
    const changed = [...(await viewMarks(this.#from))].filter(([name, mark]) => this.#viewMarks!.get(name) !== mark)
    if (changed.length > 0) await this.#refresh(changed.map(([name]) => name))
  }

  async #refresh(views: readonly string[]): Promise<void> {
    await this.#to.query('BEGIN')
    await refreshViews(this.#from, this.#to, views)
    await this.#to.query('COMMIT')
  }

  prepareStop(): Promise<void> {
    return this.source.prepareStop(this.#progress!.name)
  }

  /** Of a source that is stopped: another target may be complete, and would be outdated by the next write. */
  async isStoppedForAnother(): Promise<boolean> {
    const name = await this.source.stoppedFor()
    return name !== undefined && name !== this.#progress?.name
  }

  /** Of a target that has been switched to, for people. undefined: the source has stayed closed for it ever since. */
  async whyStale(source: Source = this.source): Promise<string | undefined> {
    if ((await source.state()) === 'open') return UNDONE
    const name = await source.stoppedFor()
    return name === undefined || name === this.#progress!.name ? undefined : OVERTAKEN
  }

  /** Throws where the target is not the source's equal then. */
  async stopWrites(): Promise<void> {
    await this.#watchTarget()
    await this.source.stopWrites()
    await this.#promptly(async () => {
      await this.catchUp()
      await this.#compareRest()
    })
  }

  /** While the source is closed, a target that answers nobody is not waited for. */
  #watchTarget(): Promise<void> {
    const connect = () => opened({ ...this.#route.to, application_name: MOVER, connectionTimeoutMillis: HELD_UP_MS })
    const onSilence = (socket: Socket): void => {
      this.#route.say('the target does not answer, and is given up')
      socket.destroy()
    }
    return watchForSilence(this.#to, connect, { lookMs: TARGET_LOOK_MS, mustAnswer: true, onSilence })
  }

  async #promptly(work: () => Promise<void>): Promise<void> {
    await this.#to.query(`SET lock_timeout = ${HELD_UP_MS}`)
    await work().catch((error: pg.DatabaseError) => {
      if (error.code !== '55P03') throw error
      throw new Error(`a transaction at the target has held up the switch for ${HELD_UP_MS / 1000} s: end it first`)
    })
    await this.#to.query('SET lock_timeout = 0')
  }

  async #compareRest(): Promise<void> {
    if (!this.source.tellsDefinitions) await this.#compareDefinitions()
    const stored = await this.source.storedAs()
    const isKnown = (table: Table): boolean =>
      this.#equal.has(table) && this.#equal.get(table) === stored.get(table.oid)
    const tables = this.#progress!.definitions.tables.filter((table) => !isKnown(table))
    let rows = 0
    for (const table of tables) {
      let [there, here] = await this.#sumsOf(table)
      if (!isDeepStrictEqual(there, here) && this.source.gapIn(table) !== undefined) {
        await this.#copyAgain(table)
        ;[there, here] = await this.#sumsOf(table)
      }
      if (!isDeepStrictEqual(there, here)) {
        const how =
          there.rows === here.rows ? 'in the values of its rows' : `${there.rows} rows there, ${here.rows} here`
        throw new BrokenOff(`${nameOf(table)} differs from the source's: ${how}`)
      }
      rows += Number(here.rows)
    }
    if (tables.length > 0) this.#route.say(`while writes stand still, ${equalText(tables.length, rows)}`)
  }

  /** Names in values are whole on both sides. */
  async #sumsOf(table: Table): Promise<[there: Sum, here: Sum]> {
    await this.#to.query("SET search_path = ''")
    const sums = await Promise.all([sumOf(this.#from, table), sumAtTarget(this.#to, table)])
    await this.#to.query('RESET search_path')
    return sums
  }

  async #copyAgain(table: Table): Promise<void> {
    await this.#applier.empty(table)
    this.#route.say(`copied ${nameOf(table)} again: ${counted(await copyTable(this.#from, this.#to, table), 'row')}`)
  }

  /** All that can wait or fail, for every database, comes before the first one's `complete`. */
  async prepareEnd(): Promise<void> {
    await this.#to.query('BEGIN')
    await this.#promptly(async () => {
      await finish(this.#from, this.#to, this.#progress!.definitions)
      await noteSwitched(this.#to)
    })
  }

  /** From here on there is no way back but `--undo`. */
  async complete(): Promise<void> {
    await this.#commit('switched')
    this.#progress = { ...this.#progress!, phase: 'switched' }
  }

  async tidyUp(): Promise<void> {
    await this.source.release(this.#progress!.name)
    await dropProgress(this.#to)
    this.#progress = undefined
  }

  // ── When it ends before that ───────────────────────────────────────────────────────────────────────────────────

  /** Its connections are closed. What cannot serve a later run is taken from the source. Gives what the user should know. */
  async leave(error: unknown): Promise<string | undefined> {
    if (this.#progress === undefined) return undefined
    const { name, phase } = this.#progress
    if (phase === 'switched') return await this.#afterSwitch()
    if (this.#unconfirmed === 'switched')
      return 'The target has not confirmed the switch, so the source still refuses writes: --switch ends it, and --undo takes it back.'
    if (this.#unconfirmed === 'copied')
      return 'The target has not confirmed the end of the copy. Run the same command: if it finds the target not empty, everything is there.'
    const kept = this.source.kept(name)
    if ((this.#unconfirmed ?? phase) === 'following' && !(error instanceof BrokenOff))
      return `The same command goes on from here; until then, or --undo, ${kept}.`
    const again = error instanceof BrokenOff ? '--anew empties the target database, and begins again.' : undefined
    try {
      await this.#atSource((source) => source.release(name))
      return again
    } catch (failure) {
      return `The source could not be tidied up (${(failure as Error).message}): until --undo, ${kept}.`
    }
  }

  async #afterSwitch(): Promise<string> {
    try {
      const stale = await this.#atSource((source) => this.whyStale(source))
      return stale ?? 'The target has everything: run --switch again, to end the switch.'
    } catch (failure) {
      return `The source does not answer (${(failure as Error).message}): run --switch again, to end the switch.`
    }
  }

  #atSource<T>(use: (source: Source) => Promise<T>): Promise<T> {
    return withConnections(async (connections) => use((await openSource(connections, this.#route.from))[0]))
  }
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
const equalText = (tables: number, rows: number): string =>
  `${counted(tables, 'table')}, ${counted(rows, 'row')}: counts and checksums are equal`
