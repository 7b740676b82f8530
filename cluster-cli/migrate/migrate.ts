/**
 * `alopex-cluster migrate`: one database, or all of a server, each with a Migration of its own.
 *
 *     copy      definitions, and rows at one snapshot
 *     live      then all changes, until a switch takes over; it waits for a server that is away
 *     switch    what is missing of those, and then for all databases together: compare ─▶ no more writes ─▶ the new address
 *     undo      the source as it was
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { quoted } from '../../server/transfer/formats.ts'
import { explained } from '../printing.ts'
import { addressText, Connections, column, isPassing, withConnections } from './connections.ts'
import { databaseRights, isEmpty } from './definitions.ts'
import { takeGate } from './gate.ts'
import { Migration, openSource, type Route } from './migration.ts'
import { requireOwnSchemas } from './own-schemas.ts'
import { copyRoles, raisedRoles } from './roles.ts'

const RETRY_MS = 1000
/** Writes are stopped when catching up takes no longer and has ceased to get quicker, or has been tried so often. */
const NEAR = { ms: 300, rounds: 20 }

const OWN_DATABASES = "pg_database WHERE datname NOT IN ('template0', 'template1')"

export interface Plan {
  readonly goal: 'copy' | 'live' | 'switch'
  /** Without a database: all of them. */
  readonly from: pg.ClientConfig
  /** Without a database: that of the source's name. */
  readonly to: pg.ClientConfig
  /** What the source's clients are told. */
  readonly address: string
  /** What an unfinished migration has brought is thrown away. */
  readonly isAnew: boolean
  readonly signal: AbortSignal
  say(line: string): void
}

/** A database before its switch; or it has moved already, to this target or to another. */
type Standing = 'ready' | 'arrived' | 'elsewhere'

export async function migrate(plan: Plan): Promise<void> {
  if (plan.from.database === undefined) await tellStaying(plan)
  const templates = plan.from.database === undefined ? await templatesOf(plan.from) : []
  const { routes, empty } = await withConnections((connections) => prepare(connections, plan, templates))
  if (routes.length === 0) throw new Error('the source has nothing to move: all its databases are empty')
  const failing = new AbortController()
  const signal = AbortSignal.any([plan.signal, failing.signal])
  const runs = routes.map((route) => new Run(route, signal, plan.isAnew, templates.includes(route.from.database!)))
  const together = async (work: (run: Run) => Promise<void>): Promise<void> => {
    await Promise.all(runs.map((run) => work(run).catch((error: unknown) => failing.abort(run.failed(error)))))
    signal.throwIfAborted()
  }
  try {
    if (plan.goal === 'switch') {
      await switchOver(plan, together)
      await withConnections((connections) => switchEmpty(connections, plan, routes, empty))
    } else await together((run) => (plan.goal === 'live' ? run.live() : run.copy()))
  } catch (error) {
    const notes = await Promise.all(runs.map((run) => run.leave()))
    const why = plan.signal.aborted ? 'interrupted' : explained(error)
    throw new Error([why, ...notes.flat()].join('\n'))
  } finally {
    for (const run of runs) run.close()
  }
}

export async function undo(from: pg.ClientConfig, say: (line: string) => void): Promise<void> {
  await withConnections(async (connections) => {
    for (const database of await databasesOf(connections, from)) {
      const [source, client] = await openSource(connections, { ...from, database })
      await takeGate(client)
      const state = await source.state()
      await source.resumeWrites()
      await source.release()
      if (state === 'moved') say(`${database}: takes writes again; what was written to the new server stays there`)
      if (state === 'stopped') say(`${database}: takes writes again`)
    }
  })
  say(`${addressText(from)} is as it was before`)
}

async function databasesOf(connections: Connections, from: pg.ClientConfig): Promise<readonly string[]> {
  if (from.database !== undefined) return [from.database]
  const client = await connections.openSource(from)
  return await column(client, `SELECT datname FROM ${OWN_DATABASES} AND datallowconn ORDER BY oid`)
}

