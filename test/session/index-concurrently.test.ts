/**
 * CREATE INDEX CONCURRENTLY while others write: it waits for transactions that may not know of the index, not for others;
 * afterwards the index has every row once; what could not be unique leaves an index that is not valid. And sessions that are
 * told to end: at once when they are idle, when their statement ends else.
 */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let db: Embedded
const turn = (ms = 0) => new Promise((resolve) => setTimeout(resolve, ms))
beforeEach(async () => {
  db = await openEmbedded()
  await db.ask('create table t (id int primary key, v int, w text)')
})
afterEach(() => db.close())

const WAITING = 'select from pg_stat_activity where cardinality(pg_blocking_pids(pid)) > 0'
const untilWaiting = (sessions: number) =>
  expect.poll(() => db.ask(WAITING, 'observer'), { timeout: 60_000 }).toContain(`SELECT ${sessions}`)

const VALID = `select indexrelid::regclass, indisvalid from pg_index where indrelid = 't'::regclass order by 1`

test('writers go on and the index has what the table has', async () => {
  await db.ask('insert into t select i, i % 50, i::text from generate_series(1, 9000) i')
  let going = true
  let meanwhile = 0
  let seed = 1
  const random = (below: number) => {
    seed = (seed * 1103515245 + 12345) % 2147483648
    return seed % below
  }
  const writer = async (name: string, base: number) => {
    for (let i = 0; going; i++, meanwhile++) {
      const id = 1 + random(9000)
      const sql = [
        `update t set v = ${random(50)} where id = ${id}`,
        `insert into t values (${base + i}, ${random(50)}, 'new')`,
        `delete from t where id = ${id}`,
        `begin; update t set v = v + 1 where id = ${id}; ${i % 2 === 0 ? 'commit' : 'rollback'}`,
        `update t set id = ${base + 50000 + i} where id = ${id}`,
      ][random(5)]!
      await db.ask(sql, name)
      await turn()
    }
  }
  const writers = [writer('w1', 100_000), writer('w2', 200_000)]
  await turn(20)
  const before = meanwhile
  expect(await db.ask('create index concurrently t_v on t (v)')).toBe('CREATE INDEX')
  expect(await db.ask('create index concurrently t_w on t ((v + 1)) where v > 10')).toBe('CREATE INDEX')
  expect(meanwhile - before).toBeGreaterThan(5)
  const oids = await db.ask(`select oid, relname from pg_class where relname in ('t_v', 't_w') order by 1`)
  const storages = `select relfilenode from pg_class where relname in ('t_v', 't_w') order by 1`
  const old = await db.ask(storages)
  const then = meanwhile
  expect(await db.ask('reindex index concurrently t_v')).toBe('REINDEX')
  expect(await db.ask('reindex table concurrently t')).toBe('REINDEX')
  expect(meanwhile - then).toBeGreaterThan(5)
  expect(await db.ask(`select oid, relname from pg_class where relname in ('t_v', 't_w') order by 1`)).toBe(oids)
  expect(await db.ask(storages)).not.toBe(old)
  expect(await db.ask(VALID)).toBe('t_pkey|t\nt_v|t\nt_w|t\nSELECT 3')
  going = false
  await Promise.all(writers)
  for (const way of ['seqscan', 'hashjoin', 'mergejoin']) await db.ask(`set enable_${way} = off`)
  const byIndex = `select count(*), sum(s.id) from generate_series(0, 60) g, lateral (select id from t where v = g offset 0) s`
  expect(await db.ask(`explain (costs off) ${byIndex}`)).toContain('t_v')
  expect(await db.ask(byIndex)).toBe(await db.ask('select count(*), sum(id) from t where v + 0 >= 0'))
  for (const v of [12, 30, 50]) {
    const byOther = `select count(*), sum(id) from t where v + 1 = ${v} and v > 10`
    expect(await db.ask(`explain (costs off) ${byOther}`)).toContain('t_w')
    expect(await db.ask(byOther)).toBe(await db.ask(`select count(*), sum(id) from t where v + 0 = ${v - 1}`))
  }
})

