/** DDL on tables that sync: each peer runs it for itself, and it takes back nothing that anybody wrote. */

import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Step } from '../../server/sync/ledger.ts'
import { Client, ClientOptions } from '../../server/sync/sync.ts'
import { Line } from '../../server/sync/transport.ts'
import { PLAIN, syncTriggers } from '../../sql/catalog/descriptors/sync-schema.ts'
import { agreed, inSync, type Node, ok, pair, startNode, temporaryFolder } from './nodes.ts'

const rowsOf = async (nodes: readonly Node[], table = 't'): Promise<string> =>
  (await agreed(nodes, `SELECT r::text FROM ${table} r ORDER BY id`)).join(' ')

async function warningsOf(node: Node, text: string): Promise<unknown[]> {
  const session = await node.database.pool.connect()
  const warnings: unknown[] = []
  session.on('notice', ({ message }) => warnings.push(message))
  await session.query(text).finally(() => session.release())
  return warnings
}

test('a change of type is no write of the rows', async () => {
  const [a, b] = await pair(`CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE ROLE clerk;
    CREATE TABLE t (id int PRIMARY KEY, v int, m mood) WITH (alopex.sync = on); ALTER TABLE t OWNER TO clerk`)
  await a.sql(`INSERT INTO t SELECT i, i, 'sad' FROM generate_series(1, 5) i`)
  await inSync(a)
  await a.sql('DELETE FROM t WHERE id = 1; UPDATE t SET v = 9 WHERE id = 2')
  for (const node of [a, b])
    expect(await warningsOf(node, 'SET LOCAL ROLE clerk; ALTER TABLE t ALTER v TYPE numeric(8,2)')).toEqual([])
  await b.sql(`UPDATE t SET m = 'ok' WHERE id = 2`)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(2,9.00,ok) (3,3.00,sad) (4,4.00,sad) (5,5.00,sad)')
  expect(await agreed([a, b], 'SELECT kept, lost FROM alopex_conflicts')).toEqual([])

  await a.sql(`DELETE FROM t WHERE id = 3; UPDATE t SET m = 'ok' WHERE id = 4`)
  for (const node of [a, b]) await node.sql(`ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'`)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(2,9.00,ok) (4,4.00,ok) (5,5.00,blue)')
})

test.each([
  ['ALTER v TYPE numeric(4,1)', '.0'],
  ['RENAME v TO w', ''],
])('%s keeps the priority of keep_local, which still gives way to who has seen it', async (change, fraction) => {
  const schema = (policy: string) => `CREATE TABLE t (id int PRIMARY KEY, v int) WITH (alopex.sync = ${policy})`
  const [a, b] = await pair(schema('keep_local'), schema('on'))
  const away = await startNode('c', {}, schema('on'))
  await a.sql('INSERT INTO t SELECT i, 0 FROM generate_series(1, 4) i')
  await inSync(a)
  // Row 1 has reached one peer and not the other, row 2 neither; rows 3 and 4 only b changes.
  await a.sql('UPDATE t SET v = 1 WHERE id = 1')
  await inSync(a)
  await a.sql('UPDATE t SET v = 1 WHERE id = 2')
  await setTimeout(5)
  await away.sql('INSERT INTO t VALUES (1, 3)')
  await b.sql('UPDATE t SET v = 2 WHERE id > 1')
  for (const node of [a, b, away]) await node.sql(`ALTER TABLE t ${change}`)
  await ok(a.connect(away.peer))
  await inSync(a)
  const rows = [1, 1, 2, 2].map((value, i) => `(${i + 1},${value}${fraction})`)
  expect(await rowsOf([a, b, away])).toBe(rows.join(' '))
  expect(await agreed([a, b, away], 'SELECT lost FROM alopex_conflicts ORDER BY key')).toEqual([
    [`3${fraction}`],
    [`2${fraction}`],
  ])
})

