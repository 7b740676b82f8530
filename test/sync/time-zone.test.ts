/** A peer's rows are written in the database's time zone, though they travel in UTC. */
import { expect, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { agreed, inSync, ok, startNode, temporaryFolder } from './nodes.ts'

const SCHEMA = `CREATE FUNCTION day(timestamptz) RETURNS date IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1::date; END';
  CREATE TABLE t (at timestamptz PRIMARY KEY CHECK (at::date >= '2024-01-02'), seen timestamptz,
    day date GENERATED ALWAYS AS (day(at)) STORED) WITH (alopex.sync = on);
  CREATE INDEX ON t (day(at))`

async function startEastern(name: string) {
  const path = temporaryFolder()
  const database = await Database.open(Config.default().path(path))
  await database.execute("ALTER DATABASE alopex SET TimeZone = 'Asia/Shanghai'")
  await database.close()
  return await startNode(name, { path }, SCHEMA)
}

test('checks, generated columns and indexes take the day as the sessions do', async () => {
  const [a, b] = [await startEastern('a'), await startEastern('b')]
  await ok(a.connect(b.peer))
  await a.database.execute(
    "INSERT INTO t SELECT generate_series(timestamptz '2024-01-01 20:00Z', '2024-01-01 22:00Z', '1h')",
  )
  await inSync(a)
  await b.database.execute("UPDATE t SET seen = at; DELETE FROM t WHERE at = '2024-01-01 22:00Z'")
  await inSync(a)
  await inSync(b)
  const rows = "SELECT day::text, seen::text FROM t WHERE day(at) = '2024-01-02' ORDER BY at"
  expect((await agreed([a, b], rows)).join(' ')).toBe(
    '2024-01-02,2024-01-02 04:00:00+08 2024-01-02,2024-01-02 05:00:00+08',
  )
  expect(await agreed([a, b], 'SELECT count(*)::int FROM alopex_conflicts')).toEqual([[0]])
}, 60_000)

test("a peer's deletion takes the entry that its insertion has made", async () => {
  const [a, b] = [await startEastern('a'), await startEastern('b')]
  await b.database.execute("CREATE UNIQUE INDEX ON t (day(seen)) WHERE day(seen) >= '2024-01-02'")
  await ok(a.connect(b.peer))
  await a.database.execute("INSERT INTO t VALUES ('2024-03-01Z', '2024-01-01 20:00Z')")
  await inSync(a)
  await a.database.execute('DELETE FROM t')
  await inSync(a)
  await b.database.execute("INSERT INTO t VALUES ('2024-04-01Z', '2024-01-01 20:00Z')")
  await inSync(b)
  expect(await agreed([a, b], 'SELECT day::text FROM t')).toEqual([['2024-04-01']])
}, 60_000)
