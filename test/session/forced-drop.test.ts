/** DROP DATABASE … WITH (FORCE) under a statement that is running. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { collect } from './collect.ts'
import { openEmbedded } from './embedded.ts'

test('the statement ends before its session is closed', async () => {
  const warnings: string[] = []
  const log = { info() {}, warn: (_: unknown, message: string) => void warnings.push(message), error() {} }
  const { ask, database, close } = await openEmbedded(undefined, log)
  onTestFinished(close)
  await ask('create database d')
  const session = await database.connect({
    user: 'postgres',
    database: 'd',
    parameters: new Map(),
    clientAddress: undefined,
    clientPort: undefined,
    idleSink: undefined,
    onTerminate: () => {},
  })
  await session.query('create temp table t (i serial)', collect())
  const ended = Promise.resolve(session.query('select pg_sleep(60)', collect())).catch((error: unknown) => error)
  const sleeping = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'"
  await vi.waitFor(async () => expect(await ask(sleeping)).toMatch(/^1\n/), { timeout: 20_000 })
  expect(await ask('drop database d with (force)')).toBe('DROP DATABASE')
  expect(await ended).toMatchObject({ code: '57P01' })
  expect(warnings).toEqual([])
})