test("a change of type runs no cast of the table's owner", async () => {
  const [a] =
    await pair(`CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE t (id int PRIMARY KEY, m text) WITH (alopex.sync = on);
    CREATE FUNCTION loud(mood) RETURNS text LANGUAGE plpgsql AS $$BEGIN RAISE WARNING 'cast'; RETURN ''; END$$;
    CREATE CAST (mood AS text) WITH FUNCTION loud`)
  await a.sql("INSERT INTO t VALUES (1, 'sad')")
  expect(await warningsOf(a, 'ALTER TABLE t ALTER m TYPE mood USING m::mood')).toEqual([])
})

test('a counter is converted once, with what each peer has counted before and after', async () => {
  const [a, b] = await pair(`CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (3, 7);
    ALTER TABLE t SET (alopex.sync = on, alopex.sync_counters = n)`)
  await a.sql('INSERT INTO t VALUES (1, 2), (2, 2)')
  await inSync(a)
  const convert = async (how: string): Promise<string> => {
    for (const node of [a, b]) {
      await node.sql('UPDATE t SET n = n + 1 WHERE id > 1')
      expect(await warningsOf(node, `ALTER TABLE t ALTER n TYPE ${how}`)).toEqual([expect.stringContaining('twice')])
      await node.sql('UPDATE t SET n = n + 3 WHERE id = 2')
    }
    await inSync(a)
    return await rowsOf([a, b])
  }
  expect(await convert('bigint USING n * 100')).toBe('(1,200) (2,406) (3,900)')
  expect(await convert('numeric(8,2) USING n / 100.0')).toBe('(1,2.00) (2,10.08) (3,9.02)')
  expect(await convert('numeric(8,2) USING n + 10')).toBe('(1,12.00) (2,28.08) (3,21.02)')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
  await b.sql('DELETE FROM t; INSERT INTO t VALUES (1, 5), (2, 5)')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,5.00) (2,5.00)')
})

test.each([
  ['whole USING n * 100', '(1,125) (2,200) (3,225)', '(1,127) (2,202) (3,227)'],
  ['int', '(1,1) (2,2) (3,2)', '(1,3) (2,4) (3,4)'],
  ['numeric(9,1)', '(1,1.3) (2,2.0) (3,2.3)', '(1,3.3) (2,4.0) (3,4.3)'],
  ['numeric(9,-1) USING n * 100', '(1,130) (2,200) (3,230)', '(1,130) (2,200) (3,230)'],
])('a counter with cents goes on as %s', async (how, converted, counted) => {
  const [a, b] = await pair(`CREATE DOMAIN whole AS bigint;
    CREATE TABLE t (id int PRIMARY KEY, n numeric(10,2)) WITH (alopex.sync = on, alopex.sync_counters = n)`)
  await a.sql('INSERT INTO t VALUES (1, 1.25), (2, 1.25), (3, 1)')
  await inSync(a)
  await a.sql('UPDATE t SET n = 2 WHERE id > 1')
  await b.sql('UPDATE t SET n = n + 0.25 WHERE id = 3')
  await onAll([a, b], `ALTER TABLE t ALTER n TYPE ${how}`)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe(converted)
  await onAll([a, b], 'UPDATE t SET n = n + 1')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe(counted)
})

test.each([
  ['numeric(5,1)[] USING s::numeric[]', '{2.0,3.0}'],
  ["text[] USING translate(s::text, '123', '231')::text[]", '{3,1}'],
])('an element that is removed stays so when its set becomes %s', async (how, left) => {
  const [a, b] = await pair(
    'CREATE TABLE t (id int PRIMARY KEY, s int[]) WITH (alopex.sync = on, alopex.sync_sets = s)',
  )
  await a.sql("INSERT INTO t VALUES (1, '{1,2,3}'), (2, '{1,2,3}')")
  await inSync(a)
  await b.sql('UPDATE t SET s = s[2:] WHERE id = 1')
  await onAll([a, b], `ALTER TABLE t ALTER s TYPE ${how}`)
  await b.sql('UPDATE t SET s = s[2:] WHERE id = 2')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT s::text FROM t')).toEqual([[left], [left]])
})