test('it waits for who may write without knowing of the index, and for older snapshots', async () => {
  await db.ask(`insert into t values (1, 1, 'a')`)
  await db.ask('begin', 'writer')
  await db.ask(`insert into t values (2, 2, 'b')`, 'writer')
  await db.ask('begin isolation level repeatable read', 'reader')
  await db.ask('select * from t', 'reader')
  let done = false
  const building = db.ask('create index concurrently t_w on t (w)').then((answer) => {
    done = true
    return answer
  })
  await turn(60)
  expect(done).toBe(false)
  // Later statements know the index; new writers are not kept out.
  expect(await db.ask(`update t set w = 'bb' where id = 2`, 'writer')).toBe('UPDATE 1')
  expect(await db.ask(`insert into t values (3, 3, 'c')`, 'other')).toBe('INSERT 0 1')
  await db.ask('commit', 'writer')
  await turn(60)
  expect(done).toBe(false)
  await db.ask('commit', 'reader')
  expect(await building).toBe('CREATE INDEX')
  await db.ask('set enable_seqscan = off')
  expect(await db.ask(`explain (costs off) select id from t where w = 'bb'`)).toContain('t_w')
  for (const [w, id] of [
    ['a', '1'],
    ['b', undefined],
    ['bb', '2'],
    ['c', '3'],
  ])
    expect((await db.ask(`select id from t where w = '${w}'`)).includes(`${id}`)).toBe(id !== undefined)
})

test('a failure leaves an index that is maintained but not used', async () => {
  await db.ask(`insert into t values (1, 1, 'a'), (2, 1, 'b')`)
  expect(await db.ask('create unique index concurrently t_v on t (v)')).toContain('could not create unique index "t_v"')
  const states = await db.ask(VALID)
  expect(states).toMatch(/t_v\W+f/)
  expect(states).toMatch(/t_pkey\W+t/)
  expect(await db.ask('explain (costs off) select * from t where v = 1')).not.toContain('t_v')
  expect(await db.ask('insert into t values (3, 1, null) on conflict (v) do nothing')).toContain('no unique')
  expect(await db.ask('delete from t where id = 2')).toBe('DELETE 1')
  expect(await db.ask('reindex index t_v')).toBe('REINDEX')
  expect(await db.ask(VALID)).not.toMatch(/t_v\W+f/)
  expect(await db.ask('begin; create index concurrently on t (w)')).toContain('cannot run inside a transaction block')
})

test('REINDEX CONCURRENTLY: a unique index stays one, what fails leaves an index beside it', async () => {
  await db.ask(`insert into t values (1, 1, 'a'), (2, 2, 'b')`)
  await db.ask('alter table t add constraint t_v unique (v)')
  expect(await db.ask('reindex (concurrently) index t_v')).toBe('REINDEX')
  expect(await db.ask(`insert into t values (3, 2, 'c')`)).toContain('23505')
  expect(await db.ask(`insert into t values (3, 2, 'c') on conflict on constraint t_v do nothing`)).toBe('INSERT 0 0')
  expect(await db.ask(`select conname from pg_constraint where conrelid = 't'::regclass order by 1`)).toContain('t_v')
  await db.ask('begin; update t set v = 5 where id = 1', 'writer')
  const session = await db.session()
  const reindexed = db.ask('reindex index concurrently t_v')
  const isWaiting = `select 1 from pg_stat_activity where cardinality(pg_blocking_pids(pid)) > 0`
  while (!(await db.ask(isWaiting, 'observer')).startsWith('1')) await new Promise(setImmediate)
  session.cancel()
  expect(await reindexed).toContain('57014')
  expect(await db.ask(VALID)).toBe('t_pkey|t\nt_v|t\nt_v_ccnew|f\nSELECT 3')
  expect(await db.ask('commit', 'writer')).toBe('COMMIT')
  expect(await db.ask('drop index t_v_ccnew; reindex index concurrently t_v')).toContain('REINDEX')
  expect(await db.ask('select id from t where v = 5')).toBe('1\nSELECT 1')
  expect(await db.ask('begin; reindex index concurrently t_v')).toContain('cannot run inside a transaction block')
})

test('a session whose statement ends is ended when it was told to meanwhile', async () => {
  const pid = /\d+/.exec(await db.ask('select pg_backend_pid()', 'victim'))![0]
  const slow = db.ask('select count(*) from generate_series(1, 300000)', 'victim')
  await db.ask(`select pg_terminate_backend(${pid})`)
  const said = `${await slow}\n${await db.ask('select 1', 'victim')}`
  expect(said).toContain('terminating connection due to administrator command')
})

