/** What changes, fails or rests between the messages of one statement, beside PostgreSQL. */
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { bind, execute, flush, parse, query, RawClient, sync } from './raw-client.ts'

interface Talker {
  /** Sends, and notes the answers up to ReadyForQuery or to `last`. */
  (messages: string | Buffer[], last?: string): Promise<void>
  readonly client: RawClient
}
type Talk = (a: Talker, b: Talker, c: Talker) => Promise<void>

const FILL = `drop schema if exists s cascade; drop schema public cascade; create schema public;
  create table t (id int primary key, v text); insert into t values (1, 'a'), (2, 'b'), (3, 'c')`
const OTHER = "create schema s; create table s.t (id int, v text, w int); insert into s.t values (1, 'other')"
const run = (text: string, rows = 0): Buffer[] => [parse('', text), bind('', ''), execute('', rows)]

async function transcript({ port }: TestServer, talk: Talk): Promise<string[]> {
  const lines: string[] = []
  const open = async (): Promise<Talker> => {
    const client = await RawClient.start(port)
    const ask = async (messages: string | Buffer[], last = 'Z'): Promise<void> => {
      client.send(...(typeof messages === 'string' ? [query(messages)] : messages))
      lines.push(...(await client.until(last)).filter((line) => !/^[TNS]/.test(line)))
    }
    return Object.assign(ask, { client })
  }
  const all = [await open(), await open(), await open()] as const
  await all[2](FILL)
  await talk(...all)
  for (const { client } of all) client.close()
  return lines
}

/** `a` waits for a migration that gives its path another table of that name. */
const behindMigration =
  (text: string): Talk =>
  async (a, b, c) => {
    await a('set search_path = s, public')
    await b(`begin; alter table t add w int; ${OTHER}`)
    const waiting = a(text)
    await sleep(100)
    b.client.send(query('commit'))
    await waiting
    await c(text)
  }

describe.runIf(postgresBin() !== undefined)('in the midst of a conversation', () => {
  let servers: TestServer[]
  beforeAll(async () => {
    servers = await Promise.all([startAlopex(), startPostgres()])
  })
  afterAll(() => Promise.all(servers.map((server) => server.dispose())))

  test.each<[string, Talk]>([
    ['a plan that is made again is not for other paths', behindMigration("update t set v = v || 'x' returning v")],
    ['nor one that could not be made before', behindMigration('select v, w from t order by id')],
    [
      'a portal keeps the path of its Bind',
      async (a, b, c) => {
        const text = "insert into t values (7, 'x')"
        await a(OTHER)
        await a('begin')
        await a([parse('', text), bind('p', ''), sync])
        await a('set local search_path = s')
        await b('create table unrelated ()')
        await a([execute('p'), sync])
        await a('show search_path; select count(*) from t; rollback')
        await c([...run(text), sync])
        await c('select count(*) from t')
      },
    ],
    ...[
      'update t set v = 1 / (3 - id)',
      'select 1 / (id - id) from t',
      'explain analyze select 1 / (3 - id) from t',
    ].map((text): [string, Talk] => [
      `a portal that has failed runs no more: ${text}`,
      async (a) => {
        await a('begin')
        await a([parse('', text), bind('p', ''), sync])
        await a('savepoint s')
        for (const step of [[execute('p'), sync], [execute('p'), sync], 'fetch p']) {
          await a(step)
          await a('rollback to s')
        }
        await a('delete from t')
      },
    ]),
    [
      'an empty Query commits what came before it',
      async (a, b) => {
        await a([...run('delete from t'), flush], 'C')
        await a('-- ping')
        await b('select count(*) from t')
      },
    ],
    [
      'client_encoding holds from the next statement of a Query',
      (a) => a('set client_encoding = latin1; select chr(233); reset client_encoding; select chr(233)'),
    ],
    [
      'who has not sent its Sync is not idle',
      async (a, b, c) => {
        await a("begin; set idle_in_transaction_session_timeout = 300; set application_name = 'reader'")
        await a([...run('table t order by id', 1), flush], 's')
        await b('set idle_session_timeout = 300')
        await b([...run('insert into t values (4)'), flush], 'C')
        await sleep(400)
        await c("select state from pg_stat_activity where application_name = 'reader'")
        await a([execute(), sync])
        await b([sync])
        await a([], 'E')
        await b([], 'E')
      },
    ],
    [
      'a Sync alone keeps a session alive',
      async (a) => {
        await a('set idle_session_timeout = 600')
        for (let i = 0; i < 4; i++) {
          await sleep(200)
          await a([sync])
        }
      },
    ],
  ])('%s', async (_, talk) => {
    const [ours, theirs] = await Promise.all(servers.map((server) => transcript(server, talk)))
    expect(ours).toEqual(theirs)
  })
})