test('a counter is rounded once beside an earlier release, which notes no scale', async () => {
  const [a, b] = await pair(
    'CREATE TABLE t (id int PRIMARY KEY, n numeric(9,2)) WITH (alopex.sync = on, alopex.sync_counters = n)',
  )
  await a.sql('INSERT INTO t VALUES (1, 1.25)')
  await inSync(a)
  await onAll([a, b], 'ALTER TABLE t ALTER n TYPE numeric(9,1)')
  await b.sql("UPDATE alopex_sync.outbox SET columns = columns[:4] WHERE columns[1] = 'converted'")
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,1.3)')
})

test('to round a counter is no write against a peer that has replaced its row', async () => {
  const table = (policy: string) =>
    `CREATE TABLE t (id int PRIMARY KEY, n numeric(9,2)); INSERT INTO t VALUES (1, 1.25);
     ALTER TABLE t SET (alopex.sync = ${policy}, alopex.sync_counters = n)`
  const [a, b] = await pair(table('keep_local'), table('on'))
  await a.sql('UPDATE t SET n = n + 0.25')
  await inSync(a)
  await b.sql('DELETE FROM t; INSERT INTO t VALUES (1, 7)')
  await onAll([a, b], 'ALTER TABLE t ALTER n TYPE numeric(9,1)')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,7.0)')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('who converts a counter while its table does not sync is warned', async () => {
  const [a] = await filledPair()
  await a.sql('ALTER TABLE t RESET (alopex.sync)')
  expect(await warningsOf(a, 'ALTER TABLE t ALTER n TYPE bigint, ALTER v TYPE text USING upper(v)')).toEqual([])
  expect(await warningsOf(a, 'ALTER TABLE t ALTER n TYPE int USING n * 100')).toEqual([
    expect.stringContaining('each peer'),
  ])
})

test('a renamed column keeps what was written under its old name', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, x int, y int) WITH (alopex.sync = on)')
  await a.sql('INSERT INTO t SELECT i, i, -i FROM generate_series(1, 4) i')
  await inSync(a)
  await a.sql('UPDATE t SET x = 10 WHERE id = 1; DELETE FROM t WHERE id = 4')
  await b.sql('UPDATE t SET x = 20 WHERE id = 2')
  for (const node of [a, b]) await node.sql('ALTER TABLE t RENAME x TO z')
  await inSync(a)
  await b.sql('INSERT INTO t VALUES (4, 4, -4)')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,10,-1) (2,20,-2) (3,3,-3) (4,4,-4)')

  await a.sql('UPDATE t SET z = 30 WHERE id = 3')
  for (const node of [a, b])
    await node.sql('ALTER TABLE t RENAME z TO w; ALTER TABLE t RENAME y TO z; ALTER TABLE t RENAME w TO y')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,10,-1) (2,20,-2) (3,30,-3) (4,4,-4)')

  // One peer is ahead for a while.
  await a.sql(
    `UPDATE t SET y = 11 WHERE id = 1; ALTER TABLE t RENAME y TO v; ALTER TABLE t SET (alopex.sync_except = y)`,
  )
  await b.sql('UPDATE t SET y = 22 WHERE id = 2')
  expect((await a.wait()).error().code).toBe('unapplied')
  await b.sql('UPDATE t SET y = 33 WHERE id = 3; ALTER TABLE t RENAME y TO v')
  await inSync(b)
  expect(await rowsOf([a, b])).toBe('(1,11,-1) (2,22,-2) (3,33,-3) (4,4,-4)')
  expect(await ok(a.deadLetters())).toEqual([])
})

