/**
 * SERIALIZABLE must notice a read whichever way it takes. One transaction reads a table and sets a flag; another reads the flag, and
 * writes what changes the first one's answer. No serial order explains that, so they must not both commit.
 */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { isLong } from '../support/rounds.ts'
import type { TestServer } from '../support/server.ts'
import { hasVectors, startTarget } from '../support/target.ts'

const rows = (
  from: number,
  to: number,
  g = 'n',
): string => `SELECT n, ${g}, 'word' || ${g}, jsonb_build_object('k', ${g}), ARRAY[${g}],
  int4range(${g}, ${g} + 1), point(${g}, 0) ${hasVectors ? `, ARRAY[${g}, 0]::vector` : ''} FROM generate_series(${from}, ${to}) n`
const COLUMNS = `id int, g int, s text, j jsonb, a int[], r int4range, p point ${hasVectors ? ', e vector(2)' : ''}`
const indexes = (...definitions: string[]): string => definitions.map((each) => `CREATE INDEX ON t ${each};`).join('')
const TABLES = {
  keyed: `CREATE TABLE t (${COLUMNS}, PRIMARY KEY (id));
    ${indexes('(g)', '((-g))', 'USING gin (j)', 'USING gin (a)', 'USING gin (s gin_trgm_ops)', "USING gin (to_tsvector('simple', s))")}
    ${indexes('USING gist (r)', 'USING gist (p)', ...(hasVectors ? ['USING hnsw (e vector_l2_ops)'] : []))}`,
  keyless: `CREATE TABLE t (${COLUMNS});
    ${indexes('(id) INCLUDE (g)', 'USING brin (g)', 'USING hash (s)', 'USING spgist (p)', '(s) WHERE g < 5')}
    ${hasVectors ? indexes('USING ivfflat (e vector_l2_ops) WITH (lists = 1)') : ''}`,
  parted: `CREATE TABLE t (${COLUMNS}, PRIMARY KEY (id)) PARTITION BY RANGE (id);
    CREATE TABLE empty PARTITION OF t FOR VALUES FROM (0) TO (2); CREATE TABLE rest PARTITION OF t DEFAULT;`,
}
const AROUND = `INSERT INTO t ${rows(2, 2)}; INSERT INTO t ${rows(10, isLong ? 20_000 : 300)};
  CREATE TABLE flag (n int); INSERT INTO flag VALUES (0);
  CREATE TABLE wanted (n int PRIMARY KEY); INSERT INTO wanted VALUES (1), (2);
  CREATE FUNCTION in_program(x int) RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM t WHERE g <= x); END';
  CREATE FUNCTION in_sql(x int) RETURNS int LANGUAGE sql STABLE AS 'SELECT max(g) FROM t WHERE id = x'; ANALYZE`

