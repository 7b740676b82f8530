/** Tables that sync between real databases: how they merge, and what becomes of changes that cannot be applied. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { circlesOf } from '../../server/sync/chains.ts'
import { random } from '../oracle/differential-queries.ts'
import { isLong } from '../support/rounds.ts'
import { agreed, failure, inSync, type Node, ok, pair, startNode } from './nodes.ts'

const NOTES = `CREATE TABLE notes (id int PRIMARY KEY, title text, body text, likes int DEFAULT 0, tags text[] DEFAULT '{}');
  ALTER TABLE notes SET (alopex.sync = on, alopex.sync_counters = 'likes', alopex.sync_sets = 'tags')`
const synced = (...tables: string[]): string =>
  tables.map((table) => `CREATE TABLE ${table} WITH (alopex.sync = on)`).join(';')
const letters = async (node: Node): Promise<string[]> =>
  (await ok(node.deadLetters())).map(({ table, key, code }) => `${table} ${key} ${code}`)
const unapplied = async (node: Node): Promise<void> => expect((await node.wait()).error().code).toBe('unapplied')
/** So that the next write has a later time. */
const later = () => sleep(10)

test('columns merge as last writer, counter and set; what lost is listed and can be chosen', async () => {
  const [a, b] = await pair(NOTES)
  await a.sql(`INSERT INTO notes VALUES (1, 'first', 'text', 10, '{x,"y z"}')`)
  await inSync(a)
  await a.sql(`UPDATE notes SET title = 'of a', likes = likes + 2, tags = array_remove(tags, 'x') || '{"a,\\""}'`)
  await later()
  await b.sql(`UPDATE notes SET title = 'of b', likes = likes - 5, tags = tags || '{b}'`)
  await later()
  await a.sql(`UPDATE notes SET body = 'more'`)
  await inSync(a)
  expect(await agreed([a, b], 'TABLE notes')).toEqual([[1, 'of b', 'more', 7, ['y z', 'a,"', 'b']]])
  const listed = 'SELECT table_name, key, column_name, kept, kept_by, lost, lost_by FROM alopex_conflicts'
  expect(await agreed([a, b], listed)).toEqual([['notes', '["1"]', 'title', 'of b', 'b', 'of a', 'a']])

  await b.sql(`UPDATE notes SET title = 'again'`)
  await inSync(b)
  expect(await agreed([a, b], 'SELECT kept, lost FROM alopex_conflicts')).toEqual([['again', 'of a']])
  await b.sql(`UPDATE alopex_conflicts SET decision = 'lost'`)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT title FROM notes')).toEqual([['of a']])
  expect(await agreed([a, b], listed)).toEqual([])
})

test('a delete that meets an update is a conflict, whichever wins', async () => {
  const [a, b] = await pair(NOTES)
  await a.sql(`INSERT INTO notes (id, title) VALUES (1, 'one'), (2, 'two')`)
  await inSync(a)
  await a.sql(`UPDATE notes SET body = 'early' WHERE id = 1`)
  await later()
  await b.sql('DELETE FROM notes')
  await later()
  await a.sql(`UPDATE notes SET body = 'late' WHERE id = 2`)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT title, body FROM notes')).toEqual([['two', 'late']])
  const [first, second] = await ok(b.conflicts())
  expect(first).toMatchObject({ table: 'notes', key: ['1'], column: null, kept: null, keptBy: 'b' })
  expect(JSON.parse(first!.lost!)).toEqual({ title: 'one', body: 'early', likes: '0', tags: '{}' })
  expect(second).toMatchObject({ key: ['2'], lost: null, lostBy: 'b' })
  await ok(a.decide(first!.id, 'lost'))
  await ok(a.decide(second!.id, 'kept'))
  expect(await failure(a.decide(second!.id, 'kept'))).toBe('not_found: conflict not found')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT body FROM notes ORDER BY id')).toEqual([['early'], ['late']])
  expect(await ok(b.conflicts())).toEqual([])
})

test.each([
  ['keep_local', 'on', 'a'],
  ['on', 'keep_remote', 'a'],
  ['keep_local', 'keep_local', 'b'],
])('with %s against %s the value of %s stays', async (first, second, winner) => {
  const schema = (policy: string) => `CREATE TABLE t (id int PRIMARY KEY, v text) WITH (alopex.sync = ${policy})`
  const [a, b] = await pair(schema(first), schema(second))
  await a.sql(`INSERT INTO t VALUES (1, 'a')`)
  await later()
  await b.sql(`INSERT INTO t VALUES (1, 'b')`)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT v FROM t')).toEqual([[winner]])
})

test('copies of a table that begin to sync do not add up their counters', async () => {
  const [a, b] =
    await pair(`CREATE TABLE stock (item text PRIMARY KEY, n numeric(8,2)); INSERT INTO stock VALUES ('tea', 100);
    ALTER TABLE stock SET (alopex.sync = on, alopex.sync_counters = n); UPDATE stock SET n = n - 0.25`)
  await a.sql('ALTER TABLE stock SET (alopex.sync = on, alopex.sync_counters = n)')
  expect((await ok(a.syncState())).outboxSize).toBe(2)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT n, (SELECT count(*) FROM alopex_conflicts) FROM stock')).toEqual([['99.50', '0']])
})