test('switching all triggers leaves sync on; its own warns, and catches up', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, v int) WITH (alopex.sync = on)')
  const after = async (text: string): Promise<string> => {
    expect(await warningsOf(a, text)).toEqual([])
    await inSync(a)
    return await rowsOf([a, b])
  }
  const without = (which: string, text: string) =>
    after(`ALTER TABLE t DISABLE TRIGGER ${which}; ${text}; ALTER TABLE t ENABLE TRIGGER ${which}`)
  expect(await without('ALL', 'INSERT INTO t VALUES (1, 1), (2, 2)')).toBe('(1,1) (2,2)')
  expect(await without('USER', 'DELETE FROM t WHERE id = 1; UPDATE t SET v = 9')).toBe('(2,9)')
  expect(await after('TRUNCATE t; ALTER TABLE t DISABLE TRIGGER ALL')).toBe('')
  expect(await after('ALTER TABLE t DISABLE TRIGGER ALL; INSERT INTO t VALUES (2, 2)')).toBe('(2,2)')
  expect(await after('SET LOCAL session_replication_role = replica; INSERT INTO t VALUES (3, 3)')).toBe('(2,2) (3,3)')
  expect(await warningsOf(a, 'ALTER TABLE t DISABLE TRIGGER alopex_sync')).toEqual([
    'changes of "t" do not sync until the trigger is enabled again',
  ])
  await a.sql('UPDATE t SET v = 0 WHERE id = 2; DELETE FROM t WHERE id = 3; INSERT INTO t VALUES (4, 4)')
  expect(await after('ALTER TABLE t ENABLE TRIGGER alopex_sync')).toBe('(2,0) (3,3) (4,4)')

  // As a restore of data alone finds it: histories of another store, and no rows yet.
  const restore = `BEGIN; DELETE FROM t; UPDATE alopex_sync.node SET home = 'elsewhere 1'; DELETE FROM alopex_sync.outbox;
    ALTER TABLE t DISABLE TRIGGER ALL; INSERT INTO t VALUES (2, 0), (3, 3), (4, 4); ALTER TABLE t ENABLE TRIGGER ALL; COMMIT`
  await b.sql('DELETE FROM t WHERE id = 2; UPDATE t SET v = 5 WHERE id = 4')
  await a.sql(restore)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(3,3) (4,5)')
})

test('identities, names of objects, JSON with a zero, and triggers that fire for peers keep no row out', async () => {
  const [a, b] =
    await pair(`CREATE TABLE t (id int PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY, r regclass, j json, v int)
      WITH (alopex.sync = on);
    CREATE TABLE log (id uuid PRIMARY KEY DEFAULT gen_random_uuid()) WITH (alopex.sync = on);
    CREATE FUNCTION logged() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log DEFAULT VALUES; RETURN NULL; END';
    CREATE TRIGGER logged AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION logged(); ALTER TABLE t ENABLE ALWAYS TRIGGER logged`)
  await a.sql(`INSERT INTO t (id, r, j) VALUES (1, 't', '"\\u0000"')`)
  await inSync(a)
  await a.sql('UPDATE t SET n = DEFAULT')
  await b.sql('UPDATE t SET v = 7')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT n, r::text, j::text, v FROM t')).toEqual([[2, 't', '"\\u0000"', 7]])
  expect(await agreed([a, b], 'TABLE log ORDER BY id')).toHaveLength(2)
  await expect(a.sql('UPDATE t SET n = 5')).rejects.toMatchObject({ code: '428C9' })
  await b.sql('DELETE FROM t')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('')
})

test("a client brings the triggers' function of an earlier release up to date", async () => {
  const folder = temporaryFolder()
  const source = `SELECT prosrc FROM pg_proc WHERE oid = 'alopex_sync.note()'::regprocedure`
  const client = new Client(ClientOptions.persistent('a', folder))
  await ok(client.open())
  const current = await client.database.query(source)
  await client.database.execute(
    `CREATE OR REPLACE FUNCTION alopex_sync.note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'`,
  )
  await ok(client.close())
  const again = new Client(ClientOptions.persistent('a', folder))
  await ok(again.open())
  expect(await again.database.query(source)).toEqual(current)
  await ok(again.close())
})

