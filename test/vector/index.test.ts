/** Vector indexes through SQL: what is built, what follows changes, what is left after DDL, checkpoints, restarts. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { GraphPool } from '../../sql/vector/graph/pool.ts'
import { openGraphs } from '../../sql/vector/graphs.ts'
import { Backlog } from '../../sql/vector/live/backlog.ts'
import { LiveIndex } from '../../sql/vector/live/live-index.ts'
import { type Database, openDatabaseOver } from './database.ts'

let database: Database | undefined
const folders: string[] = []
afterEach(async () => {
  await database?.close()
  database = undefined
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true })
})
const folder = () => {
  const path = mkdtempSync(join(tmpdir(), 'vector-'))
  folders.push(path)
  return path
}

const FILL = (count: number) =>
  `insert into t select g, array[g % 37, g % 11, (g * 7) % 23]::real[]::vector(3) from generate_series(1, ${count}) g`
const NEAREST = `select id from t order by v <-> '[5,5,5]', id limit 7`

/** The same rows with and without the index. */
async function bothWays(db: Database): Promise<void> {
  await db.run('set enable_indexscan = off; set enable_seqscan = on')
  const exact = await db.rows(`select v <-> '[5,5,5]' from t order by v <-> '[5,5,5]' limit 20`)
  await db.run('set enable_indexscan = on; set enable_seqscan = off; set hnsw.ef_search = 1000')
  expect(await db.rows(`select v <-> '[5,5,5]' from t order by v <-> '[5,5,5]' limit 20`)).toEqual(exact)
}

test('an index is ready when CREATE INDEX has ended, and follows changes', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(600))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  const [index] = db.indexes()
  expect(index!.status).toMatchObject({ state: 'ready', entries: 600, dead: 0, tail: 0 })
  await bothWays(db)
  await db.run(
    `update t set v = '[5,5,5]' where id in (7, 9); delete from t where id = 11; insert into t values (1000, '[5,5,6]')`,
  )
  await db.run(`update t set v = null where id = 13`)
  expect(index!.status).toMatchObject({ entries: 599, dead: 4 })
  await bothWays(db)
  await db.run(`begin; update t set v = '[5,5,5.5]' where id = 20; savepoint s; delete from t where id = 7`)
  await bothWays(db)
  await db.run('rollback to s')
  await bothWays(db)
  await db.run('rollback')
  await bothWays(db)
  expect(index!.status).toMatchObject({ entries: 599, dead: 4 })
})

test('rows without a vector come behind all others, none is missed', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(20))
  await db.run('insert into t (id) select n from generate_series(1000, 1999) n')
  await db.run('create index i on t using hnsw (v vector_l2_ops); analyze t')
  const all = `select v from t order by v <-> '[5,5,5]' limit (select 2000)`
  expect(await db.rows(`explain (costs off) ${all}`)).toContainEqual(['  ->  Index Scan using i on t'])
  expect(await db.rows(`select count(*), count(v) from (${all}) s`)).toEqual([['1020', '20']])
})

test('an index of a transaction that rolls back leaves nothing; one that commits is adopted as it is', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(300))
  await db.run('begin; create index i on t using hnsw (v vector_l2_ops)')
  expect(db.indexes()).toHaveLength(1)
  await bothWays(db)
  await db.run('rollback')
  expect(db.indexes()).toHaveLength(0)
  await db.run('begin; savepoint s; create index i on t using hnsw (v vector_l2_ops); rollback to s; commit')
  expect(db.indexes()).toHaveLength(0)
  await db.run('begin; create index i on t using hnsw (v vector_l2_ops)')
  await db.run(
    `delete from t where id < 10; update t set v = '[1,2,3]' where id = 100; insert into t values (999, '[9,9,9]')`,
  )
  await bothWays(db)
  await db.run('commit')
  expect(db.indexes()[0]!.status).toMatchObject({ state: 'ready', entries: 292 })
  await bothWays(db)
})