test('indexes of one table that are made and rebuilt at once are all there', async () => {
  await db.ask('insert into t select i, i % 50, i::text from generate_series(1, 3000) i')
  const asked = [
    'create index on t (v)',
    'create index concurrently on t (w)',
    'reindex table t',
    'create index on t (w)',
    'create index concurrently on t (v)',
    'reindex index t_pkey',
    'analyze t',
    `comment on table t is 'x'`,
    'create index on t ((v + 1))',
  ]
  const answers = await Promise.all(asked.map((sql, i) => db.ask(sql, `s${i}`)))
  expect(asked.map((sql, i) => `${sql}: ${answers[i]}`).filter((answer) => answer.includes('ERROR'))).toEqual([])
  expect(
    await db.ask(`${VALID.replace('indexrelid::regclass', 'count(*)').replace(/ order by 1/, ' group by 2')}`),
  ).toBe('6|t\nSELECT 1')
})

test('whoever waits for the table that an index is made of concurrently, and must end first, is a deadlock', async () => {
  await db.ask('insert into t select i, i % 50, i::text from generate_series(1, 300) i')
  await db.ask('begin', 'w')
  await db.ask('update t set v = 0 where id = 1', 'w')
  const making = db.ask('create index concurrently on t (v)')
  await turn(30)
  const altering = db.ask('alter table t add c int', 'w')
  expect(await making).toContain('ERROR 40P01: deadlock detected')
  expect(await altering).toBe('ALTER TABLE')
  expect(await db.ask('commit', 'w')).toBe('COMMIT')
})

test('a statement from before the index leaves no entry behind that a later one has written', async () => {
  await db.ask('insert into t values (1, 1)')
  await db.ask('begin; select from t for update', 'aware')
  const unaware = db.ask('update t set v = v + 10', 'unaware')
  await untilWaiting(1)
  const building = db.ask('create unique index concurrently t_v on t (v)')
  await untilWaiting(2)
  await db.ask('update t set v = 5; commit', 'aware')
  expect(await Promise.all([unaware, building])).toEqual(['UPDATE 1', 'CREATE INDEX'])
  expect(await db.ask('insert into t values (2, 5)')).toBe('INSERT 0 1')
  expect(await db.ask('insert into t values (3, 15)')).toContain('23505')
})

test('it waits for a prepared transaction that has written to the table', async () => {
  await db.close()
  db = await openEmbedded(new Map([['max_prepared_transactions', '1']]))
  await db.ask('create table t (v int)')
  await db.ask(`begin; insert into t values (7); prepare transaction 'x'`)
  const building = db.ask('create unique index concurrently on t (v)', 'builder')
  await turn(200)
  expect(await db.ask(`commit prepared 'x'`)).toBe('COMMIT PREPARED')
  expect(await building).toBe('CREATE INDEX')
  expect(await db.ask('insert into t values (7)')).toContain('23505')
})

test('a statement that is about to write, and waits for the building session, is a deadlock', async () => {
  await db.ask('select pg_advisory_lock(1)')
  const writing = db.ask('insert into t select 1, 7 from pg_advisory_xact_lock(1)', 'writer')
  await untilWaiting(1)
  const built = await db.ask('create index concurrently on t (v)')
  await db.ask('select pg_advisory_unlock(1)')
  expect(await writing).toBe('INSERT 0 1')
  await db.ask('set enable_seqscan = off')
  expect(await db.ask('select id from t where v = 7')).toBe('1\nSELECT 1')
  expect(built).toContain('40P01')
})

test('an index that is rebuilt while it waits for its new name keeps its entries', async () => {
  await db.ask('create unique index t_v on t (v)')
  await db.ask('begin; create table taken ()', 'other')
  const renaming = db.ask('alter index t_v rename to taken', 'renamer')
  await untilWaiting(1)
  await db.ask('reindex table t; insert into t values (1, 7)')
  await db.ask('rollback', 'other')
  expect(await renaming).toBe('ALTER INDEX')
  expect(await db.ask('insert into t values (2, 7)')).toContain('23505')
})

