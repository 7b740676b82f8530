/** Generated functions in SQL, called from generated queries, give PostgreSQL's rows: written into the plan, or not. */
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const TABLES = `
  create table t (id int primary key, gone int, a int, b int); alter table t drop column gone; create index on t (a);
  insert into t select i, nullif(i * 7 % 5, 3), nullif(i % 4, 0) from generate_series(1, 14) i; analyze t`

const script = fc.gen().map((g) => {
  const one = <T>(...all: T[]): T => g(() => fc.constantFrom(...all))
  const functions: string[] = []
  const value = (leaves: readonly string[], depth: number): string => {
    const part = () => value(leaves, depth - 1)
    if (depth === 0) return one(...leaves, ...leaves, '2', 'null::int')
    return one(
      part,
      () => `(${part()} + ${part()})`,
      () => `coalesce(${part()}, ${part()})`,
      () => `case ${part()} when 2 then ${part()} else 1 end`,
      () => `(select max(id) from t sub where sub.a < ${part()})`,
      ...functions.map((name) => () => `${name}(${part()}, ${part()})`),
      ...functions.map((name) => () => `${name}(${part()}, ${part()})`),
    )()
  }
  const definitions = ['f', 'g'].map((name) => {
    const body = value(['$1', '$2'], 2)
    functions.push(name)
    return `create function ${name}(int, int) returns int language sql ${one('stable', 'immutable', 'stable strict', '')} as 'select ${body}'`
  })
  const inner = () => value(['$1', 'x.a', 'x.b'], 1)
  const rows = one(
    `select id, ${inner()} from t x where ${inner()} = ${inner()}`,
    `select a, count(*)::int from t x where id > ${inner()} group by a`,
    `select id, $1 from t x order by ${inner()} + id, id limit $1 % 3`,
    `with w as (select id, ${inner()} as n from t x) select id, n from w where n > $1 union all select $1, 0`,
    `select x.id, y.id from t x left join t y on y.a = ${inner()} where x.id < 4`,
    'select $1, 3',
  )
  const outer = (...more: string[]) => value(['o.id', 'o.a', ...more], one(0, 1, 2))
  const key = `0 + ${outer()}`
  const query = one(
    `select ${outer()} from t o where ${outer()} > ${outer()}`,
    `select min(${outer()}), f(count(*)::int, max(b)) from t o group by ${key}`,
    `select o.id, r.*, ${outer('r.q')} from t o ${one('join', 'left join')} r(${outer()}) r on ${outer('r.p')} > 1`,
    `select o.id, r.* from t o ${one('join', 'left join', 'right join', 'full join')} r(${one('1', '2', 'null')}) r on r.p = o.a`,
    `select o.id, r.*, s.* from t o, r(o.b) r left join r(r.q) s on s.p = r.p`,
    `select id, (select sum(q) from r(${outer()}) r where p > ${outer('r.q')}) from t o`,
    `select id from t o where ${one('', 'not')} exists (select from r(${outer()}) r where q = o.b)`,
    `select id from t o where b in (select q from r(${outer()}) r)`,
    `select o.id, n.v from t o left join (select id, ${outer()} as v from t o) n on n.id = o.a`,
  )
  const table = `create function r(int) returns table (p int, q int) language sql stable as '${rows}'`
  return { definitions: [...definitions, table].join(';\n'), query }
})

describe.skipIf(postgresBin() === undefined)('functions in SQL', { timeout: 300_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []
  const onBoth = (text: string) => Promise.all(clients.map((client) => client.query({ text, rowMode: 'array' })))

  beforeAll(async () => {
    servers.push(await startPostgres({ args: ['-c', 'jit=off'] }), await startAlopex())
    for (const { host, port } of servers)
      clients.push(new pg.Client({ host, port, user: 'postgres', database: 'alopex' }))
    await Promise.all(clients.map((client) => client.connect()))
    await onBoth(TABLES)
  }, 120_000)
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.end()))
    await Promise.all(servers.map((server) => server.dispose()))
  })

  test('give the rows of PostgreSQL, wherever they are called', async () =>
    await fc.assert(
      fc.property(script, async ({ definitions, query }) => {
        await onBoth(`begin; ${definitions}`)
        const [theirs, ours] = (await onBoth(query)).map(({ rows }) => rows.sort())
        await onBoth('rollback')
        expect(ours).toEqual(theirs)
      }),
      { seed: Number(process.env.SEED ?? 15), numRuns: Number(process.env.RUNS ?? 150), endOnFailure: true },
    ))
})