test('values and keys arrive exactly, whatever the sessions prefer and whatever the names', async () => {
  const table = `"odd ""name""; --"`
  const [a, b] = await pair(`CREATE TYPE mood AS ENUM ('ok'); CREATE TYPE two AS (x int, y text);
    ${synced(`${table} (at timestamptz, "k'2" bytea, n int GENERATED ALWAYS AS IDENTITY, f float8, j jsonb, k jsonb, i interval, m mood,
      c two, v vector(2), g int[], ch char(3), "__proto__" text, b bool, twice float8 GENERATED ALWAYS AS (f * 2) STORED, PRIMARY KEY (at, "k'2", n))`)}`)
  await a.sql(`BEGIN; SET LOCAL TimeZone = 'Asia/Tokyo'; SET LOCAL DateStyle = 'SQL, DMY'; SET LOCAL extra_float_digits = -5;
    SET LOCAL bytea_output = escape; INSERT INTO ${table} VALUES ('2020-01-02 03:04:05.678901', '\\x00ff', DEFAULT, 0.1::float8 + 0.2, 'null', NULL,
    '-1 day 2 hours', 'ok', (1, 'a"b'), '[0.1,2]', '[0:1]={1,NULL}', 'x', E'''); DROP TABLE x; \\\\ 🦊', true); COMMIT`)
  await inSync(a)
  expect(await agreed([a, b], `SELECT t::text FROM ${table} t`)).toHaveLength(1)
  await b.sql(`UPDATE ${table} SET j = NULL, k = 'null', v = '[3,4]'`)
  await inSync(a)
  expect(await agreed([a, b], `SELECT j IS NULL AS j, k IS NULL AS k, v FROM ${table}`)).toEqual([
    [true, false, [3, 4]],
  ])
})

test('however a table is written; triggers run once, where the write was made', async () => {
  const [a, b] = await pair(`${synced(
    'parents (id int PRIMARY KEY, name text UNIQUE, children int DEFAULT 0)',
    'children (id int PRIMARY KEY, parent int REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE)',
  )}; ALTER TABLE parents SET (alopex.sync_counters = children);
    CREATE FUNCTION counted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE parents SET children = children + 1 WHERE id = NEW.parent; RETURN NULL; END';
    CREATE TRIGGER a_count AFTER INSERT ON children FOR EACH ROW EXECUTE FUNCTION counted()`)
  const after = async (text: string) => {
    await a.sql(text)
    await inSync(a)
    return (
      await agreed([a, b], 'SELECT p::text FROM parents p UNION ALL SELECT c::text FROM children c ORDER BY 1')
    ).join(' ')
  }
  const family = `INSERT INTO parents VALUES (1, 'x'), (2, 'y'); INSERT INTO children VALUES (10, 1), (20, 2)`
  expect(await after(family)).toBe('(1,x,1) (10,1) (2,y,1) (20,2)')
  expect(await after('BEGIN; DELETE FROM parents; ROLLBACK')).toBe('(1,x,1) (10,1) (2,y,1) (20,2)')
  expect(await after('UPDATE parents SET id = 3 WHERE id = 1')).toBe('(10,3) (2,y,1) (20,2) (3,x,1)')
  expect(await after('DELETE FROM parents WHERE id = 2')).toBe('(10,3) (3,x,1)')
  const merge = `MERGE INTO parents USING (VALUES (3), (4)) v (n) ON id = n
    WHEN MATCHED THEN UPDATE SET name = 'm' WHEN NOT MATCHED THEN INSERT VALUES (n)`
  expect(await after(merge)).toBe('(10,3) (3,m,1) (4,,0)')
  expect(await after('TRUNCATE parents CASCADE')).toBe('')
  await a.sql(`CREATE ROLE clerk; GRANT INSERT ON parents TO clerk`)
  const asClerk = `BEGIN; SET LOCAL ROLE clerk; SET LOCAL alopex_sync.applying = '+parents["5"]'; INSERT INTO parents VALUES (5); COMMIT`
  expect(await after(asClerk)).toBe('(5,,0)')
})

test('many rows go together; one that fails, or changes another, costs the others nothing', async () => {
  const table = 'CREATE TABLE t (id int PRIMARY KEY, n int, seen int) WITH (alopex.sync = on)'
  const picky = `${table}; ALTER TABLE t ADD CHECK (n <> 100);
    CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE t SET seen = 1 WHERE id = 201; RETURN NULL; END';
    CREATE TRIGGER mark AFTER UPDATE ON t FOR EACH ROW WHEN (new.id = 200) EXECUTE FUNCTION mark();
    ALTER TABLE t ENABLE ALWAYS TRIGGER mark`
  const [a, b] = await pair(table, picky)
  await a.sql('INSERT INTO t SELECT i, i FROM generate_series(1, 220) i')
  expect(await failure(a.wait({ timeoutMs: 100_000 }))).toMatch(/^unapplied: .*1 on b$/)
  expect(await b.sql('SELECT count(*)::int FROM t')).toEqual([{ count: 219 }])
  await a.sql('UPDATE t SET n = -id WHERE id BETWEEN 100 AND 210')
  await inSync(a)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT count(*)::int, count(*) FILTER (WHERE n < 0)::int AS changed FROM t')).toEqual([
    [220, 111],
  ])
  expect(await agreed([a, b], 'SELECT id, n FROM t WHERE seen = 1')).toEqual([[201, -201]])
})