test.each(['delete from t where id = 2', 'update t set v = 8 where id = 2'])(
  'a duplicate that goes during the build leaves the entry of the other row: %s',
  async (mend) => {
    await db.ask('insert into t values (1, 7), (2, 7)')
    await db.ask('begin; insert into t values (9, 9)', 'writer')
    const building = db.ask('create unique index concurrently t_v on t (v)')
    await untilWaiting(1)
    await db.ask('begin; select from t where id = 2 for update', 'mender')
    await db.ask('commit', 'writer')
    const forRow = `select from pg_locks where not granted and locktype <> 'virtualxid'`
    await expect.poll(() => db.ask(forRow, 'observer'), { timeout: 60_000 }).not.toContain('SELECT 0')
    await db.ask(`${mend}; commit`, 'mender')
    expect(await building).toBe('CREATE INDEX')
    expect(await db.ask('insert into t values (3, 7)')).toContain('23505')
  },
)

test('ON CONFLICT meets an entry that the build is clearing', async () => {
  await db.close()
  db = await openEmbedded(undefined, undefined, openMemoryEngine({ schedule: (commit) => void setTimeout(commit, 50) }))
  await db.ask('create table t (id int primary key, v int)')
  await db.ask('begin; insert into t values (1, 1)', 'holder')
  let isBuilt = false
  const building = db.ask('create unique index concurrently on t (v)', 'builder').finally(() => (isBuilt = true))
  await untilWaiting(1)
  await db.ask('insert into t values (2, 2)')
  await db.ask('commit', 'holder')
  while (!isBuilt) {
    const answer = await db.ask('begin; insert into t values (3, 2) on conflict do nothing; rollback')
    expect(answer).not.toContain('ERROR')
    await turn()
  }
  expect(await building).toBe('CREATE INDEX')
})

test.each(['', 'concurrently'])("a cursor's function does without an index that was built since %s", async (how) => {
  await db.ask(`insert into t select g, g from generate_series(1, 2000) g; create table l as select 7 k;
    create function f(k int) returns int stable language sql as 'select id from t where v = k'`)
  await db.ask('begin; declare c cursor for select f(k) from l for update')
  await db.ask(`create unique index ${how} i on t (v)`, 'builder')
  expect(await db.ask('fetch all c')).toBe('7\nFETCH 1')
  expect(await db.ask('explain select id from t where v = 7')).toContain('using i')
})

const SERIAL = 'begin isolation level serializable; set local enable_seqscan = off'

test('SERIALIZABLE finds write skew across a REINDEX', async () => {
  await db.ask('create index on t (v)')
  await db.ask(`${SERIAL}; select * from t where v = 1`, 'one')
  await db.ask(`${SERIAL}; select * from t where v = 2`, 'other')
  await db.ask('reindex table t')
  expect(await db.ask('insert into t values (1, 2); commit', 'one')).toBe('INSERT 0 1\nCOMMIT')
  expect(await db.ask('insert into t values (2, 1); commit', 'other')).toContain('40001')
})

test('SERIALIZABLE remembers what a committed transaction read through a dropped index', async () => {
  await db.ask('create index i on t (v); create table u (i int)')
  await db.ask(`${SERIAL}; select * from u`, 'other')
  await db.ask(`${SERIAL}; select * from t where v = 1; insert into u values (1); commit`)
  await db.ask('drop index i')
  expect(await db.ask('insert into t values (1, 1); commit', 'other')).toContain('40001')
})

test('DETACH CONCURRENTLY waits for a prepared transaction that has used the partitioned table', async () => {
  await db.close()
  db = await openEmbedded(new Map([['max_prepared_transactions', '1']]))
  await db.ask('create table p (i int) partition by list (i); create table l partition of p for values in (1)')
  await db.ask(`begin; lock only p in row exclusive mode; prepare transaction 'x'`)
  const detaching = db.ask('alter table p detach partition l concurrently', 'builder')
  expect(await Promise.race([detaching, turn(500)])).toBeUndefined()
  await db.ask(`commit prepared 'x'`)
  expect(await detaching).toBe('ALTER TABLE')
})