test('DDL: TRUNCATE, REINDEX, ALTER TYPE, DROP', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3), w int)')
  await db.run(FILL(200).replace('insert into t', 'insert into t (id, v)'))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  await db.run('reindex index i')
  expect(db.indexes()).toHaveLength(1)
  await bothWays(db)
  await db.run('alter table t alter w type bigint')
  await bothWays(db)
  expect(db.indexes()).toHaveLength(1)
  await db.run('begin; truncate t; insert into t values (1, $$[1,1,1]$$); rollback')
  await bothWays(db)
  await db.run('truncate t; insert into t values (1, $$[1,1,1]$$)')
  expect(await db.rows(NEAREST)).toEqual([['1']])
  await bothWays(db)
  await db.run('drop index i')
  expect(db.indexes()).toHaveLength(0)
  await db.run('create index i on t using hnsw (v vector_l2_ops); drop table t')
  expect(db.indexes()).toHaveLength(0)
})

test('maintenance_work_mem bounds the graph, and nothing is left behind', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(30_000))
  await db.run(`set maintenance_work_mem = '1MB'`)
  const failed = await db.run('create index i on t using hnsw (v vector_l2_ops)').catch((error: unknown) => error)
  expect(failed).toMatchObject({ code: '53200' })
  expect(db.indexes()).toHaveLength(0)
  expect(await db.rows(`select count(*) from pg_class where relname = 'i'`)).toEqual([['0']])
})

test('a checkpoint is taken over after a restart; a damaged one is told of and built anew', async () => {
  const path = folder()
  const db = (database = await openDatabaseOver({ vectorFolder: path }))
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(500))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  await db.reopen()
  const [file] = readdirSync(path)
  expect(file).toMatch(/^[0-9a-f]+\.graph$/)
  await db.ready()
  expect(db.indexes()[0]!.status).toMatchObject({ state: 'ready', entries: 500, tail: 0, dead: 0 })
  await bothWays(db)
  await db.run(`update t set v = '[5,5,5]' where id = 3; delete from t where id = 4`)
  await bothWays(db)
  await db.reopen()
  await db.ready()
  await bothWays(db)
  expect(db.warnings).toEqual([])
  await db.stop()
  const bytes = readFileSync(join(path, file!))
  bytes[bytes.length >> 1] = bytes[bytes.length >> 1]! ^ 4
  writeFileSync(join(path, file!), bytes)
  await db.start()
  await db.ready()
  expect(db.warnings).toHaveLength(1)
  expect(db.warnings[0]).toContain('checkpoint')
  await bothWays(db)
  await db.run('drop table t')
  await db.reopen()
  expect(readdirSync(path)).toEqual([])
})

test('an index rests when nothing changes, also an empty one', async () => {
  const path = folder()
  const db = (database = await openDatabaseOver({ vectorFolder: path }))
  const saves = vi.spyOn(LiveIndex.prototype, 'save')
  onTestFinished(() => saves.mockRestore())
  const rests = async () => {
    saves.mockClear()
    await sleep(200)
    return saves.mock.calls.length === 0
  }
  await db.run('create table t (id int primary key, v vector(3)); create index i on t using hnsw (v vector_l2_ops)')
  await expect.poll(rests, { timeout: 10_000 }).toBe(true)
  for (const change of ['select', FILL(3), 'delete from t', 'truncate t']) {
    await db.run(change)
    await expect.poll(rests, { timeout: 10_000 }).toBe(true)
    await db.reopen()
    await db.ready()
    await expect.poll(rests, { timeout: 10_000 }).toBe(true)
    await bothWays(db)
  }
  expect(db.warnings).toEqual([])
})

