/**
 * What sessions see of each other, at each level, is what PostgreSQL allows there. Against PostgreSQL itself, too:
 * `TEST_TARGET=postgres`. More by hand: `SEED=7 TRANSACTIONS=20000`.
 */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { anomalies, type Level } from '../../cluster-cli/check/list-append.ts'
import { FORMS, Lists, settings, TABLES } from '../../cluster-cli/check/lists.ts'
import { chance } from '../concurrency/random.ts'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

const SESSIONS = 6
const TRANSACTIONS = Number(process.env.TRANSACTIONS ?? 600)
const SEED = Number(process.env.SEED ?? 1)

let server: TestServer
beforeAll(async () => {
  server = await startTarget()
})
afterAll(() => server?.dispose())

async function connect(database: string): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database })
  await client.connect()
  return client
}

test.each<Level>(['read committed', 'repeatable read', 'serializable'])('lists at %s', async (level) => {
  const database = level.replace(' ', '_')
  const first = await connect('postgres')
  await first.query(`create database ${database}`)
  await first.end()
  const setUp = await connect(database)
  await setUp.query(TABLES)
  await setUp.end()

  const lists = new Lists({
    forms: FORMS,
    chance: chance(SEED),
    async connect() {
      const client = await connect(database)
      await client.query(settings(level))
      return client
    },
  })
  const { history } = lists
  await Promise.all(
    Array.from({ length: SESSIONS }, (_, session) => lists.run(session, () => history.length < TRANSACTIONS)),
  )
  expect(anomalies(history, level)).toEqual([])
  expect(history.filter(({ outcome }) => outcome === 'unknown')).toEqual([])
  // Otherwise nothing was tried.
  expect(history.filter(({ outcome }) => outcome === 'committed').length).toBeGreaterThan(TRANSACTIONS / 4)
})