test.each(['ALTER TABLE t ALTER v TYPE bigint', 'ALTER TABLE t RENAME v TO x'])(
  'a step that is overtaken by %s loses no change',
  async (change) => {
    const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, v int, w int) WITH (alopex.sync = on)')
    await a.sql('INSERT INTO t VALUES (1, 1, -1), (2, 2, -2)')
    await inSync(a)
    await b.sql(`UPDATE t SET v = 0 WHERE id = 2; ${change}`)
    await setTimeout(5)
    await a.sql('DELETE FROM t WHERE id = 1; UPDATE t SET v = 20; INSERT INTO t VALUES (1, 10, -1), (3, 30, -3)')
    // The second step of a tick reads the rows: it has its snapshot when it asks for the tables.
    const { tables } = Step.prototype
    const spy = vi.spyOn(Step.prototype, 'tables').mockImplementationOnce(tables)
    onTestFinished(() => spy.mockRestore())
    spy.mockImplementationOnce(async function (this: Step) {
      await a.sql(change)
      return await tables.call(this)
    })
    await ok(a.tick())
    await expect.poll(() => a.sql('SELECT FROM alopex_sync.peers WHERE sent > acknowledged')).toEqual([])
    expect(await b.sql('SELECT FROM t WHERE id = 1')).toHaveLength(1)
    await inSync(a)
    expect(await rowsOf([a, b])).toBe('(1,10,-1) (2,20,-2) (3,30,-3)')
    expect(await agreed([a, b], 'SELECT kept, lost FROM alopex_conflicts')).toEqual([['20', '0']])
  },
)

async function onAll(nodes: readonly Node[], text: string): Promise<void> {
  for (const node of nodes) await node.sql(text)
}

const ENUM = `CREATE TYPE e AS ENUM ('open', 'done', 'late')`
const RENAME = `ALTER TYPE e RENAME VALUE 'open' TO 'to do'`