test('a checkpoint that cannot be written is told of, and left at the next end; recall that was measured is in it', async () => {
  const path = folder()
  const db = (database = await openDatabaseOver({ vectorFolder: path }))
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(600))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  const measured = () => db.rows('select calibration, last_build, build_ms from alopex_vector_indexes')
  await expect.poll(async () => (await measured())[0]![0]).not.toBeNull()
  const before = await measured()
  const names = () => readdirSync(path)
  await expect.poll(names).toEqual([expect.stringMatching(/^[0-9a-f]+\.graph$/)])
  const [file] = names()
  await db.reopen()
  await db.ready()
  expect(await measured()).toEqual(before)
  mkdirSync(join(path, `${file}.new`))
  await db.run(`update t set v = v + '[1,0,0]' where id < 200`)
  await expect.poll(() => db.warnings.length).toBe(1)
  expect(db.warnings[0]).toContain('no checkpoint of index "i" could be written')
  await bothWays(db)
  await db.run(`update t set v = v + '[1,0,0]' where id = 1`)
  rmSync(join(path, `${file}.new`), { recursive: true })
  await db.reopen()
  await db.ready()
  await bothWays(db)
  expect(names()).toEqual([file])
  expect(db.warnings).toHaveLength(1)
})

test('many dead slots: the graph is built anew beside the old one while changes go on', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(1500))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  for (let i = 0; i < 12; i++) {
    await db.run(`update t set v = v + '[1,0,0]' where id % 10 = ${i % 10}; delete from t where id = ${i + 1}`)
    await bothWays(db)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  await expect.poll(() => db.indexes()[0]!.status.dead / 1500).toBeLessThan(0.25)
  await bothWays(db)
  expect(db.indexes()[0]!.status.entries).toBe(1488)
})

test('what an index tells of itself', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(FILL(400))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  expect(
    await db.rows(
      'select schemaname, tablename, indexname, method, state, phase, entries, tail, dead_share from alopex_vector_indexes',
    ),
  ).toEqual([['public', 't', 'i', 'hnsw', 'ready', null, '400', '0', '0']])
  await expect.poll(() => db.rows('select recall >= 0.9 from alopex_vector_indexes')).toEqual([['t']])
  expect(
    await db.rows(
      'select last_build > now() - interval $$1 minute$$, build_ms > 0, memory_bytes > 0 from alopex_vector_indexes',
    ),
  ).toEqual([['t', 't', 't']])
})

test('columns before the vector divide the rows', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, tenant text, v vector(3))')
  await db.run(FILL(400).replace('insert into t', 'insert into t (id, v)'))
  await db.run(`update t set tenant = case id % 3 when 0 then 'a' when 1 then 'b' end`)
  await db.run('create index i on t using hnsw (tenant, v vector_l2_ops)')
  expect(await db.rows(`select indexdef from pg_indexes where indexname = 'i'`)).toEqual([
    ['CREATE INDEX i ON public.t USING hnsw (tenant, v vector_l2_ops)'],
  ])
  await bothWays(db)
})

test('entries that one transaction cannot hold are refused, and nothing is left; CONCURRENTLY writes them in several', async () => {
  const db = (database = await openDatabaseOver({ txnBytesMax: 4 << 20 }))
  await db.run('create table t (id int primary key, v vector(256))')
  for (let from = 0; from < 5000; from += 500)
    await db.run(
      `insert into t select g, array_fill(g % 97, array[256])::vector(256) from generate_series(${from}, ${from + 499}) g`,
    )
  await expect(db.run('create index i on t using hnsw (v vector_l2_ops)')).rejects.toMatchObject({
    code: '53200',
    message: 'out of memory',
    fields: {
      detail: 'The entries of index "i" are more than one transaction may hold.',
      hint: 'CREATE INDEX CONCURRENTLY and REINDEX CONCURRENTLY write them in several transactions.',
    },
  })
  expect(db.indexes()).toHaveLength(0)
  expect(await db.rows(`select 1 from pg_class where relname = 'i'`)).toEqual([])
  await db.run('create index concurrently i on t using hnsw (v vector_l2_ops)')
  expect(db.indexes()[0]!.status).toMatchObject({ state: 'ready', entries: 5000 })
})