const templatesOf = (from: pg.ClientConfig): Promise<string[]> =>
  withConnections(async (connections) =>
    column(await connections.openSource(from), `SELECT datname FROM ${OWN_DATABASES} AND datistemplate`),
  )

/** Of a whole server: the databases that stay there, and may hold something. */
async function tellStaying({ from, say }: Plan): Promise<void> {
  await withConnections(async (connections) => {
    const client = await connections.openSource(from)
    for (const name of await column(client, `SELECT datname FROM ${OWN_DATABASES} AND NOT datallowconn ORDER BY oid`))
      say(`${name}: not carried over: the whole database, which allows no connections`)
    if ((await column(client, "SELECT 1 FROM pg_database WHERE datname = 'template1' AND datallowconn")).length === 0)
      return
    try {
      if (!(await isEmpty(await connections.openSource({ ...from, database: 'template1' }))))
        say('template1: not carried over: all that it holds')
    } catch (error) {
      say(`template1: not carried over, nor looked into: ${explained(error)}`)
    }
  })
}

/** Makes the roles and databases that the target lacks. Empty databases need no migration. */
async function prepare(
  connections: Connections,
  plan: Plan,
  templates: readonly string[],
): Promise<{ routes: Route[]; empty: string[] }> {
  const [routes, empty] = [[] as Route[], [] as string[]]
  const names: string[] = []
  let client: pg.Client | undefined
  for (const database of await databasesOf(connections, plan.from)) {
    // No database can be made from one to which somebody is connected, and a copy would have the migration's publications.
    if (plan.goal === 'live' && templates.includes(database)) {
      plan.say(`${database}: is a template, and is left to --switch`)
      continue
    }
    const [from, to] = [
      { ...plan.from, database },
      { database, ...plan.to },
    ]
    const opened = await openSource(connections, from)
    client = opened[1]
    await requireOwnSchemas(client, 'source')
    if (plan.goal === 'switch') await refuseApart(client)
    names.push(to.database!)
    if (plan.from.database === undefined && (await isEmpty(client))) {
      empty.push(database)
      if ((await column(client, 'SELECT oid FROM pg_largeobject_metadata LIMIT 1')).length > 0)
        plan.say(`${database}: not carried over: large objects`)
    } else {
      if (plan.goal !== 'copy') await opened[0].check()
      routes.push({ from, to, say: (line) => plan.say(`${database}: ${line}`) })
    }
  }
  if (client === undefined || routes.length === 0) return { routes, empty }
  const { database: _, ...server } = plan.to
  const target = await connections.open(server)
  const [isSuperuser] = await column(target, 'SHOW is_superuser')
  if (isSuperuser !== 'on') throw new Error('it takes a superuser of the target: triggers have to be kept from firing')
  for (const line of [await copyRoles(client, target), await raisedRoles(client, target)])
    if (line !== undefined) plan.say(line)
  const there = await column(target, 'SELECT datname FROM pg_database')
  for (const name of names.filter((each) => !there.includes(each))) {
    const text = `SELECT format('OWNER %I IS_TEMPLATE %s CONNECTION LIMIT %s', pg_get_userbyid(datdba), datistemplate::text, datconnlimit)
      FROM pg_database WHERE datname = $1`
    const oldName = plan.from.database ?? name
    const [options] = await column(client, text, [oldName])
    const rights = await databaseRights(client, oldName, name)
    await target.query(`CREATE DATABASE ${quoted(name)} ${options}`)
    if (rights.length > 0) await target.query(rights.join(';'))
  }
  return { routes, empty }
}

/** One node cannot stop the writes of its peers. */
async function refuseApart(source: pg.Client): Promise<void> {
  const [canTell] = await column<boolean>(source, "SELECT to_regproc('pg_catalog.alopex_consistency') IS NOT NULL")
  if (canTell && (await column(source, 'SELECT alopex_consistency()'))[0] === 'ap')
    throw new Error(`the source's nodes write apart ("ap"): before --switch, run alopex-cluster consistency cp there`)
}