test('rows that keep each other out are applied together', async () => {
  const [a, b] =
    await pair(`${synced('teams (id int PRIMARY KEY, head int)', 'people (id int PRIMARY KEY, team int REFERENCES teams, desk int UNIQUE)')};
    ALTER TABLE teams ADD FOREIGN KEY (head) REFERENCES people`)
  await a.sql('INSERT INTO teams VALUES (1); INSERT INTO people VALUES (1, 1, 1), (2, 1, 2); UPDATE teams SET head = 1')
  await inSync(a)
  await a.sql('UPDATE people SET desk = -desk; UPDATE people SET desk = 3 + desk')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT desk, head FROM people p JOIN teams t ON t.id = team ORDER BY p.id')).toEqual([
    [2, 1],
    [1, 1],
  ])
  await a.sql('UPDATE teams SET head = NULL; DELETE FROM people; DELETE FROM teams')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT id FROM teams UNION SELECT id FROM people')).toEqual([])
})

test('a unique value that two peers took is a dead letter on both, until one gives way', async () => {
  const schema = synced('users (id int PRIMARY KEY, mail text UNIQUE)')
  const [a, b] = await pair(schema, schema, { retryIntervalMs: 0, maxRetries: 2 })
  await a.sql(`INSERT INTO users VALUES (1, 'same'), (3, 'other')`)
  await b.sql(`INSERT INTO users VALUES (2, 'same')`)
  await unapplied(a)
  expect([await letters(a), await letters(b)]).toEqual([['users 2 23505'], ['users 1 23505']])
  expect(await b.sql('SELECT id FROM users ORDER BY id')).toEqual([{ id: 2 }, { id: 3 }])
  for (let i = 0; i < 3; i++) await ok(b.tick())
  expect(await ok(b.deadLetters())).toMatchObject([{ attempts: 2, hasFailed: true, values: { mail: 'same' } }])
  expect(await ok(b.syncState())).toMatchObject({ failedCount: 1, totalRetries: 2 })
  await b.sql(`UPDATE users SET mail = 'new' WHERE id = 2`)
  await inSync(b)
  expect(await agreed([a, b], 'SELECT mail FROM users ORDER BY id')).toEqual([['same'], ['new'], ['other']])
  expect((await ok(b.syncState())).failedCount).toBe(0)
})

test.each(['CASCADE', 'SET NULL', 'NO ACTION'])("a peer's delete takes no unseen child with it: %s", async (action) => {
  const [a, b] = await pair(
    synced('p (id int PRIMARY KEY)', `c (id int PRIMARY KEY, p int REFERENCES p ON DELETE ${action})`),
  )
  await a.sql('INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1)')
  await inSync(a)
  await a.sql('DELETE FROM c; DELETE FROM p')
  await b.sql('INSERT INTO c VALUES (2, 1)')
  await unapplied(a)
  expect([await letters(a), await letters(b)]).toEqual([['c 2 23503'], ['p 1 23503']])
  await later()
  await b.sql('UPDATE p SET id = id')
  await inSync(b)
  expect(await agreed([a, b], 'TABLE c')).toEqual([[2, 1]])
})

const KEPT = `CREATE TABLE p (id int PRIMARY KEY, name text UNIQUE, own text) WITH (alopex.sync = on, alopex.sync_except = own)`
const printed = async (node: Node, table: string): Promise<string> =>
  (await node.sql(`SELECT t::text AS text FROM ${table} t ORDER BY t`)).map(({ text }) => text).join(' ')

test.each([1, 100])('a changed key keeps what does not sync, over two hops in batches of %i', async (batchSize) => {
  const schema = `${KEPT}; CREATE TABLE local (p int REFERENCES p ON UPDATE CASCADE ON DELETE CASCADE);
    ${synced('c (id int PRIMARY KEY, p int REFERENCES p ON UPDATE CASCADE)')}`
  const [a, b] = await pair(schema, schema, { batchSize })
  const c = await startNode('c', { batchSize }, schema)
  await ok(b.connect(c.peer))
  await a.sql(`INSERT INTO p VALUES (1, 'x'), (2, 'y'), (3, 'z'), (4, 'w'); INSERT INTO c VALUES (1, 1)`)
  await inSync(b)
  for (const node of [b, c]) await node.sql('UPDATE p SET own = id; INSERT INTO local SELECT id FROM p')
  await inSync(b)
  await a.sql('UPDATE p SET id = id + 10')
  await a.sql(
    `UPDATE p SET id = 22, name = 'new' WHERE id = 12; UPDATE p SET id = 3 WHERE id = 13; DELETE FROM p WHERE id = 14`,
  )
  await inSync(b)
  for (const node of [b, c]) {
    expect(await printed(node, 'p')).toBe('(3,z,3) (11,x,1) (22,new,2)')
    expect(await printed(node, 'local')).toBe('(3) (11) (22)')
  }
  expect(await agreed([a, b, c], 'TABLE c')).toEqual([[1, 11]])
  expect(await agreed([a, b, c], 'TABLE alopex_conflicts')).toEqual([])
})

