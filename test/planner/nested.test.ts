/** Generated queries inside each other (nested-queries.ts) give PostgreSQL's rows. `RUNS` and `SEED` ask for others. */
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { rounds } from '../support/rounds.ts'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { nestedQuery, TABLES } from './nested-queries.ts'

const [FIRST, RUNS] = [Number(process.env.SEED ?? 1), Number(process.env.RUNS ?? rounds(150, 400))]
/** Some multiply the long table's rows. They are left out where PostgreSQL expects much work. */
const COST_MAX = 3000

describe.skipIf(postgresBin() === undefined)('queries inside each other', { timeout: 300_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []

  beforeAll(async () => {
    servers.push(await startPostgres({ args: ['-c', 'jit=off'] }), await startAlopex())
    for (const { host, port } of servers)
      clients.push(new pg.Client({ host, port, user: 'postgres', database: 'alopex' }))
    await Promise.all(clients.map((client) => client.connect().then(() => client.query(TABLES))))
  }, 120_000)
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.end()))
    await Promise.all(servers.map((server) => server.dispose()))
  })

  async function expectSame(query: string): Promise<void> {
    const answers = clients.map(async (client) => {
      await client.query('begin')
      const answer = client.query({ text: query, rowMode: 'array' })
      const { rows, rowCount } = await answer.finally(() => client.query('rollback'))
      return { rows: rows.map(String).sort(), rowCount }
    })
    const [theirs, ours] = await Promise.all(answers)
    expect(ours, query).toEqual(theirs)
  }

  test.each([
    'select id from t o where exists (select from t x join u y on y.id = x.id and y.b = o.a where x.a = o.b)',
    'select id from t o where not exists (select from t x join u y on y.id = x.id and y.b = o.a where x.a = o.b)',
    'select id from t o where exists (select from t x left join u y on y.id = x.id and y.b = o.a where x.a = o.b and y.id is null)',
    'select id from t o where b in (select x.a from t x join u y on y.id = x.id and y.b = o.a)',
    'select id from t o where exists (select from (select * from t where b = o.a) x where x.a = o.b)',
    'delete from t o where not exists (select from t x join u y on y.b = o.a where x.a = o.b) returning id',
    'select o.id, x.a from t o, lateral (select a from allowed where id = o.id + 1) x',
  ])('a condition inside FROM reads the row outside: %s', expectSame)

  test.each([
    'select (select max(1 / (id - 3)) from u where o.id < 0) from t o',
    "select 1 from t where 1 / (id - 3) > 0 and current_user = 'nobody'",
  ])('what reads no row is asked first: %s', expectSame)

  test('whatever is asked, the rows are those of PostgreSQL', async () => {
    let asked = 0
    for (let seed = FIRST; seed < FIRST + RUNS; seed++) {
      const query = nestedQuery(seed)
      const { rows } = await clients[0]!.query(`explain (format json) ${query}`)
      if (rows[0]['QUERY PLAN'][0].Plan['Total Cost'] > COST_MAX) continue
      await expectSame(query)
      asked++
    }
    expect(asked).toBeGreaterThan(RUNS / 2)
  })
})