async function switchOver(
  { address, say }: Plan,
  together: (work: (run: Run) => Promise<void>) => Promise<void>,
): Promise<void> {
  const standings = new Set<Standing>()
  let preparing = 0
  await together(async (run) => {
    preparing++
    standings.add(await run.prepareSwitch().finally(() => preparing--))
    // A larger database may take longer than the source keeps this one's changes.
    await run.keepCurrent(() => preparing === 0)
  })
  // One database that has gone its own way does not keep the others of its server from moving.
  if (standings.size === 1 && standings.has('elsewhere')) throw new Error('nothing was moved to this target')
  if (!standings.has('ready')) return
  for (let round = 0, beforeMs = Number.POSITIVE_INFINITY; round < NEAR.rounds; round++) {
    const roundBegan = performance.now()
    await together((run) => run.catchUp())
    const tookMs = performance.now() - roundBegan
    if (tookMs < NEAR.ms && tookMs >= beforeMs) break
    beforeMs = tookMs
  }
  const began = performance.now()
  await together((run) => run.stopWrites())
  await together((run) => run.complete())
  await together((run) => run.announce(address))
  const seconds = ((performance.now() - began) / 1000).toFixed(2)
  await together((run) => run.tidyUp())
  say(`switched after ${seconds} s without writes: the source sends its clients to ${address}`)
}

/** Hours may have passed since they were found `empty`. Throws where the source has got more to move meanwhile. */
async function switchEmpty(
  connections: Connections,
  { from, address }: Plan,
  routes: readonly Route[],
  empty: readonly string[],
): Promise<void> {
  const left: string[] = []
  for (const database of await databasesOf(connections, from)) {
    if (routes.some((route) => route.from.database === database)) continue
    const [source, client] = await openSource(connections, { ...from, database })
    if (!empty.includes(database) || !(await isEmpty(client))) left.push(database)
    // Whoever looks after the old server gets in there.
    else if (database !== 'postgres' && (await source.state()) !== 'moved') {
      await source.announce(address)
      if (await isEmpty(client)) continue
      await source.resumeWrites()
      left.push(database)
    }
  }
  if (left.length > 0)
    throw new Error(`made or filled meanwhile, and still at the source: ${left.join(', ')}. Run --switch again`)
}

/** One database through one run of the command. */
class Run {
  readonly #route: Route
  readonly #signal: AbortSignal
  readonly #isTemplate: boolean
  #isAnew: boolean
  #connections = new Connections()
  #migration: Migration | undefined
  #failure: unknown
  /** Or has prepared that. */
  #hasStoppedWrites = false
  /** Its session at the source (gate.ts). */
  #keeper: number | undefined

  constructor(route: Route, signal: AbortSignal, isAnew: boolean, isTemplate: boolean) {
    this.#route = route
    this.#signal = signal
    this.#isAnew = isAnew
    this.#isTemplate = isTemplate
    signal.addEventListener('abort', () => this.close())
  }

