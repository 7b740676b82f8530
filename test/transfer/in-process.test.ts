/** What migrations and subscriptions do on this side, with sessions of a database in memory. */
import type pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { databaseRights, readDefinitions, refreshViews } from '../../cluster-cli/migrate/definitions.ts'
import { Client } from '../../server/library/client.ts'
import { Config } from '../../server/library/config.ts'
import { createLog } from '../../server/monitoring/log.ts'
import type { Topology } from '../../server/serve.ts'
import { Subscriptions } from '../../server/transfer/changes/subscriptions.ts'
import { runAll } from '../../server/transfer/run-all.ts'
import { SUBSCRIPTION_DEFINITIONS, SUBSCRIPTIONS } from '../../sql/catalog/descriptors/subscription-schema.ts'
import { connectWith, type Reply } from '../../sql/foreign/remote.ts'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

let embedded: Embedded
beforeAll(async () => {
  embedded = await openEmbedded()
  await embedded.ask('create role app')
})
afterAll(() => embedded.close())

async function inNew(database: string, statements = ''): Promise<pg.Client> {
  await embedded.ask(`create database ${database}`)
  const store = { database: embedded.database } as Topology
  const options = { ...Config.default().options, user: 'postgres', database }
  const client = await new Client({ find: () => Promise.resolve({ store }) }, options).connect()
  onTestFinished(() => client.end())
  await client.query(`${statements}; set search_path = ''`)
  return client
}
const answer = async (client: pg.Client, text: string): Promise<unknown> =>
  (await client.query({ text, rowMode: 'array' })).rows

test('extensions are made in their schemas', async () => {
  const source = await inNew(
    'extended',
    `create schema tools; create extension "uuid-ossp" schema tools; create extension vector;
     create table t (id uuid default tools.uuid_generate_v4(), v vector(2))`,
  )
  const target = await inNew('extended_too')
  const { statements } = await readDefinitions(source)
  await target.query('begin')
  await runAll(target, statements)
  await target.query('commit')
  expect((await readDefinitions(target)).statements).toEqual(statements)
})

test('a materialized view is filled when the rows are there', async () => {
  const source = await inNew(
    'viewed',
    `create table t as select 1 as n; create materialized view m as select 100 / count(*)::int as share from t;
     create unique index on m (share)`,
  )
  const target = await inNew('viewed_too')
  await target.query('begin')
  await runAll(target, (await readDefinitions(source)).statements)
  await target.query('insert into public.t values (1)')
  await refreshViews(source, target)
  await target.query('commit')
  expect(await answer(target, 'table public.m')).toEqual([[100]])
})

test('a database that is closed to the public stays so', async () => {
  const source = await inNew(
    'closed',
    'revoke all on database closed from public; grant connect on database closed to app',
  )
  const target = await inNew('closed_too')
  expect(await databaseRights(source, 'closed_too', 'other')).toEqual([])
  await target.query((await databaseRights(source, 'closed', 'closed_too')).join(';'))
  const may = (role: string): string => `has_database_privilege('${role}', 'closed_too', 'connect')`
  expect(await answer(target, `select ${may('public')}, ${may('app')}`)).toEqual([[false, true]])
})

test('default privileges do not reach the subscriptions and their passwords', async () => {
  const here = await inNew(
    'generous',
    `create table t (n int); alter default privileges grant all on schemas to app;
     alter default privileges grant all on tables to public`,
  )
  const rowsFor = (text: string): Reply['rows'] =>
    text.includes('pg_publication_tables') ? [['public', 't', 't', '16400']] : [['p']]
  connectWith(() => ({
    isClosed: false,
    query: (text) => Promise.resolve({ rows: rowsFor(text), count: 1, width: 1, tag: 'SELECT', styles: {} }),
    cancel() {},
    close() {},
  }))
  await here.query("create subscription s connection 'password=secret' publication p with (enabled = false)")
  expect(await answer(here, `select tables from ${SUBSCRIPTIONS}`)).toEqual([[[['public', 't', 16_400]]]])
  const rights = `select has_schema_privilege('app', 'alopex_subscription', 'usage, create'),
    has_table_privilege('app', '${SUBSCRIPTIONS}', 'select, insert, update, trigger')`
  expect(await answer(here, rights)).toEqual([[false, false]])
})

test("neither another database's trouble nor its own role keeps a subscription from running", async () => {
  await inNew('gone', `${SUBSCRIPTION_DEFINITIONS}; alter database gone set alopex.moved_to = 'elsewhere'`)
  const here = await inNew(
    'staying',
    `${SUBSCRIPTION_DEFINITIONS}; insert into ${SUBSCRIPTIONS} values ('s', true, 'no connection string', '[]', 's', '[]');
     alter database staying set role = app`,
  )
  const subscriptions = new Subscriptions(embedded.database, createLog('silent'))
  onTestFinished(() => subscriptions.look([]))
  await subscriptions.look(['gone', 'staying'].map((database) => ({ database, owner: 'postgres' })))
  const hasTried = `select last_error is not null from ${SUBSCRIPTIONS}`
  await vi.waitFor(async () => expect(await answer(here, hasTried)).toEqual([[true]]), 30_000)
})