test.each([
  [RENAME, ENUM, 'e', 'open', 'done'],
  [RENAME, `${ENUM}; CREATE DOMAIN d AS e; CREATE TYPE c AS (l d[])`, 'c', '({open})', '({done})'],
  ['ALTER TYPE c ADD ATTRIBUTE q int', 'CREATE TYPE c AS (p int)', 'c', '(1)', '(2)'],
  ['ALTER TABLE c DROP p, ADD r int', 'CREATE TABLE c (p int, q int)', 'c', '(1,1)', '(2,2)'],
  ['DROP TYPE e CASCADE', `${ENUM}; CREATE TYPE c AS (p e, q int)`, 'c', '(open,1)', '(open,2)'],
])('%s is no write, after %s', async (change, types, type, first, second) => {
  const [a, b] =
    await pair(`${types}; CREATE TABLE known AS SELECT '${first}'::${type} AS one, '${second}'::${type} AS two;
    CREATE TABLE t (id int PRIMARY KEY, v ${type}, s ${type}[], x int) WITH (alopex.sync = on, alopex.sync_sets = s)`)
  await a.sql('INSERT INTO t SELECT i, one, ARRAY[one], 0 FROM known, generate_series(1, 4) i')
  await inSync(a)
  const write = async (id: number): Promise<void> => {
    await a.sql(`UPDATE t SET v = two, s = '{}' FROM known WHERE id = ${id}`)
    await b.sql(`UPDATE t SET x = 1, s = two || s FROM known WHERE id = ${id}`)
  }
  await write(1)
  await a.sql('DELETE FROM t WHERE id = 4')
  for (const node of [a, b]) expect(await warningsOf(node, change)).toContainEqual(expect.stringContaining('"t" syncs'))
  await write(2)
  await inSync(a)
  await write(3)
  await inSync(a)
  const rows = await agreed([a, b], 'SELECT id, v = two AS v, s = ARRAY[two] AS s, x FROM t, known ORDER BY id')
  expect(rows).toEqual([1, 2, 3].map((id) => [id, true, true, 1]))
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test.each(['late', 'by an earlier release', 'during a step'])('a label is renamed %s', async (how) => {
  const [a, b] = await pair(`${ENUM};
    CREATE TABLE t (id int PRIMARY KEY, v e, s e[], x int) WITH (alopex.sync = on, alopex.sync_sets = s)`)
  await a.sql(`INSERT INTO t SELECT i, 'open', '{open,late}', 0 FROM generate_series(1, 3) i`)
  await inSync(a)
  await a.sql(
    `${RENAME}; UPDATE t SET v = 'done', s = '{late}' WHERE id = 1; UPDATE t SET id = 4, s = NULL WHERE id = 3`,
  )
  if (how === 'late') expect((await a.wait()).error().code).toBe('unapplied')
  if (how === 'by an earlier release') {
    await b.sql(`${RENAME}; DELETE FROM alopex_sync.outbox WHERE operation = 'check';
      UPDATE alopex_sync.tables SET shape = replace(shape, ',"v","s"]', ']')`)
    await ok(b.tick())
  }
  await b.sql('UPDATE t SET x = 1 WHERE id < 3')
  if (how === 'late') await b.sql(RENAME)
  if (how === 'during a step') {
    const { tables } = Step.prototype
    const spy = vi.spyOn(Step.prototype, 'tables').mockImplementationOnce(tables)
    onTestFinished(() => spy.mockRestore())
    spy.mockImplementationOnce(async function (this: Step) {
      await b.sql(RENAME)
      return await tables.call(this)
    })
    await ok(b.tick())
  }
  await inSync(b)
  expect(await rowsOf([a, b])).toBe('(1,done,{late},1) (2,"to do","{""to do"",late}",1) (4,"to do",,0)')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('a label in a key keeps its name', async () => {
  const [a, b] = await pair(`${ENUM}; CREATE TABLE t (id e PRIMARY KEY) WITH (alopex.sync = on)`)
  await a.sql(`INSERT INTO t VALUES ('open')`)
  await inSync(a)
  for (const text of ['SELECT', `UPDATE t SET id = 'done'`]) {
    await a.sql(text)
    await expect(a.sql(RENAME)).rejects.toMatchObject({ code: '0A000' })
    await inSync(a)
  }
  await onAll([a, b], RENAME)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(done)')
})

const DROP = 'ALTER TABLE t DROP v, DROP n, DROP s'
const ADD = 'ALTER TABLE t ADD v text, ADD n int DEFAULT 5, ADD s int[]'

async function filledPair(): Promise<[Node, Node]> {
  const [a, b] = await pair(`CREATE TABLE t (id int PRIMARY KEY, v text, n int, s int[])
    WITH (alopex.sync = on, alopex.sync_counters = n, alopex.sync_sets = s)`)
  await a.sql(`INSERT INTO t SELECT i, 'old', 10, '{1}' FROM generate_series(1, 2) i`)
  await inSync(a)
  return [a, b]
}

test.each([[[]], [[2]], [[1, 2, 3]]])(
  'a dropped column does not come back, with syncs at %j',
  async (syncs: number[]) => {
    const [a, b] = await filledPair()
    const steps = [
      [b, `UPDATE t SET v = 'older', n = n + 1`],
      [a, DROP],
      [b, DROP],
      [a, `${ADD}; UPDATE t SET v = 'new', n = n + 1 WHERE id = 1`],
      [b, `${ADD}; UPDATE t SET s = '{2}' WHERE id = 1`],
    ] as const
    for (const [i, [node, text]] of steps.entries()) {
      await node.sql(text)
      if (syncs.includes(i)) await node.wait()
    }
    await inSync(a)
    expect(await rowsOf([a, b])).toBe('(1,new,6,{2}) (2,,5,)')
    expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
  },
)

test('nor in a column that is renamed to its name', async () => {
  const [a, b] = await filledPair()
  await onAll([a, b], `${DROP}, ADD w text`)
  await a.sql(`UPDATE t SET w = 'new' WHERE id = 1`)
  await a.wait()
  await onAll([a, b], `ALTER TABLE t RENAME w TO v; ALTER TABLE t ADD n int, ADD s int[]`)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,new,,) (2,,,)')
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('who syncs between dropping and adding gets what a peer has; either way it is told', async () => {
  const [a, b] = await filledPair()
  const again = async (): Promise<string> => {
    await b.sql(DROP)
    await b.wait()
    expect(await warningsOf(b, ADD)).toContainEqual(expect.stringContaining('"v" gets the values'))
    await inSync(b)
    return await rowsOf([a, b])
  }
  expect(await again()).toBe('(1,old,10,{1}) (2,old,10,{1})')
  expect(await warningsOf(a, `${DROP}; ${ADD}`)).toContainEqual(expect.stringContaining('"v" held is discarded'))
  await a.sql(`UPDATE t SET v = 'new' WHERE id = 1`)
  await inSync(a)
  expect(await again()).toBe('(1,new,5,) (2,,5,)')
})

test('a key is not read in another order', async () => {
  const schema = (key: string) => `CREATE TABLE t (id int, k int, PRIMARY KEY (${key})) WITH (alopex.sync = on)`
  const rekey = (key: string) => `ALTER TABLE t RESET (alopex.sync);
    ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (${key}); ALTER TABLE t SET (alopex.sync = on)`
  const [a, b] = await pair(schema('id, k'), schema('k, id'))
  await a.sql('INSERT INTO t VALUES (1, 2), (3, 4)')
  await a.wait()
  await ok(b.retryFailed())
  expect(await ok(b.deadLetters())).toMatchObject([{ code: '42P10' }, { code: '42P10' }])
  expect(await rowsOf([b])).toBe('')
  expect(await warningsOf(b, rekey('id, k'))).toEqual([])
  await inSync(b)
  for (const node of [a, b])
    expect(await warningsOf(node, rekey('k, id'))).toEqual([expect.stringContaining('other keys')])
  expect((await a.wait()).error().code).toBe('unapplied')
  expect(await rowsOf([a, b])).toBe('(1,2) (3,4)')
})

test('a label is renamed in a key that no tick has seen', async () => {
  const [a, b] = await pair(
    `CREATE TYPE e AS ENUM ('a'); CREATE TABLE t (id e PRIMARY KEY, v e) WITH (alopex.sync = on)`,
  )
  await inSync(a)
  await a.sql(`INSERT INTO t VALUES ('a', 'a')`)
  await onAll([a, b], `ALTER TYPE e RENAME VALUE 'a' TO 'z'`)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(z,z)')
})

test("a key's column may take the name of another", async () => {
  const [a, b] = await pair('CREATE TABLE t (id int, sub int, v int, PRIMARY KEY (id, sub)) WITH (alopex.sync = on)')
  await a.sql('INSERT INTO t VALUES (1, 2, 0)')
  await inSync(a)
  const changes = ['RESET (alopex.sync)', 'RENAME id TO parent', 'RENAME sub TO id', 'SET (alopex.sync = on)']
  await onAll([a, b], changes.map((change) => `ALTER TABLE t ${change}`).join(';'))
  await a.sql('UPDATE t SET v = 3')
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,2,3)')
})

test('a column that stays here takes nothing from peers', async () => {
  const [a, b] = await filledPair()
  await b.sql(
    `ALTER TABLE t DROP v; ALTER TABLE t SET (alopex.sync_except = v); ALTER TABLE t ADD v text DEFAULT 'own'`,
  )
  await inSync(b)
  expect(await rowsOf([a])).toBe('(1,old,10,{1}) (2,old,10,{1})')
})

test('a peer of an earlier release is taken to have a dropped column still', async () => {
  const { send } = Line.prototype
  const spy = vi.spyOn(Line.prototype, 'send').mockImplementation(function (this: Line, message) {
    return send.call(this, message.type === 'hello' ? { ...message, heedsDrops: false } : message)
  })
  onTestFinished(() => spy.mockRestore())
  const [a, b] = await filledPair()
  await onAll([a, b], DROP)
  await a.wait()
  await onAll([a, b], ADD)
  await inSync(a)
  expect(await rowsOf([a, b])).toBe('(1,old,10,{1}) (2,old,10,{1})')
})

test.each([
  ['RESET (alopex.sync)', 'SET (alopex.sync = on)'],
  ['SET (alopex.sync_except = v)', 'RESET (alopex.sync_except)'],
])('what a new column got after %s is a conflict where it loses', async (pause, resume) => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY) WITH (alopex.sync = on)')
  await a.sql('INSERT INTO t SELECT generate_series(1, 4)')
  await inSync(a)
  await a.database.execute(`ALTER TABLE t ${pause}; ALTER TABLE t ADD v text; UPDATE t SET v = 'a'`)
  await b.database.execute(`ALTER TABLE t ADD v text; UPDATE t SET v = (ARRAY['a', 'early'])[id] WHERE id < 3`)
  await a.wait()
  await b.sql(`UPDATE t SET v = 'late' WHERE id = 3`)
  await a.sql(`ALTER TABLE t ${resume}`)
  await inSync(a)
  const [values, listed] = ['SELECT v FROM t ORDER BY id', 'SELECT kept, lost FROM alopex_conflicts ORDER BY key']
  expect((await agreed([a, b], values)).join(' ')).toBe('a early late a')
  expect((await agreed([a, b], listed)).join(' ')).toBe('early,a late,a')
  await b.database.execute(`UPDATE alopex_conflicts SET decision = 'lost'; UPDATE t SET v = 'b' WHERE id IN (1, 4)`)
  await inSync(a)
  expect((await agreed([a, b], values)).join(' ')).toBe('b a a b')
  expect(await agreed([a, b], listed)).toEqual([])
})

test('a default that loses is no conflict because a counter was declared beside it', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY) WITH (alopex.sync = on)')
  await a.sql('INSERT INTO t VALUES (1)')
  await inSync(a)
  for (const { database } of [a, b])
    await database.execute(
      `ALTER TABLE t ADD v text DEFAULT 'new', ADD n int DEFAULT 0; ALTER TABLE t SET (alopex.sync_counters = n)`,
    )
  await b.sql(`UPDATE t SET v = 'done'`)
  await inSync(a)
  expect((await agreed([a, b], 'SELECT v FROM t')).join()).toBe('done')
  expect(await agreed([a, b], 'SELECT kept, lost FROM alopex_conflicts')).toEqual([])
})

test.each(['DELETE FROM t', "UPDATE t SET note = 'changed'"])(
  'rows that share the key by which an earlier release left their table syncing survive %s',
  async (statement) => {
    const columns = 'id int, tenant int, note text'
    // As the dump of such a table has it.
    const [a, b] = await pair(
      `CREATE TABLE t (${columns}, PRIMARY KEY (id)) WITH (alopex.sync = on)`,
      `CREATE TABLE other (id int PRIMARY KEY) WITH (alopex.sync = on); CREATE TABLE t (${columns}, PRIMARY KEY (id, tenant));
      ${syncTriggers('t', `'t', '${JSON.stringify(PLAIN)}', 'id'`)}`,
    )
    await b.sql("INSERT INTO t VALUES (1, 1, 'first'), (1, 2, 'second')")
    await inSync(b)
    await a.sql(statement)
    expect((await a.wait()).error().code).toBe('unapplied')
    expect(await ok(b.deadLetters())).toMatchObject([{ table: 't', code: '21000' }])
    expect(await b.sql('SELECT note FROM t ORDER BY tenant')).toEqual([{ note: 'first' }, { note: 'second' }])
  },
)