test('graphs of storage that a rollback takes back are gone, those it gives back stay', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int, v vector(3))')
  await db.run(FILL(300))
  await db.run('create index i on t using hnsw (v vector_l2_ops)')
  const [index] = db.indexes()
  const nearest = async () => {
    await db.run('set enable_seqscan = off')
    return db.rows(`select id from t order by v <-> '[5,5,5]' limit 1`)
  }
  const before = await nearest()
  for (const [what, found] of [
    ['truncate t', 0],
    [`alter table t alter v type vector(3) using v + '[1,0,0]'`, 1],
    ['reindex index i', 1],
    ['drop index i', 1],
  ] as const)
    for (const [begin, end] of [
      ['begin', 'rollback'],
      ['begin; savepoint s', 'rollback to s; commit'],
      ['begin; savepoint s', 'rollback to s; insert into t values (-1, null); commit'],
    ] as const) {
      await db.run(`${begin}; ${what}`)
      expect(await nearest()).toHaveLength(found)
      await db.run(end)
      expect(db.indexes(), `${begin}; ${what}; ${end}`).toEqual([index])
      expect(await nearest()).toEqual(before)
    }
  await db.run('begin; truncate t; savepoint s; truncate t')
  expect(await nearest()).toEqual([])
  await db.run('rollback to s; commit')
  expect(await nearest()).toEqual([])
  expect(db.indexes()).toHaveLength(1)
  expect(db.indexes()[0]).not.toBe(index)
})

test('a policy that is the condition of a partial index is asked before the filter', async () => {
  const db = (database = await openDatabaseOver())
  await db.run(`create table t (id int primary key, shown bool, note text, v vector(3));
    insert into t values (1, true, '1', '[1,1,1]'), (2, false, 'secret', '[2,2,2]');
    create index on t using hnsw (v vector_l2_ops) where shown;
    alter table t enable row level security; create policy p on t using (shown);
    create role reader; grant select on t to reader`)
  await db.run('set role reader; set enable_seqscan = off')
  const sql = 'select id from t where note::int > 0 order by v <-> (select null::vector) limit 5'
  expect((await db.rows(`explain ${sql}`)).join()).toContain('Vector Search')
  expect(await db.rows(sql)).toEqual([['1']])
})

test('a snapshot keeps a row that another has deleted, and whose key it has used again', async () => {
  const db = (database = await openDatabaseOver())
  await db.run(`create table t (id int primary key, v vector(3)); ${FILL(100)}; insert into t values (0, '[5,5,5]')`)
  await db.run('create index on t using hnsw (v vector_l2_ops)')
  await db.run('begin isolation level repeatable read; select 1')
  await db.run('delete from t where id = 0', 'other')
  await db.run(`insert into t values (0, '[5,5,6]')`)
  await bothWays(db)
})

test('a search that nobody waits for leaves no rejection when its thread ends', async () => {
  let asked = 0
  class EndingPool extends GraphPool {
    override run(): Promise<never> {
      asked++
      return Promise.reject(new Error('a thread of the vector indexes ended'))
    }
  }
  const db = (database = await openDatabaseOver({ vectorGraphs: () => openGraphs(new EndingPool(1)) }))
  await db.run(`create table t (id int primary key, v sparsevec(2));
    insert into t select g, array[g, 0]::vector from generate_series(1, 4000) g;
    create index on t using hnsw (v sparsevec_l2_ops) with (m = 4, ef_construction = 8)`)
  await db.run('set hnsw.ef_search = 1000; set enable_seqscan = off')
  // The runner fails on a rejection that nothing handles.
  expect(await db.rows(`select 7 limit (select id from t order by v <-> '{1:1}/2' limit 1)`)).toEqual([['7']])
  expect(asked).toBeGreaterThan(0)
})

