/** What is no write of a program must not add up, bring a row back, or take an element away. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Step } from '../../server/sync/ledger.ts'
import { agreed, inSync, ok, pair, startNode } from './nodes.ts'

test('what a column holds when it becomes a counter is its start, ticked or not', async () => {
  const nodes = await pair('CREATE TABLE t (id int PRIMARY KEY, m int, n int) WITH (alopex.sync = on)')
  await nodes[0].sql('INSERT INTO t VALUES (1, 1, 100)')
  await inSync(nodes[0])
  for (const node of nodes)
    await node.sql(`INSERT INTO t VALUES (2, 2, 100); UPDATE t SET n = 200 WHERE id = 1;
      ALTER TABLE t SET (alopex.sync_counters = 'm'); ALTER TABLE t SET (alopex.sync_counters = 'm, n'); UPDATE t SET n = n + 1`)
  await inSync(nodes[0])
  expect(await agreed(nodes, 'TABLE t ORDER BY id')).toEqual([
    [1, 1, 202],
    [2, 2, 102],
  ])
  expect(await agreed(nodes, 'TABLE alopex_conflicts')).toEqual([])
})

test("what a column holds when it becomes a set is nobody's adding", async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, s text[]) WITH (alopex.sync = on)')
  await a.sql("INSERT INTO t SELECT generate_series(1, 3), '{x,y,z}'")
  await inSync(a)
  for (const node of [a, b]) await node.sql('ALTER TABLE t SET (alopex.sync_sets = s)')
  await a.sql("UPDATE t SET s = (ARRAY['{x,z}', '{x,y,z,new}', '{}'])[id]::text[]")
  await b.sql("UPDATE t SET s = '{y,z}'")
  await inSync(a)
  expect((await agreed([a, b], 'SELECT s::text FROM t ORDER BY id')).join(' ')).toBe('{z} {y,z,new} {}')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('a decision replaces no write that came after it', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, v int) WITH (alopex.sync = on)')
  await a.sql('INSERT INTO t SELECT generate_series(1, 4), 1')
  await inSync(a)
  await a.sql('UPDATE t SET v = 2 WHERE id < 4; DELETE FROM t WHERE id = 4')
  await sleep(5)
  await b.sql('UPDATE t SET v = 3')
  await inSync(a)
  await a.sql("UPDATE alopex_conflicts SET decision = 'lost'")
  await a.sql('UPDATE t SET v = 77 WHERE id IN (1, 4); UPDATE t SET v = v WHERE id = 2')
  await inSync(a)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('1,77 2,2 3,2 4,77')
  expect((await agreed([a, b], 'SELECT lost, decision FROM alopex_conflicts ORDER BY key')).join(' ')).toBe('2, ,')
})

test('a conflict that a write has just ended can still be decided', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, v int) WITH (alopex.sync = on)')
  await a.sql('INSERT INTO t VALUES (1, 2)')
  await b.sql('INSERT INTO t VALUES (1, 3)')
  await inSync(a)
  const { id, lost } = (await ok(a.conflicts()))[0]!
  await a.sql('UPDATE t SET v = $1', [lost])
  await ok(a.decide(id, 'kept'))
  expect((await a.decide(id, 'kept')).error().code).toBe('not_found')
})

test.each(['together', 'one by one'])('a counter counts once where keys are swapped, and recorded %s', async (how) => {
  const [a, b] = await pair(
    'CREATE TABLE t (id int PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = n)',
  )
  await a.sql('INSERT INTO t VALUES (1, 10), (2, 200)')
  await inSync(a)
  const spy = vi.spyOn(Step.prototype, 'hopefully')
  onTestFinished(() => spy.mockRestore())
  if (how === 'one by one') spy.mockResolvedValue(false)
  for (const node of [a, b])
    await node.sql(`UPDATE t SET n = n + 1; UPDATE t SET id = 9 WHERE id = 1; UPDATE t SET id = 1 WHERE id = 2;
      UPDATE t SET id = 2 WHERE id = 9`)
  await inSync(a)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('1,202 2,12')
})

test('rows that take deferrable keys from each other bring what is their own', async () => {
  const table = (more: string) =>
    `CREATE TABLE t (id int PRIMARY KEY DEFERRABLE, n int${more}) WITH (alopex.sync = on, alopex.sync_counters = n)`
  const [a, b] = await pair(table(', w text'), table(''))
  await a.sql("INSERT INTO t VALUES (1, 10, 'one'), (2, 200, 'two'), (3, 3000, 'three')")
  await a.wait()
  for (const node of [a, b]) await node.sql('UPDATE t SET id = id + 1')
  await b.sql('ALTER TABLE t ADD w text')
  await inSync(b)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('2,10,one 3,200,two 4,3000,three')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test.each(['found', 'recorded'])('a counter that was %s and converted counts once under a new key', async (how) => {
  const [a, b] = await pair(`CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 10), (2, 10), (3, 10);
    ALTER TABLE t SET (alopex.sync = on, alopex.sync_counters = n)`)
  if (how === 'recorded') await inSync(a)
  for (const node of [a, b])
    await node.sql(`UPDATE t SET n = n + 1 WHERE id = 2; UPDATE t SET id = 4 WHERE id = 3;
      ALTER TABLE t ALTER n TYPE bigint USING n * 100; UPDATE t SET id = id + 10`)
  await inSync(a)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('11,1000 12,1200 14,1000')
})

test('a changed key erases no column that the peer lacks', async () => {
  const table = (more: string) => `CREATE TABLE t (id int PRIMARY KEY${more}) WITH (alopex.sync = on)`
  const [a, b] = await pair(table(', w text'), table(''))
  await a.sql("INSERT INTO t VALUES (1, 'one'), (2, 'two'), (3, 'three'), (4, 'four')")
  await a.wait()
  await b.sql('UPDATE t SET id = 10 WHERE id = 1; UPDATE t SET id = 1 WHERE id = 2; UPDATE t SET id = 2 WHERE id = 10')
  await b.sql('UPDATE t SET id = 30 WHERE id = 3')
  await b.wait()
  await b.sql('ALTER TABLE t ADD w text; UPDATE t SET id = 40 WHERE id = 4')
  await inSync(b)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('1,two 2,one 30,three 40,four')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('a counter counts once under a changed key', async () => {
  const [a, b] = await pair(`CREATE EXTENSION citext;
    CREATE TABLE t (id citext PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = 'n')`)
  await a.sql("INSERT INTO t VALUES ('bob', 10), ('Cy', 20), ('old', 30)")
  await inSync(a)
  await a.sql("UPDATE t SET id = 'Bob' WHERE id = 'bob'; UPDATE t SET id = 'cy' WHERE id = 'cy'")
  await sleep(5)
  await b.sql("UPDATE t SET n = n + 1 WHERE id <> 'old'")
  for (const node of [a, b]) await node.sql("UPDATE t SET id = 'new' WHERE id = 'old'")
  await inSync(a)
  for (const node of [a, b]) await node.sql('UPDATE t SET n = n + 100')
  await inSync(a)
  expect(await agreed([a, b], 'TABLE t ORDER BY id')).toEqual([
    ['Bob', 211],
    ['Cy', 221],
    ['new', 230],
  ])
  expect(await agreed([a, b], "SELECT FROM alopex_conflicts WHERE column_name = 'n'")).toEqual([])
})

test('what is counted around a change of key adds up', async () => {
  const [a, b] = await pair(
    "CREATE TABLE t (id text PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = 'n')",
  )
  await a.sql("INSERT INTO t VALUES ('old', 30)")
  await inSync(a)
  await a.sql(
    "UPDATE t SET id = 'new', n = n + 5; INSERT INTO t VALUES ('draft', 5); UPDATE t SET id = 'z' WHERE id = 'draft'",
  )
  await b.sql("UPDATE t SET id = 'new'; UPDATE t SET n = n + 7; INSERT INTO t VALUES ('z', 7)")
  await inSync(a)
  expect(await agreed([a, b], 'TABLE t ORDER BY id')).toEqual([
    ['new', 42],
    ['z', 12],
  ])
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('a column that does not sync brings no deleted row back', async () => {
  const [a, b] = await pair(`CREATE TABLE t (id int PRIMARY KEY, title text, seen bool DEFAULT false,
    is_new bool GENERATED ALWAYS AS (NOT seen) STORED) WITH (alopex.sync = on, alopex.sync_except = 'seen')`)
  await a.sql("INSERT INTO t VALUES (1, 'x'), (2, 'x')")
  await inSync(a)
  await a.sql('DELETE FROM t')
  await sleep(5)
  await b.sql("UPDATE t SET seen = true, title = CASE id WHEN 2 THEN 'y' ELSE title END")
  await inSync(a)
  expect(await agreed([a, b], 'SELECT id, title FROM t')).toEqual([[2, 'y']])
})

test('a write beside one that does not sync stays one when its column is renamed', async () => {
  const [a, b] = await pair(
    "CREATE TABLE t (id int PRIMARY KEY, title text, seen bool) WITH (alopex.sync = on, alopex.sync_except = 'seen')",
  )
  await a.sql("INSERT INTO t VALUES (1, 'x')")
  await inSync(a)
  await a.sql("UPDATE t SET title = 'later', seen = true")
  for (const node of [a, b]) await node.sql('ALTER TABLE t RENAME title TO name')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT name FROM t')).toEqual([['later']])
})

test('a set with bounds or dimensions keeps its elements when a peer adds one', async () => {
  const [a, b] = await pair(
    "CREATE TABLE t (id int PRIMARY KEY, tags text[]) WITH (alopex.sync = on, alopex.sync_sets = 'tags')",
  )
  await a.sql("INSERT INTO t VALUES (1, '{x,y}'), (2, '{}')")
  await inSync(a)
  await a.sql(`UPDATE t SET tags[0] = 'w' WHERE id = 1; UPDATE t SET tags = '{{"{p}"},{"q\\""}}' WHERE id = 2`)
  await b.sql("UPDATE t SET tags = tags || '{z}'")
  await inSync(a)
  expect(await agreed([a, b], 'SELECT tags FROM t ORDER BY id')).toEqual([[['w', 'x', 'y', 'z']], [['{p}', 'q"', 'z']]])
})

test('a tick stays out of a transaction that the program has left open', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const node = await startNode(
    'a',
    {},
    'CREATE TABLE t (id int PRIMARY KEY) WITH (alopex.sync = on); INSERT INTO t VALUES (1)',
  )
  await node.sql('BEGIN; INSERT INTO t VALUES (2)')
  await ok(node.tick())
  await node.sql('COMMIT')
  expect(await node.sql('TABLE t ORDER BY id')).toEqual([{ id: 1 }, { id: 2 }])
})

const PARTITIONED = `CREATE TABLE t (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
  CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10) WITH (alopex.sync = on, alopex.sync_counters = n);
  CREATE TABLE high PARTITION OF t FOR VALUES FROM (10) TO (20) WITH (alopex.sync = on, alopex.sync_counters = n);
  CREATE TABLE own PARTITION OF t DEFAULT`

test.each(['together', 'one by one'])('a counter counts once in another partition, recorded %s', async (how) => {
  const [a, b] = await pair(`${PARTITIONED}; CREATE TABLE log (id uuid PRIMARY KEY) WITH (alopex.sync = on);
    CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log SELECT gen_random_uuid(); RETURN NULL; END';
    CREATE TRIGGER log AFTER DELETE ON low FOR EACH ROW EXECUTE FUNCTION log()`)
  await a.sql('INSERT INTO t VALUES (1, 100), (2, 200), (3, 300), (14, 400)')
  await inSync(a)
  const spy = vi.spyOn(Step.prototype, 'hopefully')
  onTestFinished(() => spy.mockRestore())
  if (how === 'one by one') spy.mockResolvedValue(false)
  for (const node of [a, b])
    await node.sql(`UPDATE t SET n = n + 1 WHERE id = 1; INSERT INTO t VALUES (5, 7); UPDATE t SET id = (id + 10) % 20;
      WITH back AS (UPDATE t SET id = 2, n = n + 10 WHERE id = 12 RETURNING id) TABLE back; UPDATE t SET id = 16 WHERE id = 13`)
  await inSync(a)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('2,220 4,400 11,102 15,14 16,300')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test.each([
  'DELETE FROM t; INSERT INTO t VALUES (11, 5)',
  'WITH gone AS (DELETE FROM t RETURNING id) INSERT INTO t SELECT id + 10, 5 FROM gone',
  'UPDATE t SET id = 99; INSERT INTO t VALUES (11, 5); DELETE FROM own',
  'WITH left_it AS (UPDATE t SET id = 99 RETURNING id) INSERT INTO t SELECT 11, 5 FROM left_it; DELETE FROM own',
  'INSERT INTO own VALUES (98, 5); UPDATE t SET id = CASE id WHEN 1 THEN 99 ELSE 11 END; DELETE FROM own',
  `MERGE INTO t USING (VALUES (1), (11)) s (id) ON t.id = s.id WHEN MATCHED AND n = 0 THEN UPDATE SET n = 1
     WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.id, 5)`,
])('inserts that follow a delete in another partition still add up: %s', async (sql) => {
  const [a, b] = await pair(PARTITIONED)
  await a.sql('INSERT INTO t VALUES (1, 100)')
  await inSync(a)
  for (const node of [a, b]) await node.sql(sql)
  await inSync(a)
  expect(await agreed([a, b], 'TABLE t')).toEqual([[11, 10]])
})

test('a counter counts once where MERGE moves its row', async () => {
  const [a, b] = await pair(PARTITIONED)
  await a.sql('INSERT INTO t VALUES (1, 100)')
  await inSync(a)
  for (const node of [a, b])
    await node.sql(`MERGE INTO t USING (VALUES (1), (12)) s (id) ON t.id = s.id
      WHEN MATCHED THEN UPDATE SET id = 11 WHEN NOT MATCHED THEN INSERT VALUES (s.id, 5)`)
  await inSync(a)
  expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('11,100 12,10')
})

test('a column that stops being a counter is warned of', async () => {
  const node = await startNode(
    'a',
    {},
    "CREATE TABLE t (id int PRIMARY KEY, c int, d int) WITH (alopex.sync = on, alopex.sync_counters = 'c')",
  )
  const client = await node.database.pool.connect()
  const told: unknown[] = []
  client.on('notice', ({ message }) => told.push(message))
  for (const list of ['c, d', 'd']) await client.query(`ALTER TABLE t SET (alopex.sync_counters = '${list}')`)
  client.release()
  expect(told).toEqual(['changes of "c" in "t" no longer add up'])
})

test('what both peers do to a counter while it does not sync counts once', async () => {
  const [a, b] = await pair(
    "CREATE TABLE t (id int PRIMARY KEY, c int) WITH (alopex.sync = on, alopex.sync_counters = 'c')",
  )
  await a.sql('INSERT INTO t VALUES (1, 15)')
  await inSync(a)
  for (const node of [a, b])
    await node.database.execute(`ALTER TABLE t RESET (alopex.sync); UPDATE t SET c = c * 100;
      ALTER TABLE t SET (alopex.sync = on); ALTER TABLE t SET (alopex.sync_counters = 'c')`)
  await inSync(a)
  await a.sql('UPDATE t SET c = c + 1')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT c FROM t')).toEqual([[1501]])
})
