/**
 * Statistics that gather by themselves: a table is analyzed again after many changes, by PostgreSQL's rule and settings
 * (manual 25.1.6), so that its plans follow what is in it.
 *
 *     every autovacuum_naptime    changes since the last ANALYZE > threshold + scale_factor × rows?    ANALYZE
 *
 * One table at a time, in a session of its own that shares the thread as any other does. It does not wait for a table that is
 * locked, and stops when somebody waits for the one it reads. (Old versions need no such worker: the store takes them away.)
 * Each round also drops the temporary tables that dead sessions have left.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { NO_DATABASE } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { membersOf } from '../catalog/partitions/partitions.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import { adoptAbandoned } from '../ddl/tables/temporary.ts'
import { objectsIn, vacantSchemas } from '../ddl/tables/temporary-schemas.ts'
import type { Counters } from '../executor/counters.ts'
import type { TableSizes } from '../planner/level.ts'
import { workerSink } from '../routines/silent-sink.ts'
import type { ClientSession } from '../session/client-session.ts'
import type { Cluster } from '../session/nodes/cluster.ts'
import type { Sink } from '../session/session.ts'
import type { SessionSettings } from '../session/settings/settings.ts'
import { SqlError } from '../types/error.ts'

export interface AnalyzedServer {
  readonly cluster: Cluster | undefined
  readonly kv: Kv
  readonly backends: ClientSession['server']['backends']
  readonly catalogs: CatalogStore
  counters(database: Oid): Counters
  sizes(database: Oid): TableSizes
  /** A session that no client has. */
  openWorker(database: Oid, name: string): ClientSession
  log(level: 'warn' | 'info', message: string, fields: Record<string, unknown>): void
}

export interface Autoanalyze {
  /** The settings have been read again: a nap that is too long now ends. */
  reloaded(): void
  close(): Promise<void>
}

/** How often a running ANALYZE looks whether others wait for its table: PostgreSQL's deadlock_timeout. */
const LOOK_MS = 1000
/** Tables looked at in one stretch. */
const STRETCH = 50

/** `settings`: the server's own. */
export function startAutoanalyze(server: AnalyzedServer, settings: SessionSettings): Autoanalyze {
  let timer: NodeJS.Timeout | undefined
  let round: Promise<void> | undefined
  let worker: ClientSession | undefined
  let closed = false

  /** undefined during a round. */
  let asleepSince: number | undefined

  const sleep = (): void => {
    if (closed) return
    asleepSince ??= performance.now()
    clearTimeout(timer)
    timer = setTimeout(
      () => {
        asleepSince = undefined
        round = analyzeAll().then(sleep)
      },
      Math.max(0, asleepSince + Number(settings.get('autovacuum_naptime')) * 1000 - performance.now()),
    )
    timer.unref()
  }

  const analyzeAll = async (): Promise<void> => {
    // A replica gets its primary's statistics.
    if (settings.get('autovacuum') !== 'on' || server.cluster?.isReplica === true) return
    for (const database of [...server.catalogs.catalog(NO_DATABASE).databases()].map(({ oid }) => oid)) {
      try {
        await analyzeDatabase(database)
        await dropAbandoned(database)
      } catch (error) {
        // Dropped meanwhile: the others have their turn all the same.
        if (!isExpected(error)) server.log('warn', 'could not look for tables to analyze', { err: error })
      }
    }
  }

  const dropAbandoned = async (databaseOid: Oid): Promise<void> => {
    const catalog = server.catalogs.catalog(databaseOid)
    if (closed || objectsIn(catalog, vacantSchemas({ server, databaseOid }, catalog)).length === 0) return
    await work(databaseOid, 'drop abandoned temporary tables', async (session, sink) => {
      adoptAbandoned(session)
      await session.query(`SET lock_timeout = ${LOOK_MS}; DISCARD TEMP`, sink)
    })
  }

  const analyzeDatabase = async (database: Oid): Promise<void> => {
    const catalog = server.catalogs.catalog(database)
    let looked = 0
    for (const table of [...catalog.ownAll('relation')]) {
      if (closed) return
      if (isDue(server, settings, database, table)) await analyze(database, catalog, table)
      else if (++looked % STRETCH === 0) await new Promise((resolve) => setImmediate(resolve))
    }
  }

  const analyze = async (database: Oid, catalog: Catalog, table: RelationRow): Promise<void> => {
    const name = [catalog.namespace(table.namespace)?.name ?? '', table.name].map(quoted).join('.')
    const began = performance.now()
    await work(database, `analyze ${name}`, async (session, sink) => {
      const look = setInterval(() => {
        if (server.kv.isAwaited(relationLock(session, table.oid))) session.cancel()
      }, LOOK_MS)
      try {
        await session.query(`ANALYZE (SKIP_LOCKED) ${name}`, sink)
      } finally {
        clearInterval(look)
      }
      const leastMs = Number(settings.get('log_autovacuum_min_duration'))
      const elapsed = performance.now() - began
      const whole = `${catalog.databaseName}.${catalog.namespace(table.namespace)?.name}.${table.name}`
      if (leastMs >= 0 && elapsed >= leastMs)
        server.log('info', `automatic analyze of table "${whole}": elapsed: ${(elapsed / 1000).toFixed(2)} s`, {})
    })
  }

  const work = async (database: Oid, what: string, run: (session: ClientSession, sink: Sink) => Promise<void>) => {
    const session = server.openWorker(database, 'autovacuum worker')
    worker = session
    try {
      await run(session, workerSink(session))
    } catch (error) {
      // The session has told the log of it, as of any statement's error. There will be another round.
      if (!(error instanceof SqlError)) server.log('warn', `could not ${what}`, { err: error })
    } finally {
      worker = undefined
      await session.close()
    }
  }

  sleep()
  return {
    reloaded() {
      if (asleepSince !== undefined) sleep()
    },
    async close() {
      closed = true
      clearTimeout(timer)
      worker?.terminate()
      await round
    },
  }
}

const EXPECTED: ReadonlySet<string> = new Set(['57014', '57P01', '42P01', '3F000', '3D000'])
const isExpected = (error: unknown): boolean => error instanceof SqlError && EXPECTED.has(error.code)

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`

/** Options are kept as they were written, and are valid: false, no, off or 0, perhaps cut short. */
const SWITCHED_OFF = /^autovacuum_enabled=(f|n|of|0)/i

function isDue(server: AnalyzedServer, settings: SessionSettings, database: Oid, table: RelationRow): boolean {
  if ((table.kind !== 'r' && table.kind !== 'm') || table.storageId === 0 || table.session !== undefined) return false
  const option = (name: string): string =>
    table.options?.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1) ?? settings.get(name)
  if (table.options?.some((each) => SWITCHED_OFF.test(each)) === true) return false
  const catalog = server.catalogs.catalog(database)
  const analyzedOf = ({ oid }: RelationRow): number => catalog.statistics(oid)?.rows ?? 0
  const analyzed = analyzedOf(table)
  const counted = server.counters(database).known(table.oid)
  // What changed before this process began shows in the size. A partitioned table has the rows that were found in its partitions.
  const rows =
    table.partitioning === undefined
      ? server.sizes(database).rows(table.oid)
      : membersOf(catalog, table).reduce((sum, member) => sum + analyzedOf(member.table), 0)
  const grown = Math.abs(rows - analyzed)
  const changed = Math.max(counted?.changedSinceAnalyze ?? 0, grown)
  const threshold = Number(option('autovacuum_analyze_threshold'))
  return changed > threshold + Number(option('autovacuum_analyze_scale_factor')) * analyzed
}