test('an exact search that is asked for more than its limit does not read the table for each row', async () => {
  const db = (database = await openDatabaseOver())
  await db.run(`create table t (id int primary key, v vector(3)); ${FILL(1500)}`)
  await db.run('create table u (id int primary key); insert into u select id from t; analyze')
  // Until its transaction commits, an index is searched exactly.
  await db.run('begin; create index on t using hnsw (v vector_l2_ops); set enable_seqscan = off')
  const sql = `select id from t join u using (id) where abs(u.id - 814)::bool is not true
    order by v <-> '[36,10,0]' limit 1`
  expect((await db.rows(`explain ${sql}`)).join()).toContain('Vector Search')
  const scans = `select seq_scan from pg_stat_user_tables where relname = 't'`
  const before = Number(await db.rows(scans))
  expect(await db.rows(sql)).toEqual([['814']])
  await db.run('commit')
  expect(Number(await db.rows(scans)) - before).toBeLessThanOrEqual(3)
})

/** Bits tell little of these vectors, so that many are found late. */
async function openRough(): Promise<Database> {
  const db = (database = await openDatabaseOver())
  await db.run(`create table t (id int primary key, v vector(3));
    insert into t select g, array[sin(g), sin(g * 1.7), sin(g * 2.3)] from generate_series(1, 999) g;
    create index on t using hnsw (v vector_l2_ops) with (quantization = bit);
    create table u (id int primary key, n int); insert into u select id, id % 100 from t; analyze;
    set hnsw.ef_search = 20; set enable_seqscan = off`)
  return db
}

test('LIMIT k gives k rows in order where joins and locks drop rows above the search', async () => {
  const db = await openRough()
  await db.run('begin; select from t where id % 100 <> 1 for update', 'other')
  const d = `v <-> '[0.5,0.5,0.5]'`
  const joined = 'join u using (id) where abs(n - 1)::bool is not true'
  for (const sql of [
    `select id from t ${joined} order by ${d} limit 10`,
    `select id from t ${joined} order by ${d}, id limit 7 offset (select 3)`,
    `select id from t ${joined} order by ${d} fetch first 10 rows with ties`,
    `select id from t ${joined} and ${d} < 1.5 order by ${d} limit 10`,
    `select id, rank() over (order by ${d}) from t ${joined} order by ${d} limit 10`,
    `select id from t order by ${d} limit 10 for update skip locked`,
  ]) {
    expect((await db.rows(`explain ${sql}`)).join(), sql).toContain('Vector Search')
    const exact = await db.rows(sql.replaceAll(d, `l2_distance(v, '[0.5,0.5,0.5]')`))
    expect(await db.rows(sql), sql).toEqual(exact)
  }
  await db.run(`begin; declare c cursor for select id from t order by ${d} limit 3 for update skip locked`)
  const fetched = await db.rows('fetch c')
  expect(await db.rows('delete from t where current of c returning id')).toEqual(fetched)
})

test('rows found late are sorted also where a subquery names the tenant', async () => {
  const db = await openRough()
  await db.run(`drop index t_v_idx; alter table t add tenant int default 1;
    create index on t using hnsw (tenant, v vector_l2_ops); analyze`)
  const plan = await db.rows(`explain select id from t where tenant = (select min(id) from u)
    order by v <-> '[0.5,0.5,0.5]' limit 10 for update skip locked`)
  expect(plan.join()).toMatch(/Sort.*Limit.*LockRows.*Vector Search/)
})

test('a search that has passed its bound and turns to another index keeps its rows', async () => {
  const db = (database = await openDatabaseOver())
  // A quarter of the rows match, but only two near ones: one on each side of the bound.
  await db.run(`create table t (id int primary key, cat int, v vector(2));
    insert into t select g, (g in (5, 64) or g > 1520)::int, array[g, 0] from generate_series(1, 2000) g;
    create index on t (cat); analyze;
    create index on t using ivfflat (v vector_l2_ops) with (lists = 1)`)
  await db.run('set ivfflat.probes = 1; set enable_seqscan = off')
  const sql = `select id from t where cat = 1 and v <-> '[0,0]' < 20 order by v <-> '[0,0]' limit 3`
  expect((await db.rows(`explain analyze ${sql}`)).join()).toMatch(/every entry.*gathered rows/)
  expect(await db.rows(sql)).toEqual([['5']])
})

