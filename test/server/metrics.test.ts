/** What a monitoring system reads from --metrics-port. */
import { once } from 'node:events'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { serveMetrics } from '../../server/monitoring/metrics.ts'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
let server: Server
let address: string
beforeAll(async () => {
  db = await openEmbedded()
  server = serveMetrics(db.database, '127.0.0.1', 0)
  await once(server, 'listening')
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
afterAll(async () => {
  server.close()
  await db.close()
})

test('figures of databases, sessions and the process', async () => {
  await db.ask('create table t (a int)')
  await db.ask('insert into t values (1), (2), (3)')
  await db.ask('begin', 'waiting')
  const answer = await fetch(`${address}/metrics`)
  expect(answer.headers.get('content-type')).toContain('text/plain; version=0.0.4')
  const text = await answer.text()
  expect(text).toContain('alopex_rows_inserted_total{database="postgres"} 3\n')
  expect(text).toContain('alopex_sessions{database="postgres",state="idle in transaction"} 1\n')
  expect(text).toContain('# TYPE alopex_commits_total counter\n')
  expect(text).toMatch(/^process_resident_memory_bytes \d+$/m)
})

test('health, and what is not there', async () => {
  expect((await fetch(`${address}/health`)).status).toBe(200)
  expect((await fetch(`${address}/`)).status).toBe(404)
  expect((await fetch(`${address}//`)).status).toBe(404)
  expect((await fetch(`${address}/metrics`, { method: 'POST' })).status).toBe(405)
})