test('DROP INDEX CONCURRENTLY waits for those who have used the table, and holds nobody up', async () => {
  await db.ask('create index i on t (v); create table apart (n int)')
  await db.ask('begin; insert into apart values (1)', 'stranger')
  await db.ask('begin; table t', 'reader')
  const dropping = db.ask('drop index concurrently i')
  await untilWaiting(1)
  await db.ask('set lock_timeout = 100; begin', 'writer')
  expect(await db.ask('insert into t values (1, 1)', 'writer')).toBe('INSERT 0 1')
  expect(await db.ask(VALID, 'observer')).toBe('t_pkey|t\ni|f\nSELECT 2')
  await db.ask('commit', 'reader')
  expect(await dropping).toBe('DROP INDEX')
  await db.ask('update t set v = 2; commit', 'writer')
  expect(await db.ask('select id from t where v = 2')).toBe('1\nSELECT 1')
  expect(await db.ask(VALID)).toBe('t_pkey|t\nSELECT 1')
})

test('an index that cannot be dropped stays valid', async () => {
  await db.ask('create unique index i on t (v); create table child (v int references t (v))')
  await db.ask('alter table t add constraint u unique (w)')
  for (const name of ['i', 'u', 't_pkey']) expect(await db.ask(`drop index concurrently ${name}`)).toContain('2BP01')
  expect(await db.ask(VALID)).not.toContain('|f')
})

test('event triggers hear of an index that is dropped concurrently', async () => {
  await db.ask(`create index i on t (v); create function note() returns event_trigger language plpgsql
    as 'begin insert into t select 1, 1, object_identity from pg_event_trigger_dropped_objects() where original; end';
    create event trigger note on sql_drop execute function note()`)
  await db.ask('drop index concurrently i')
  expect(await db.ask('select w from t')).toBe('public.i\nSELECT 1')
})

const CONCURRENT = ['create index concurrently on t (w)', 'reindex index concurrently i', 'drop index concurrently i']

test.each([...CONCURRENT, 'reindex table concurrently t'])(
  '%s waits for a GRANT that has come in between',
  async (statement) => {
    await db.ask('create index i on t (v)')
    await db.ask('begin; insert into t values (1)', 'writer')
    const running = db.ask(statement)
    await untilWaiting(1)
    await db.ask('begin; grant select on t to public', 'granter')
    await db.ask('commit', 'writer')
    await turn(200)
    await db.ask('commit', 'granter')
    expect(await running).toMatch(/INDEX$/)
    expect(await db.ask(VALID)).not.toContain('|f')
    expect(await db.ask("select has_table_privilege('public', 't', 'select')")).toBe('t\nSELECT 1')
  },
)

test('DETACH CONCURRENTLY waits for a GRANT that has come in between', async () => {
  await db.ask('create table p (like t) partition by list (id); alter table p attach partition t for values in (1)')
  await db.ask('begin; insert into p values (1)', 'writer')
  const running = db.ask('alter table p detach partition t concurrently')
  await untilWaiting(1)
  await db.ask('begin; grant select on p, t to public', 'granter')
  await db.ask('commit', 'writer')
  await turn(200)
  await db.ask('commit', 'granter')
  expect(await running).toBe('ALTER TABLE')
  expect(
    await db.ask(
      "select relispartition, has_table_privilege('public', oid, 'select') from pg_class where relname = 't'",
    ),
  ).toBe('f|t\nSELECT 1')
})

test.each(['read committed', 'repeatable read', 'serializable'])(
  'a build does not wait for one on another table that is waiting: %s',
  async (level) => {
    await db.ask('create table u (v int primary key)')
    await db.ask('begin; select from u', 'reader')
    for (const name of ['first', 'second'])
      await db.ask(`set default_transaction_isolation = '${level}'; set statement_timeout = '20s'`, name)
    const first = db.ask('reindex table concurrently u', 'first')
    await untilWaiting(1)
    expect(await db.ask('create index concurrently on t (v)', 'second')).toBe('CREATE INDEX')
    await db.ask('commit', 'reader')
    expect(await first).toBe('REINDEX')
  },
)