test('ALTER refuses what would leave an index without a graph', async () => {
  const db = (database = await openDatabaseOver())
  await db.run(`create table t (s sparsevec(3), h halfvec(3)); insert into t values ('{1:1}/3', '[1,2,3]');
    create index s on t using hnsw (s sparsevec_l2_ops); create index h on t using hnsw (h halfvec_l2_ops)`)
  await expect(db.run('alter index s set (quantization = f16)')).rejects.toThrow('does not fit the type')
  await expect(db.run('alter table t alter h type halfvec')).rejects.toThrow('column does not have dimensions')
  // Options that depend on each other may be set one by one.
  await db.run('alter index h set (m = 40, quantization = bit); alter table t alter h type halfvec(3)')
  await db.run('alter index h set (ef_construction = 80)')
  await db.reopen()
  await expect.poll(() => db.rows('select state from alopex_vector_indexes')).toEqual([['ready'], ['ready']])
})

test('a crash after one transaction has built an index and then changed its vectors leaves no links of the old ones', async () => {
  const [path, atCrash] = [folder(), folder()]
  const db = (database = await openDatabaseOver({ vectorFolder: path }))
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run(`insert into t select g, '[1,1,1]' from generate_series(1, 2500) g`)
  // As long as a large commit takes.
  const slow = vi.spyOn(Backlog.prototype, 'drain').mockImplementationOnce(async function (this: Backlog, ...args) {
    for (let i = 0; i < 100 && !readdirSync(path).some((file) => file.endsWith('.graph')); i++) await sleep(10)
    cpSync(path, atCrash, { recursive: true })
    await this.drain(...args)
  })
  onTestFinished(() => slow.mockRestore())
  await db.run('create index i on t using hnsw (v vector_l2_ops); update t set v = array[id, 0, 0]')
  await slow.mock.results[0]!.value
  await expect.poll(() => readdirSync(path)).not.toEqual([])
  await db.stop()
  rmSync(path, { recursive: true })
  cpSync(atCrash, path, { recursive: true })
  await db.start()
  await db.ready()
  await db.run('set enable_seqscan = off; set hnsw.ef_search = 200')
  expect(await db.rows(`select id from t order by v <-> '[700,0,0]' limit 1`)).toEqual([['700']])
})

test('deleted sparse vectors are cleared away however long they are, by VACUUM and unasked', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v sparsevec(1000))')
  await db.run(`insert into t select g, array_fill(g, '{1000}')::vector::sparsevec from generate_series(1, 80) g`)
  await db.run('create index i on t using hnsw (v sparsevec_l2_ops) with (m = 2, ef_construction = 4)')
  await db.run('delete from t where id > 70')
  await db.run('vacuum t')
  expect(db.indexes()[0]!.status).toMatchObject({ entries: 70, dead: 0 })
  await db.run('delete from t where id > 40')
  await expect.poll(() => db.indexes()[0]!.status).toMatchObject({ entries: 40, dead: 0 })
})

test('a graph that is still quantized after ALTER INDEX misses no row within a distance', async () => {
  const db = (database = await openDatabaseOver())
  await db.run('create table t (id int primary key, v vector(3))')
  await db.run('insert into t select g, array[g, 1, 1] from generate_series(1, 300) g')
  await db.run('create index i on t using hnsw (v vector_l2_ops) with (quantization = bit)')
  await db.run('set enable_seqscan = off; set hnsw.ef_search = 40')
  const within = `select id from t where v <-> '[150.1,1,1]' < 1 order by v <-> '[150.1,1,1]' limit 10`
  expect(await db.rows(within)).toEqual([['150'], ['151']])
  await db.run('alter index i reset (quantization)')
  expect(await db.rows(within)).toEqual([['150'], ['151']])
})
