/**
 * Figures for monitoring, in Prometheus' text format, on a port of their own: `--metrics-port 9187`.
 *
 *     GET /metrics    counters of each database, sessions by what they do, and the process: processor, memory, event loop
 *     GET /health     200 while the server answers
 *
 * It listens where the server does, asks for no password and tells no statement and no row.
 */
import { createServer, type Server } from 'node:http'
import { type CollectFunction, Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client'
import type { Database, DatabaseFigures } from '../../sql/session/session.ts'
import { addClusterMetrics } from './cluster-metrics.ts'

/** Name, help and value of each database's counters. */
const DATABASE_COUNTERS: readonly (readonly [name: string, help: string, value: (of: DatabaseFigures) => number])[] = [
  ['alopex_commits_total', 'Transactions committed', (of) => of.commits],
  ['alopex_rollbacks_total', 'Transactions rolled back', (of) => of.rollbacks],
  ['alopex_deadlocks_total', 'Deadlocks found', (of) => of.deadlocks],
  ['alopex_rows_read_total', 'Rows read by scans', (of) => of.rowsRead],
  ['alopex_rows_inserted_total', 'Rows inserted', (of) => of.rowsInserted],
  ['alopex_rows_updated_total', 'Rows updated', (of) => of.rowsUpdated],
  ['alopex_rows_deleted_total', 'Rows deleted', (of) => of.rowsDeleted],
  ['alopex_temporary_bytes_total', 'Bytes written to temporary files', (of) => of.temporaryBytes],
  ['alopex_active_seconds_total', 'Time that sessions spent running statements', (of) => of.activeMs / 1000],
]

const registries = new WeakMap<Database, Registry>()

/** One for this port and the HTTP door. */
export function registryOf(database: Database): Registry {
  if (!registries.has(database)) registries.set(database, makeRegistry(database))
  return registries.get(database)!
}

function makeRegistry(database: Database): Registry {
  const registry = new Registry()
  const registers = [registry]
  collectDefaultMetrics({ register: registry })
  for (const [name, help, value] of DATABASE_COUNTERS) {
    const collect: CollectFunction<Counter<'database'>> = function () {
      this.reset()
      for (const figures of database.figures()) this.inc({ database: figures.name }, value(figures))
    }
    new Counter({ name, help, labelNames: ['database'] as const, registers, collect })
  }
  new Gauge({
    name: 'alopex_sessions',
    help: 'Open sessions by what they do',
    labelNames: ['database', 'state'] as const,
    registers,
    collect() {
      this.reset()
      for (const { name, sessions } of database.figures())
        for (const [state, count] of sessions) this.set({ database: name, state }, count)
    },
  })
  new Gauge({
    name: 'alopex_sessions_max',
    help: 'Sessions that max_connections allows',
    registers,
    collect() {
      this.set(Number(database.setting('max_connections')))
    },
  })
  new Gauge({
    name: 'alopex_database_bytes',
    help: 'Size of a database on disk, approximately',
    labelNames: ['database'] as const,
    registers,
    collect() {
      this.reset()
      for (const { name, bytes } of database.figures()) this.set({ database: name }, bytes)
    },
  })
  addClusterMetrics(registry, database)
  return registry
}

/** Listens at once; `listening` and `error` are the server's. */
export function serveMetrics(database: Database, host: string, port: number): Server {
  const registry = registryOf(database)
  const server = createServer((request, response) => {
    const pathname = URL.parse(request.url ?? '/', 'http://localhost')?.pathname
    if (request.method !== 'GET' && request.method !== 'HEAD') response.writeHead(405, { allow: 'GET, HEAD' }).end()
    else if (pathname === '/health') response.writeHead(200, { 'content-type': 'text/plain' }).end('ok\n')
    else if (pathname !== '/metrics') response.writeHead(404, { 'content-type': 'text/plain' }).end('see /metrics\n')
    else
      registry.metrics().then(
        (text) => response.writeHead(200, { 'content-type': registry.contentType }).end(text),
        (error: unknown) => response.writeHead(500, { 'content-type': 'text/plain' }).end(`${String(error)}\n`),
      )
  })
  server.listen(port, host)
  return server
}
