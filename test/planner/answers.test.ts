/**
 * Whatever plan is chosen, the answer is PostgreSQL's: for the edges of the planner's rules (answers.sql) and for the benchmark's
 * shop at a small scale, before ANALYZE and after it, and with so little memory that hash tables go to files.
 */
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { loadShop } from '../bench/shop/data.ts'
import { type Analyst, connectAnalyst, QUESTIONS } from '../bench/shop/questions.ts'
import { postgresBin, startPostgres, type TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

/** Every column but id has NULLs and duplicates; n, f and ci have equal values that look different. */
const table = (name: string, rows: number, keys: number) => `
  create table ${name} (id int primary key, k int, u int, v int, t text, name varchar(20), ci text collate folded, n numeric, f float8);
  insert into ${name} select i, nullif(i * 7919 % ${keys}, 5) + case when i % 19 > 0 then 0 end, nullif(i * 613 % 431, i % 50),
    nullif(i * i % 7 + i % 3, 6), (array['a', 'b', 'B', 'é'])[i % 5], (array['n', 'N', 'm'])[i % 4] || i % 900,
    (array['a', 'A', 'b', 'ss', 'B'])[i % 7], round((nullif(i % 53, 9) - 20) / 2.0, 1 + i % 2), (array['0', '-0', 'NaN', '1.5'])[i % 6]::float8
  from generate_series(1, ${rows}) i;`

const TABLES = `
  create collation folded (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  create sequence counter;
  create extension citext;
  create table padded as select i::char(8) as c from generate_series(1, 6000) i;
  alter table padded add primary key (c);
  create table spaced as select unnest(array['1', '1 '])::varchar as v;
  ${table('big', 7000, 401)} ${table('mid', 400, 601)} ${table('small', 20, 17)}
  create index on big (k, v);
  create index on big (name);
  create index on big (n desc nulls last);`

const EDGES = readFileSync(new URL('answers.sql', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('--'))

const isOrdered = (query: string): boolean => /order by [^()]*$/.test(query)

describe.skipIf(postgresBin() === undefined)('answers are those of PostgreSQL', () => {
  const servers: TestServer[] = []
  let theirs: Analyst
  let ours: Analyst
  const expected = new Map<string, string[]>()

  async function answer(analyst: Analyst, query: string): Promise<string[]> {
    const rows: string[] = []
    for (const statement of query.split('; ')) rows.push(...(await analyst.ask(statement)))
    return isOrdered(query) ? rows : rows.sort()
  }

  beforeAll(async () => {
    servers.push(await startPostgres({ args: ['-c', 'jit=off'] }))
    servers.push(await startTarget(['-c', 'autovacuum=off']))
    for (const server of servers) loadShop(server, 'shop', 0.02)
    theirs = await connectAnalyst(servers[0]!, 'shop')
    ours = await connectAnalyst(servers[1]!, 'shop')
    for (const statement of TABLES.split(';').slice(0, -1))
      await Promise.all([theirs.ask(statement), ours.ask(statement)])
    await theirs.ask('analyze')
    for (const { text } of QUESTIONS) expected.set(text, await theirs.ask(text))
    for (const query of EDGES) expected.set(query, await answer(theirs, query))
  })
  afterAll(async () => {
    await Promise.all([theirs?.close(), ours?.close()])
    for (const server of servers) await server.dispose()
  })

  test('the shop has sixty queries', () => expect(QUESTIONS).toHaveLength(60))

  test.each(['select', 'analyze', "set work_mem = '64kB'"])('after %s', async (step) => {
    await ours.ask(step)
    for (const { name, text } of QUESTIONS) expect.soft(await ours.ask(text), name).toEqual(expected.get(text))
    for (const query of EDGES) {
      const rows = await answer(ours, query).catch((error: Error) => [error.message])
      expect.soft(rows, query).toEqual(expected.get(query))
    }
  })
})