test("keys that hold their parent's follow it with what does not sync", async () => {
  const [a, b] =
    await pair(`${KEPT}; CREATE TABLE c (p int REFERENCES p ON UPDATE CASCADE, n int, own text, PRIMARY KEY (p, n))
    WITH (alopex.sync = on, alopex.sync_except = own);
    CREATE TABLE local (p int, n int, FOREIGN KEY (p, n) REFERENCES c ON UPDATE CASCADE ON DELETE CASCADE)`)
  await b.sql(`INSERT INTO p VALUES (1, NULL, 'x'), (2, 'unique', 'y'); INSERT INTO c VALUES (1, 1, 'v'), (2, 1, 'w');
    INSERT INTO local SELECT p, n FROM c`)
  await inSync(a)
  await a.sql('UPDATE p SET id = id + 10')
  await inSync(a)
  expect([await printed(b, 'p'), await printed(b, 'c')]).toEqual(['(11,,x) (12,unique,y)', '(11,1,v) (12,1,w)'])
  expect(await printed(b, 'local')).toBe('(11,1) (12,1)')
})

test('unsynced rows follow a key without a cascade, and a row keeps its old key while the new one is refused', async () => {
  const [a, b] = await pair(
    KEPT,
    `${KEPT}; CREATE TABLE local (p int REFERENCES p ON DELETE CASCADE); ALTER TABLE p ADD CONSTRAINT picky CHECK (id <> 12)`,
  )
  await b.sql(`INSERT INTO p VALUES (1, 'n', 'x'), (2, NULL, 'y'); INSERT INTO local VALUES (1)`)
  await inSync(a)
  await a.sql('UPDATE p SET id = id + 10')
  await unapplied(a)
  expect((await letters(b)).sort()).toEqual(['p 12 23514', 'p 2 23503'])
  await b.sql('ALTER TABLE p DROP CONSTRAINT picky')
  await ok(b.retryFailed())
  await inSync(a)
  expect([await printed(b, 'p'), await printed(b, 'local')]).toEqual(['(11,n,x) (12,,y)', '(11)'])
})