const FILTERS = [
  'true',
  'id = 1',
  'id = 2',
  'id IN (1, 2)',
  'g < 3',
  '-g > -3',
  'g = 1 OR id = 2',
  "s = 'word1'",
  "s = 'word2' AND g < 5",
  "s LIKE '%ord1'",
  "to_tsvector('simple', s) @@ 'word1 | word2'",
  `j @> '{"k": 1}'`,
  "a && '{1, 2}'",
  "r && '[1, 3)'",
  "p <@ box '(0, -1), (3, 1)'",
  'id IN (TABLE wanted)',
]
const ORDERS = ['id', 'g', 'g DESC', 'p <-> point(0, 0)', ...(hasVectors ? ["e <-> '[0, 0]'"] : [])]
const READS = [
  ...FILTERS.map((filter) => `SELECT count(*) FROM t WHERE ${filter}`),
  ...ORDERS.map((order) => `SELECT id, g FROM t ORDER BY ${order} LIMIT 1`),
  'SELECT min(g), max(g), min(id) FROM t',
  'SELECT sum(g) FROM t',
  'SELECT g FROM t WHERE id = 1',
  'SELECT g FROM t WHERE id = 1 FOR KEY SHARE',
  'SELECT DISTINCT g FROM t ORDER BY g LIMIT 2',
  'SELECT id FROM t ORDER BY id OFFSET 5 LIMIT 1',
  'SELECT n FROM wanted WHERE NOT EXISTS (SELECT FROM t WHERE id = n) ORDER BY n',
  'SELECT n, (SELECT max(id) FROM t WHERE g = n) FROM wanted ORDER BY n',
  'SELECT count(*) FROM t TABLESAMPLE bernoulli (100)',
  'SELECT in_program(2)',
  'SELECT in_sql(1), in_sql(2)',
  'DECLARE c CURSOR FOR SELECT id, g FROM t ORDER BY id; FETCH c',
  'UPDATE t SET g = g WHERE g = 1',
  'DELETE FROM t WHERE id = 1',
  'MERGE INTO t USING (SELECT 1) one (n) ON id = n WHEN MATCHED THEN DELETE',
]
/** Each with what takes it back. */
const WRITES = [
  [`INSERT INTO t ${rows(1, 1)}`, 'DELETE FROM t WHERE id = 1'],
  ['DELETE FROM t WHERE id = 2', `INSERT INTO t ${rows(2, 2)}`],
  ['UPDATE t SET id = 1 WHERE id = 2', 'UPDATE t SET id = 2 WHERE id = 1'],
  ...['1', '99999'].map((g) => {
    const set = (to: string) =>
      `UPDATE t SET (${COLUMNS.replaceAll(/ [\w[\]()]+(?= ?,| ?$)/g, '')}) = (${rows(2, 2, to)}) WHERE id = 2`
    return [set(g), set('2')]
  }),
] as [string, string][]
/** `R` and `W` are the read and the write; `r` and `w` the two commits. */
const TURNS = ['RWwr', 'WRrw', 'WwRr']

let server: TestServer
beforeAll(async () => {
  server = await startTarget()
}, 120_000)
afterAll(() => server?.dispose())

test.each(Object.entries(TABLES))('a %s table', { timeout: 600_000 }, async (name, table) => {
  const [reader, writer] = [0, 1].map(
    () => new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'postgres' }),
  ) as [pg.Client, pg.Client]
  for (const client of [reader, writer]) {
    await client.connect()
    await client.query(`SET search_path = ${name}, public; SET enable_seqscan = off`)
  }
  const extensions = ['pg_trgm', ...(hasVectors ? ['vector'] : [])]
  for (const each of extensions) await writer.query(`CREATE EXTENSION IF NOT EXISTS ${each} SCHEMA public`)
  await writer.query(`CREATE SCHEMA ${name}; ${table}; ${AROUND}`)
  const answer = async (text: string): Promise<string> => {
    const results = [await writer.query(`BEGIN; ${text}; ROLLBACK`)].flat()
    return JSON.stringify([results.at(-2)!.rowCount, results.at(-2)!.rows])
  }
  const commits = async (turns: string, read: string, write: string): Promise<string[]> => {
    for (const client of [reader, writer]) await client.query('BEGIN ISOLATION LEVEL SERIALIZABLE; TABLE flag')
    const steps = { R: read, W: write, r: 'UPDATE flag SET n = n + 1; COMMIT', w: 'COMMIT' }
    const failed = new Set<pg.Client>()
    for (const turn of turns) {
      const client = /r/i.test(turn) ? reader : writer
      if (failed.has(client)) continue
      await client.query(steps[turn as 'R']).catch(async (error) => {
        if (error.code !== '40001') throw error
        failed.add(client)
        await client.query('ROLLBACK')
      })
    }
    return [...(failed.has(reader) ? [] : ['reader']), ...(failed.has(writer) ? [] : ['writer'])]
  }

  const unnoticed = []
  for (const read of READS) {
    const before = await answer(read)
    let tried = 0
    for (const [write, undo] of WRITES) {
      if ((await answer(`${write}; ${read}`)) === before) continue
      for (const turns of isLong ? TURNS : [TURNS[(READS.indexOf(read) + tried) % TURNS.length]!]) {
        const committed = await commits(turns, read, write)
        if (committed.includes('writer')) await writer.query(undo)
        if (committed.length !== 1) unnoticed.push({ read, write, turns, committed })
      }
      tried++
    }
    expect(tried, read).toBeGreaterThan(0)
  }
  await Promise.all([reader.end(), writer.end()])
  expect(unnoticed).toEqual([])
})