test("two builds go on where each waits for a statement that waits for the other's table", async () => {
  await db.ask('create table u (v int); select pg_advisory_lock(1)')
  const names = ['t', 'u']
  for (const name of names) await db.ask(`set statement_timeout = '20s'`, name)
  const locking = names.map((name) =>
    db.ask(`do $$ begin perform pg_advisory_xact_lock_shared(1); lock ${name} in share mode; end $$`, `${name} locker`),
  )
  await untilWaiting(2)
  const building = names.map((name) => db.ask(`create index concurrently on ${name} (v)`, name))
  await untilWaiting(4)
  await db.ask('select pg_advisory_unlock(1)')
  expect(await Promise.all([...building, ...locking])).toEqual(['CREATE INDEX', 'CREATE INDEX', 'DO', 'DO'])
})

test.each([...CONCURRENT, 'alter table p detach partition t concurrently'])(
  'lock_timeout ends %s',
  async (statement) => {
    await db.ask('create index i on t (v); create table p (like t) partition by list (id)')
    await db.ask('alter table p attach partition t for values in (1)')
    await db.ask('begin; insert into p values (1)', 'writer')
    await db.ask("set lock_timeout = 50; set statement_timeout = '3s'")
    expect(await db.ask(statement)).toContain('55P03')
  },
)

test('lock_timeout does not count the wait for a writer of another table', async () => {
  await db.ask('create table apart (n int); set lock_timeout = 20')
  await db.ask('begin; insert into apart values (1)', 'writer')
  const building = db.ask('create index concurrently on t (v)')
  await turn(200)
  await db.ask('commit', 'writer')
  expect(await building).toBe('CREATE INDEX')
})

test.each(['truncate t', 'alter table t alter v type int8', 'alter table t drop constraint t_pkey'])(
  'SERIALIZABLE remembers what was read before: %s',
  async (change) => {
    await db.ask('create table u (i int)')
    await db.ask(`${SERIAL}; select * from u`, 'other')
    await db.ask(`${SERIAL}; select * from t where id = 1; insert into u values (1); commit`)
    expect(await db.ask(change)).toMatch(/^\w+ TABLE$/)
    expect(await db.ask('insert into t values (1, 1); commit', 'other')).toContain('40001')
  },
)

test.each([
  ['update u set n = 101', '40001'],
  ['alter table u drop constraint u_pkey; update u set n = 101 where id = 1', '40001'],
  [
    'create index on u (n); alter table u add check (n > 0), add foreign key (id) references u, alter n set not null',
    'COMMIT',
  ],
])("a new primary key does not make another's update a transaction's own: %s", async (next, end) => {
  await db.ask('create table u (id int, n int); insert into u values (1, 100)')
  await db.ask('begin isolation level repeatable read; table u', 'other')
  await db.ask('update u set n = n + 50')
  expect(await db.ask('alter table u add primary key (id)', 'other')).toBe('ALTER TABLE')
  expect(await db.ask(`${next}; commit`, 'other')).toContain(end)
  await db.ask('rollback', 'other')
  expect(await db.ask('select n from u')).toBe('150\nSELECT 1')
})

const trying = (statement: string) => `do $$ begin ${statement}; exception when foreign_key_violation then end $$`

test.each([
  ['insert into child values (2); delete from child where id = 2', 'delete from t where id = 2'],
  [trying('insert into child values (3)'), 'insert into t values (3, 3)'],
  [trying('delete from t where id = 1'), 'delete from child'],
])('SERIALIZABLE knows what a foreign key has read: %s', async (read, write) => {
  await db.ask('insert into t values (1, 1), (2, 2); create table u (i int); create table child (id int references t)')
  await db.ask('insert into child values (1)')
  await db.ask(`${SERIAL}; select * from u`, 'other')
  expect(await db.ask(`${SERIAL}; insert into u values (1); ${read}; commit`)).toContain('COMMIT')
  expect(await db.ask(`${write}; commit`, 'other')).toContain('40001')
})

test('a walk that has waited for a rewrite does not find its table empty', async () => {
  await db.ask('insert into t values (1, 2), (2, 3)')
  await db.ask('begin; alter table t alter id type int8, alter v type int8')
  const walk = () => db.ask("select from alopex_graph_traverse('t', '1', 5, 'outbound', 'id', 'v')", 'other')
  const [walked, counted] = [walk(), db.ask('select from t', 'third')]
  await untilWaiting(2)
  await db.ask('commit')
  expect(await walked).toContain('40001')
  expect(await counted).toContain('SELECT 2')
  expect(await walk()).toContain('SELECT 3')
})