test('schemas that differ: what fits is applied, the rest when the schema has caught up', async () => {
  const [a, b] = await pair(
    `${synced('t (id int PRIMARY KEY, price numeric, extra text, n int)', 'more (id int PRIMARY KEY)')}; ALTER TABLE t SET (alopex.sync_counters = n)`,
    `${synced('t (id int PRIMARY KEY, price numeric(4,1), n int)')}; CREATE TABLE private (id int PRIMARY KEY)`,
  )
  await a.sql(`INSERT INTO t VALUES (1, 1.5, 'x'), (2, 1.25, NULL), (3, 2.5, NULL); INSERT INTO t VALUES (4, 1.5, NULL, 7);
    INSERT INTO more VALUES (1); ${synced('private (id int PRIMARY KEY)')}; INSERT INTO private VALUES (1)`)
  await unapplied(a)
  expect(await letters(b)).toEqual(['more 1 42P01', 'private 1 42P01', 't 1 42703', 't 2 22000', 't 4 42804'])
  expect(await b.sql('SELECT id FROM t UNION ALL TABLE private ORDER BY 1')).toEqual([{ id: 1 }, { id: 3 }])
  await b.sql(`UPDATE t SET price = 9.5 WHERE id = 1;
    ALTER TABLE t ALTER price TYPE numeric, ADD extra text, ADD own int DEFAULT 3, SET (alopex.sync_counters = n, alopex.sync_except = own);
    ${synced('more (id int PRIMARY KEY)')}; ALTER TABLE private SET (alopex.sync = on)`)
  await inSync(b)
  expect((await agreed([a, b], 'SELECT price, extra, n FROM t ORDER BY id')).join(' ')).toBe(
    '9.5,x, 1.25,, 2.5,, 1.5,,7',
  )
  expect(await agreed([a, b], 'TABLE more UNION ALL TABLE private')).toEqual([[1], [1]])

  for (const node of [a, b]) await node.sql('ALTER TABLE more ADD luck float8 DEFAULT random()')
  await inSync(a)
  expect(await agreed([a, b], 'TABLE more')).toHaveLength(1)
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('a table that is dropped and made again fills up, and empties no other', async () => {
  const [a, b] = await pair(NOTES)
  await a.sql(`INSERT INTO notes VALUES (1, 'one', NULL, 5)`)
  await inSync(a)
  await a.sql(`DROP TABLE notes; ${NOTES}; ALTER TABLE notes RENAME TO renamed; CREATE VIEW notes AS TABLE renamed`)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT title, likes FROM notes')).toEqual([['one', 5]])
})

test('an open transaction of the program holds up its own rows only, and loses nothing', async () => {
  const [a, b] = await pair(NOTES)
  await a.sql('INSERT INTO notes (id) VALUES (1), (2)')
  await inSync(a)
  await a.sql('UPDATE notes SET likes = likes + 1')
  await b.database.transaction(async (tx) => {
    await tx.execute('UPDATE notes SET likes = likes + 10 WHERE id = 1')
    await ok(a.tick())
    await expect.poll(() => letters(b)).toEqual(['notes 1 55P03'])
    expect(await b.sql('SELECT likes FROM notes ORDER BY id')).toEqual([{ likes: 0 }, { likes: 1 }])
  })
  await inSync(a)
  expect(await agreed([a, b], 'SELECT likes FROM notes ORDER BY id')).toEqual([[11], [1]])
})

test('three nodes in a chain that tick by themselves while their programs write', async () => {
  const nodes: Node[] = []
  for (const id of ['a', 'b', 'c']) nodes.push(await startNode(id, { syncIntervalMs: 50, batchSize: 3 }, NOTES))
  for (const end of [nodes[0]!, nodes[2]!]) await ok(end.connect(nodes[1]!.peer))
  const add = `INSERT INTO notes AS n VALUES ($1, $2, NULL, 1, ARRAY[$2])
    ON CONFLICT (id) DO UPDATE SET title = $2, likes = n.likes + 1, tags = n.tags || excluded.tags`
  await Promise.all(
    nodes.map(async (node, i) => {
      const next = random(i)
      for (let n = 0; n < 20; n++) {
        await node.sql(add, [Math.floor(next() * 5), `${i}-${n}`])
        await sleep(next() * 20)
      }
    }),
  )
  await inSync(nodes[1]!)
  await agreed(nodes, 'SELECT * FROM notes ORDER BY id')
  await agreed(nodes, 'SELECT * FROM alopex_conflicts ORDER BY id')
  expect(await agreed(nodes, 'SELECT sum(likes) AS likes, sum(cardinality(tags)) FROM notes')).toEqual([['60', '60']])
})

test('the options refuse what cannot work, and a database without them has nothing of sync', async () => {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  await db.execute(`CREATE TABLE t (id int PRIMARY KEY, v text, n int); CREATE TABLE bare (id int); CREATE VIEW v AS SELECT 1;
    CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY HASH (id); CREATE TABLE j (id jsonb PRIMARY KEY); CREATE ROLE clerk;
    CREATE TABLE own (id int PRIMARY KEY); ALTER TABLE own OWNER TO clerk`)
  const refused = async (cases: Record<string, string>) => {
    for (const [text, code] of Object.entries(cases))
      await expect(db.execute(text), text).rejects.toMatchObject({ code })
  }
  await refused({
    'ALTER TABLE bare SET (alopex.sync = on)': '55000',
    'ALTER VIEW v SET (alopex.sync = on)': '42809',
    'ALTER TABLE parts SET (alopex.sync = on)': '0A000',
    'ALTER TABLE j SET (alopex.sync = on)': '0A000',
    'CREATE TEMP TABLE x (id int PRIMARY KEY) WITH (alopex.sync = on)': '0A000',
    'ALTER TABLE t SET (alopex.sync = maybe)': '22023',
    'ALTER TABLE t SET (alopex.synch = on)': '22023',
    'ALTER TABLE t SET (alopex.sync_counters = n)': '22023',
    "ALTER TABLE t SET (alopex.sync, alopex.sync_counters = 'n v')": '22023',
    'ALTER TABLE t SET (alopex.sync, alopex.sync_counters = id)': '22023',
    'ALTER TABLE t SET (alopex.sync, alopex.sync_counters = v)': '42804',
    'ALTER TABLE t SET (alopex.sync, alopex.sync_sets = v)': '42804',
    'ALTER TABLE t SET (alopex.sync, alopex.sync_sets = nowhere)': '42703',
    'SET LOCAL ROLE clerk; ALTER TABLE own SET (alopex.sync = on)': '42501',
  })
  await db.execute('ALTER TABLE t RESET (alopex.sync); BEGIN; ALTER TABLE t SET (alopex.sync = on); ROLLBACK')
  const traces = `SELECT nspname FROM pg_namespace WHERE nspname LIKE 'alopex%' UNION ALL SELECT tgname FROM pg_trigger WHERE tgname LIKE 'alopex%'`
  expect(await db.query(traces)).toEqual([])

  await db.execute(
    'ALTER TABLE t SET (alopex.sync = on, fillfactor = 70, alopex.sync_counters = n); ALTER TABLE t ALTER id TYPE bigint',
  )
  expect(await db.query(`SELECT reloptions FROM pg_class WHERE relname = 't'`)).toEqual([
    { reloptions: ['fillfactor=70'] },
  ])
  await refused({
    'ALTER TABLE t DROP CONSTRAINT t_pkey': '0A000',
    'ALTER TABLE t DROP id': '0A000',
    'ALTER TABLE t RENAME id TO k': '0A000',
    'ALTER TABLE t RENAME n TO k': '0A000',
    'ALTER TABLE t ALTER id TYPE text': '0A000',
    'INSERT INTO t VALUES (1); ALTER TABLE t ALTER id TYPE int USING id + 1': '0A000',
    'ALTER TABLE alopex_sync.store RESET (alopex.sync)': '42501',
    'ALTER TABLE t RENAME TO u; CREATE TABLE t (id int PRIMARY KEY) WITH (alopex.sync = on)': '42710',
  })
  await db.execute('BEGIN; INSERT INTO t VALUES (1); ALTER TABLE t ALTER id TYPE int USING abs(id); ROLLBACK')
  await db.execute('INSERT INTO t VALUES (1); ALTER TABLE t RESET (alopex.sync); INSERT INTO t VALUES (2)')
  expect(await db.query('SELECT outbox FROM alopex_sync.status')).toEqual([{ outbox: '1' }])

  const session = await db.pool.connect()
  const warnings: unknown[] = []
  session.on('notice', ({ message }) => warnings.push(message))
  await session.query(synced('s (id serial PRIMARY KEY)', 'i (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY)'))
  session.release()
  expect(warnings).toEqual(['s', 'i'].map((name) => `peers will give the same "id" to different rows of "${name}"`))
})

test("sync calls nothing that it finds on the search path; the program's defaults and checks do", async () => {
  const trap = (signature: string, gives: string): string =>
    `CREATE FUNCTION public.${signature} RETURNS ${gives} LANGUAGE plpgsql AS 'BEGIN RAISE division_by_zero; END';`
  const [a, b] = await pair(`CREATE EXTENSION citext;
    CREATE FUNCTION least_size() RETURNS int LANGUAGE sql AS 'SELECT 1';
    CREATE FUNCTION fits(size int) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN size >= least_size(); END';
    ${synced('shoes (name varchar, maker citext, size int CHECK (fits(size)), PRIMARY KEY (name, maker))')};
    ${trap('format(text, name, name)', 'text')} ${trap('to_jsonb(varchar)', 'jsonb')} ${trap('same(varchar, varchar)', 'boolean')}
    CREATE OPERATOR public.= (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = same)`)
  for (const change of [`INSERT INTO shoes VALUES ('red', 'Ann', 1)`, 'UPDATE shoes SET size = 2']) {
    await a.sql(change)
    await inSync(a)
  }
  expect(await agreed([a, b], 'TABLE shoes')).toEqual([['red', 'Ann', 2]])
})

const withChildren = (table: string, type: string): string => `
  CREATE TABLE ${table} (k ${type} PRIMARY KEY, title text, likes int, tags text[]);
  ALTER TABLE ${table} SET (alopex.sync = on, alopex.sync_counters = likes, alopex.sync_sets = tags);
  ${synced(`${table}_child (id int PRIMARY KEY, k ${type} REFERENCES ${table} ON DELETE CASCADE)`)};`

test('equal keys are one row, however they are spelt', async () => {
  const keys = [
    ['numeric', '1.0', '1.00'],
    ['citext', 'ann', 'Ann'],
    ['text COLLATE any_case', 'ann', 'ANN'],
    ['interval', '1 day', '24 hours'],
    ['float8', '0', '-0'],
    ['timestamptz', '2026-01-01 12:00+00', '2026-01-01 14:00+02'],
  ].map(([type, first, second], i) => ({ table: `t${i}`, type: type!, first, second }))
  const ofEach = (text: (key: (typeof keys)[number]) => string, between = ';'): string => keys.map(text).join(between)
  const [a, b] = await pair(`CREATE EXTENSION citext;
    CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    ${ofEach(({ table, type }) => withChildren(table, type))}`)
  await a.sql(ofEach(({ table, first }) => `INSERT INTO ${table} VALUES ('${first}', 'of a', 1, '{a}')`))
  await a.sql(ofEach(({ table }) => `INSERT INTO ${table}_child SELECT 1, k FROM ${table}`))
  await later()
  await b.sql(`SET LOCAL TimeZone = 'Asia/Tokyo'; SET LOCAL DateStyle = German; SET LOCAL IntervalStyle = iso_8601;
    ${ofEach(({ table, second }) => `INSERT INTO ${table} VALUES ('${second}', 'of b', 10, '{b}')`)};
    ${ofEach(({ table }) => `INSERT INTO ${table}_child SELECT 2, k FROM ${table}`)}`)
  await inSync(a)
  const merged = ofEach(
    ({ table }) =>
      `SELECT to_jsonb(k)::text AS k, title, likes, tags, (SELECT count(*)::int FROM ${table}_child) FROM ${table}`,
    ' UNION ALL ',
  )
  expect(await agreed([a, b], merged)).toEqual(keys.map(() => [expect.anything(), 'of b', 11, ['a', 'b'], 2]))
  const lost = 'SELECT table_name, kept, kept_by, lost, lost_by FROM alopex_conflicts ORDER BY 1'
  expect(await agreed([a, b], lost)).toEqual(keys.map(({ table }) => [table, 'of b', 'b', 'of a', 'a']))
  await b.sql(ofEach(({ table, second }) => `DELETE FROM ${table} WHERE k = '${second}'`))
  await inSync(b)
  expect(await agreed([a, b], merged)).toEqual([])
})

test('spellings that meet in any order count once, with what was changed meanwhile', async () => {
  const nodes: Node[] = []
  for (const id of ['a', 'b', 'c', 'd']) nodes.push(await startNode(id, {}, withChildren('t', 'numeric')))
  const [a, b, c, d] = nodes as [Node, Node, Node, Node]
  const meet = async (one: Node, other: Node): Promise<void> => {
    await ok(one.connect(other.peer))
    await inSync(one)
    await ok(one.forget(other.peer.id))
    await ok(other.forget(one.peer.id))
  }
  await a.sql(`INSERT INTO t VALUES (1, 'same', 1)`)
  await b.sql(`INSERT INTO t VALUES (1.0, 'same', 10)`)
  await c.sql(`INSERT INTO t VALUES (1.00, 'same', 100); INSERT INTO t_child VALUES (1, 1)`)
  await meet(c, d)
  await meet(b, c)
  await d.sql('UPDATE t SET likes = likes + 1000')
  await meet(a, d)
  for (const other of [b, c, d, b]) await meet(a, other)
  expect(await agreed(nodes, 'SELECT k::text, title, likes FROM t JOIN t_child USING (k)')).toEqual([
    ['1', 'same', 1111],
  ])
  expect(await agreed(nodes, 'TABLE alopex_conflicts')).toEqual([])

  await a.sql('UPDATE t SET k = 1.00')
  await meet(a, b)
  expect(await agreed([a, b], 'SELECT t.k::text, likes FROM t JOIN t_child USING (k)')).toEqual([['1.00', 1111]])
})

test.each(['CASCADE', 'SET NULL'])("what ON UPDATE %s does for a peer's change is no later write", async (action) => {
  const [a, b] = await pair(
    synced(
      'parents (id int PRIMARY KEY, code text UNIQUE)',
      `children (id int PRIMARY KEY, code text REFERENCES parents (code) ON UPDATE ${action})`,
    ),
  )
  await a.sql(`INSERT INTO parents VALUES (1, 'x'), (2, 'z'); INSERT INTO children VALUES (1, 'x'), (2, 'x'), (3, 'x')`)
  await inSync(a)
  await b.sql(`INSERT INTO children VALUES (4, 'x')`)
  await a.sql(`UPDATE parents SET code = 'y' WHERE id = 1;
    DELETE FROM children WHERE id = 1; UPDATE children SET code = 'z' WHERE id = 2`)
  await inSync(a)
  await inSync(a)
  const followed = action === 'CASCADE' ? 'y' : null
  expect(await agreed([a, b], 'TABLE children ORDER BY id')).toEqual([
    [2, 'z'],
    [3, followed],
    [4, followed],
  ])
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test('a chain of rows in no order takes a few attempts for each', { timeout: 120_000 }, async () => {
  const [a, b] = await pair(synced('messages (id text PRIMARY KEY, follows text REFERENCES messages)'))
  await b.sql(`CREATE SEQUENCE attempts;
    CREATE FUNCTION attempt() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('public.attempts'); RETURN coalesce(NEW, OLD); END$$;
    CREATE TRIGGER attempt BEFORE INSERT OR DELETE ON messages FOR EACH ROW EXECUTE FUNCTION attempt();
    ALTER TABLE messages ENABLE ALWAYS TRIGGER attempt`)
  await a.sql(
    'INSERT INTO messages SELECT md5(i::text), md5(nullif(i - 1, 0)::text) FROM generate_series(1, 60) i ORDER BY 1',
  )
  await inSync(a)
  expect(await agreed([a, b], 'SELECT count(*)::int FROM messages')).toEqual([[60]])
  await a.sql('DELETE FROM messages')
  await inSync(a)
  expect(await agreed([a, b], 'TABLE messages')).toEqual([])
  expect(await agreed([b], 'SELECT last_value < 2 * 60 * 2.5 FROM attempts')).toEqual([[true]])
})

test('a chain that is longer than a step is applied in its order', { tags: 'slow', timeout: 120_000 }, async () => {
  const schema = synced('messages (id text PRIMARY KEY, follows text REFERENCES messages)')
  const [a, b] = await pair(schema, schema, { batchSize: 1024, retryIntervalMs: 3_600_000, ackTimeoutMs: 3_600_000 })
  await b.sql(`CREATE SEQUENCE attempts;
    CREATE FUNCTION attempt() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('public.attempts'); RETURN NEW; END$$;
    CREATE TRIGGER attempt BEFORE INSERT ON messages FOR EACH ROW EXECUTE FUNCTION attempt();
    ALTER TABLE messages ENABLE ALWAYS TRIGGER attempt`)
  await a.sql(
    'INSERT INTO messages SELECT md5(i::text), md5(nullif(i - 1, 0)::text) FROM generate_series(1, 1200) i ORDER BY 1',
  )
  await inSync(a)
  expect(await agreed([a, b], 'SELECT count(*)::int FROM messages')).toEqual([[1200]])
  expect(await agreed([b], 'SELECT last_value < 1200 * 12 FROM attempts')).toEqual([[true]])
})

test('circles are found beside chains, with the rows that wait behind them', () => {
  const waiters = new Map(Object.entries({ a: ['b'], b: ['c'], x: ['y'], y: ['x', 'z'], c: ['p'], p: ['q'], q: ['p'] }))
  expect(circlesOf(waiters).map((circle) => circle.sort().join(''))).toEqual(['xyz', 'pq'])
})

test.runIf(isLong)('a circle that is longer than a step is applied as one', { timeout: 300_000 }, async () => {
  const schema = synced('items (id int PRIMARY KEY, place int UNIQUE DEFERRABLE)')
  const [a, b] = await pair(schema, schema, { batchSize: 1024, retryIntervalMs: 3_600_000, ackTimeoutMs: 3_600_000 })
  await a.sql('INSERT INTO items SELECT i, i FROM generate_series(1, 1100) i')
  await inSync(a)
  await a.sql('UPDATE items SET place = place % 1100 + 1')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT count(*)::int FROM items WHERE place = id % 1100 + 1')).toEqual([[1100]])
})

test.each([
  ['free', 0],
  ['taken', 17],
])('rows that hand on a unique value take a few attempts for each: the last value is %s', async (_, place) => {
  const schema = synced('items (id text PRIMARY KEY, list int DEFAULT 1, place int, UNIQUE (list, place) DEFERRABLE)')
  const [a, b] = await pair(schema, schema, { retryIntervalMs: 3_600_000, ackTimeoutMs: 3_600_000 })
  await a.sql('INSERT INTO items SELECT md5(i::text), 1, i FROM generate_series(1, 16) i ORDER BY 1')
  await inSync(a)
  await b.sql(`INSERT INTO items VALUES ('own', 1, ${place})`)
  await inSync(a)
  await b.sql(`CREATE SEQUENCE attempts;
    CREATE FUNCTION attempt() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM nextval('public.attempts'); RETURN NEW; END$$;
    CREATE TRIGGER attempt BEFORE INSERT OR UPDATE ON items FOR EACH ROW EXECUTE FUNCTION attempt();
    ALTER TABLE items ENABLE ALWAYS TRIGGER attempt`)
  await a.sql(
    "ALTER TABLE items DROP CONSTRAINT items_list_place_key; UPDATE items SET place = place + 1 WHERE id <> 'own'",
  )
  await (place === 0 ? inSync(a) : expect(inSync(a)).rejects.toMatchObject({ code: 'unapplied' }))
  const [attempts] = await b.sql('SELECT last_value::int AS count FROM attempts')
  expect(attempts!.count).toBeLessThan(16 * 3.5)
  await b.sql("DELETE FROM items WHERE id = 'own'")
  await inSync(a)
  expect(await agreed([a, b], 'SELECT min(place), max(place) FROM items')).toEqual([[2, 17]])
})

test('a row that came after the snapshot of a TRUNCATE comes back', async () => {
  const [a, b] = await pair(synced('t (id int PRIMARY KEY)'))
  await a.sql('INSERT INTO t VALUES (1)')
  await a.database.transaction(
    async (sql) => {
      await sql.query('TABLE t')
      await b.sql('INSERT INTO t VALUES (2)')
      await inSync(a)
      await sql.execute('TRUNCATE t')
    },
    { isolation: 'repeatable read' },
  )
  await inSync(a)
  expect(await agreed([a, b], 'TABLE t')).toEqual([[2]])
})

test("a dead letter is tried after a change that only its node's own rows follow", async () => {
  const schema = synced('t (id int PRIMARY KEY, u int UNIQUE)')
  const [a, b] = [await startNode('a', { batchSize: 1 }, schema), await startNode('b', { maxRetries: 0 }, schema)]
  await ok(a.connect(b.peer))
  await a.sql('INSERT INTO t VALUES (1, 1)')
  await inSync(a)
  await a.sql('UPDATE t SET u = 2')
  await a.sql('INSERT INTO t VALUES (2, 1)')
  await ok(a.forget('b'))
  await ok(a.tick())
  // So the row that makes way comes second.
  await a.sql('UPDATE t SET u = 3 WHERE id = 1')
  await ok(a.tick())
  await ok(a.connect(b.peer))
  await b.sql('INSERT INTO t SELECT generate_series(10, 19)')
  await ok(b.tick())
  await expect.poll(() => a.sql('TABLE t'), { timeout: 30_000 }).toHaveLength(12)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT u FROM t WHERE id < 10 ORDER BY id')).toEqual([[3], [1]])
})