  async #open(takesOver: boolean): Promise<Migration> {
    this.close()
    this.#signal.throwIfAborted()
    this.#connections = new Connections()
    const migration = await Migration.open(this.#connections, this.#route)
    await migration.claim(takesOver)
    this.#migration = migration
    if (this.#isAnew) await migration.startOver()
    this.#isAnew = false
    return migration
  }

  async copy(): Promise<void> {
    const migration = await this.#open(false)
    if (migration.phase === 'following' || migration.phase === 'switched')
      throw new Error('a live migration has filled the target: --live goes on with it, and --switch ends it')
    await migration.fill(false)
  }

  async live(): Promise<void> {
    const { say } = this.#route
    for (let isAway = false; ; await sleep(RETRY_MS)) {
      try {
        const migration = await this.#open(false)
        if (migration.phase === 'switched') await this.#refuseStale(migration)
        if (migration.phase === 'switched' || (await migration.source.state()) !== 'open')
          throw new Error('a switch has stopped writes at the source: --switch ends it, and --undo takes it back')
        await migration.fill(true)
        await migration.catchUp()
        isAway = false
        say('the target is current, and is kept so: --switch ends that')
        await migration.keepCurrent()
        this.close()
        return say('a switch has taken over')
      } catch (error) {
        if (this.#signal.aborted || this.#migration === undefined || !isPassing(error)) throw error
        this.close()
        if (!isAway) say(`waiting for a server: ${(error as Error).message}`)
        isAway = true
      }
    }
  }

  async prepareSwitch(): Promise<Standing> {
    const migration = await this.#open(true)
    this.#keeper = await migration.takeGate()
    const state = await migration.source.state()
    if (migration.phase === 'switched') {
      await this.#refuseStale(migration)
      return 'ready'
    }
    if (state === 'moved' && migration.phase !== undefined) {
      this.#migration = undefined
      throw new Error('has moved to another server, and this target lacks its last changes: drop the target database')
    }
    if (state === 'moved') {
      const isElsewhere = await migration.hasNothingArrived()
      this.#route.say(
        `has moved already${isElsewhere ? ', but the target has nothing of it: to move it there, --undo first' : ''}`,
      )
      this.#migration = undefined
      return isElsewhere ? 'elsewhere' : 'arrived'
    }
    this.#hasStoppedWrites = state === 'stopped' && !(await migration.isStoppedForAnother())
    await migration.fill(true)
    await migration.catchUp()
    await migration.compareAtSnapshot()
    await migration.refreshViews()
    this.#hasStoppedWrites = true
    await migration.prepareStop()
    return 'ready'
  }

  async #refuseStale(migration: Migration): Promise<void> {
    const stale = await migration.whyStale()
    if (stale === undefined) return
    this.#migration = undefined
    throw new Error(stale)
  }

  async catchUp(): Promise<void> {
    if (this.#migration?.phase === 'following') await this.#migration.catchUp()
  }

  async keepCurrent(isOver: () => boolean): Promise<void> {
    if (this.#migration?.phase === 'following') await this.#migration.keepCurrent(isOver)
  }

  async stopWrites(): Promise<void> {
    if (this.#migration?.phase !== 'following') return
    await this.#migration.stopWrites()
    await this.#migration.prepareEnd()
  }

  async complete(): Promise<void> {
    if (this.#migration?.phase !== 'following') return
    try {
      await this.#migration.complete()
    } finally {
      if (this.#migration.mayBeSwitched) this.#hasStoppedWrites = false
    }
  }

  async announce(address: string): Promise<void> {
    await this.#migration?.source.announce(address)
  }

  async tidyUp(): Promise<void> {
    await this.#migration?.tellLeftBehind()
    await this.#migration?.tidyUp()
    await this.#migration?.refreshChangedViews()
  }

  /** Gives the error with the database's name. */
  failed(error: unknown): Error {
    if (!this.#signal.aborted) this.#failure = error
    return new Error(`${this.#route.from.database}: ${explained(error)}`)
  }

  /** After a failure, or Ctrl+C. Gives what the user should know. */
  async leave(): Promise<readonly string[]> {
    this.close()
    const notes = [await this.#resumeWrites(), await this.#migration?.leave(this.#failure)]
    if (this.#isTemplate && this.#failure !== undefined)
      notes.push(
        `To move the server without this template, run there: ALTER DATABASE ${quoted(this.#route.from.database!)} ALLOW_CONNECTIONS false`,
      )
    return notes.flatMap((note) => (note === undefined ? [] : `${this.#route.from.database}: ${note}`))
  }

  async #resumeWrites(): Promise<string | undefined> {
    if (!this.#hasStoppedWrites) return undefined
    try {
      await withConnections(async (connections) => {
        const [source, client] = await openSource(connections, this.#route.from)
        await takeGate(client, this.#keeper)
        // A later switch may have come to its end meanwhile.
        if ((await source.state()) === 'moved') throw new Error('another command has moved it')
        await source.resumeWrites()
      })
      return 'The source takes writes again.'
    } catch (error) {
      return `The source may refuse writes (${(error as Error).message}): --switch goes on, and --undo takes it back.`
    }
  }

  close(): void {
    this.#connections.close()
  }
}
