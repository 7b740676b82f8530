/** Scans that look at bytes, or at the kept start of rows, answer as those that make values of whole rows. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { type Embedded, openEmbedded } from '../session/embedded.ts'
import { isCluster } from '../support/target.ts'

const path = mkdtempSync(join(tmpdir(), 'stored-columns-'))
let database: Embedded
beforeAll(async () => {
  database = await openEmbedded(undefined, undefined, isCluster ? undefined : openRocksEngine({ path }))
})
afterAll(async () => {
  await database.close()
  rmSync(path, { recursive: true })
})

test('LIKE and equality on stored texts', async () => {
  const pieces = (...each: string[]) => fc.string({ unit: fc.constantFrom(...each), maxLength: 5 })
  const texts = await fc.sample(pieces('a', 'ab', 'aba', 'é', '😀', '%', '\\', ' '), { seed: 1, numRuns: 1800 })
  const rows = Array.from({ length: 600 }, (_, i) =>
    [0, 600, 1200].map((from) => ((i + from) % 13 === 0 ? 'null' : `'${texts[from + i]}'`)),
  )
  await database.ask('create table texts (a text, b varchar(30), c char(16))')
  await database.ask(`insert into texts values ${rows.map((row) => `(${row})`)}`)
  await database.ask(`alter table texts add d text default 'abab', add e text; analyze texts`)
  const drawn = await fc.sample(pieces('%', '%', '_', 'a', 'ab', 'aba', 'éa', '😀a', '\\%', '\\\\'), {
    seed: 2,
    numRuns: 90,
  })
  let matched = 0
  for (const [i, drawnOne] of drawn.entries()) {
    const [p, q] = [i % 3 === 0 ? `%${drawnOne}%` : drawnOne, drawn[(i * 7) % drawn.length]!]
    const tests = [`c like '${p}'`, `b not like '${p}'`, `a like '%${q}'`, `a like '${p}'`, `d like '${q}'`]
    const text = texts[i]!
    const equalities = [`a = '${text}'`, `'${text}' <> b`, `b = '${text}'`, `c = '${text}'`, `d <> '${text}'`]
    const counts = [...tests, `e like '${p}'`, ...equalities].map((each) => `count(*) filter (where ${each})`)
    const answer = await database.ask(`select ${counts} from texts`)
    expect(answer, p).toBe(await database.ask(`with t as materialized (table texts) select ${counts} from t`))
    if (/^[1-9]/.test(answer)) matched++
  }
  expect(matched).toBeGreaterThan(12)
  await database.ask(`delete from texts where strpos(a, '\\') > 0`)
  expect(await database.ask(`select count(*) from texts where 'aba' like a`)).toBe(
    await database.ask(`with t as materialized (table texts) select count(*) from t where 'aba' like a`),
  )
})

test('the first rows by a stored text', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'B', 'b', ' ', 'é', 'ü', '\uff21', '😀'), maxLength: 4 })
  const rows = (await fc.sample(text, { seed: 4, numRuns: 900 })).map((each, i) =>
    i % 200 === 7 ? '(null)' : `('${each}')`,
  )
  await database.ask(
    `create table names (id serial, name text); insert into names (name) values ${rows}; analyze names`,
  )
  for (const order of ['', 'desc', 'nulls first', 'desc nulls last', 'collate "en-x-icu"'])
    for (const limit of [3, 300, 600]) {
      const rest = `order by name ${order}, id desc limit ${limit}`
      const answer = await database.ask(`select id from names ${rest}`)
      expect(answer).toContain(`SELECT ${limit}`)
      expect(answer).toBe(await database.ask(`with t as materialized (table names) select id from t ${rest}`))
    }
})

test('members of stored documents, large and small, are those of their trees', async () => {
  const keys = ['a', 'b', '0', 'é', '', 'k'.repeat(130)]
  const leaf = fc.constantFrom<unknown>(null, true, 7, 1.5, 1e200, 1e-200, 'a', 'long '.repeat(40), Array(130).fill(1))
  const around = (inner: fc.Arbitrary<unknown>) => fc.dictionary(fc.constantFrom(...keys), inner)
  const level = (inner: fc.Arbitrary<unknown>) =>
    fc.oneof(leaf, around(inner), around(inner), fc.array(inner, { maxLength: 2 }))
  const documents = (await fc.sample(level(level(level(leaf))), { seed: 3, numRuns: 240 })).map(
    (each) => `'${JSON.stringify(each)}'`,
  )
  documents.push('null', `'{"a": {"a": 1, "b": "${'x'.repeat(300_000)}"}, "b": 2}'`)
  await database.ask(`create table documents (id serial primary key, d jsonb, e jsonb);
    insert into documents (d, e) values ${documents.map((each, i) => `(${each}, ${documents.at(i - 1)})`)}; analyze documents;
    create table written as select id, d::text, e::text from documents`)
  for (const [i, p] of keys.entries()) {
    const q = keys[(2 * i) % keys.length]
    const looks = [
      ...[
        `d -> '${p}'`,
        `e ->> '${p}'`,
        `d -> '${p}' -> '${q}' ->> 'a'`,
        `d #> array['${p}', '${q}', 'b']`,
        `e #>> '{}'`,
      ],
      ...[`d -> '${q}' -> -1`, 'd ->> 0', `d ? '${q}'`, `d ?& array['${p}', 'b']`, `d @> '{"${p}": {}}'`],
      ...[`d @? '$."${p}"."${q}".a'`, `d @? 'strict $."${q}"."${p}"'`, `d @@ '$."${p}".b > 1'`],
    ]
    const sums = looks.map((look) => `sum(id * hashtext((${look})::text)::bigint)`)
    expect(await database.ask(`select ${sums} from documents`)).toBe(
      await database.ask(`with t as materialized (select id, d::jsonb, e::jsonb from written) select ${sums} from t`),
    )
  }
})

test('functions that stage a page in different ways share a loop, in any order', async () => {
  const zeros = `'[${Array(64).fill(0)}]'`
  await database.ask(`create extension if not exists vector; create table mixed (t text, words tsvector, v vector(64));
    insert into mixed select 'row ' || i % 7, to_tsvector('simple', 'w' || i % 5), array_fill(i % 3, array[64])
    from generate_series(1, 1050) i; analyze mixed`)
  const tests = [`t like '%w 3%'`, `words @@ 'w2'::tsquery`, `v <-> ${zeros} < 1`, `t = 'row 4'`]
  const counts = [150, 210, 350, 150]
  for (const first of tests.keys()) {
    const turned = <T>(list: T[]) => [...list.slice(first), ...list.slice(0, first)]
    const answer = await database.ask(
      `select ${turned(tests).map((each) => `count(*) filter (where ${each})`)} from mixed`,
    )
    expect(answer).toBe(`${turned(counts).join('|')}\nSELECT 1`)
  }
})

test('sums over columns of fixed width follow writes, own writes and new columns', async () => {
  await database.ask('create table sums (id int primary key, note text, n bigint, day date, flag bool)')
  await database.ask(
    `insert into sums select i, repeat('x', i % 40), nullif(i % 9, 4), date '2020-01-01' + i % 30, i % 3 = 0
     from generate_series(1, 6000) i`,
  )
  const compare = async (columns: string) => {
    for (const rest of ['', 'where id between 700 and 5200', 'group by flag order by flag']) {
      const expected = await database.ask(
        `with t as materialized (select *, xmin from sums) select ${columns} from t ${rest}`,
      )
      for (let run = 0; run < 2; run++) expect(await database.ask(`select ${columns} from sums ${rest}`)).toBe(expected)
    }
  }
  for (const change of [
    'analyze sums',
    'update sums set n = n + 1000 where id % 2500 = 1',
    'delete from sums where id between 1000 and 1100',
    'begin; insert into sums values (1050, null, 7, null, true), (9000, null, 8, null, null)',
    'rollback',
    'alter table sums add a int default 5, add b int, add c int, add d smallint default 2',
    'update sums set d = 9 where id % 1700 = 0',
    'vacuum sums',
  ]) {
    await database.ask(change)
    await compare('count(*)')
    await compare('count(n), sum(n), max(day)')
    if (/ d /.test(change)) await compare('sum(a), count(b), sum(d), sum(n)')
  }
})

test('the first rows of a wide table, which are chosen by a few columns and fetched then', async () => {
  await database.ask(`create table wide (note text, day date, id bigint, n int, price numeric, primary key (id, day));
    insert into wide select 'note ' || i, date '2020-01-01' + i % 3, i / 3, nullif(i * 7919 % 5000, 7), i / 8.0
    from generate_series(1, 15000) i; analyze wide`)
  const tails = [
    'order by n limit 10',
    'order by n desc, id % 7 limit 30 offset 4',
    'where day > $$2020-01-01$$ and n % 2 = 1 order by n / 100 limit 200',
    'where note like $$%77$$ order by n limit 5',
    'order by n limit 1500',
    'where n < 0 order by n limit 3',
  ]
  for (const change of [
    'select',
    `update wide set note = 'changed', n = n - 1 where n < 3`,
    `begin; delete from wide where n = 2; update wide set id = -id where n = 0; insert into wide values ('own', 'epoch', 1, -9, 1)`,
    'rollback',
  ]) {
    await database.ask(change)
    for (const tail of tails) {
      const expected = await database.ask(`with t as materialized (table wide) select * from t ${tail}`)
      expect(await database.ask(`select * from wide ${tail}`), tail).toBe(expected)
    }
  }
})

test('a small table that is looked up often, and kept then, gives what a hash join gives', async () => {
  await database.ask(`create table kinds (id bigint primary key, name text, weight int);
    insert into kinds select i * 3 - 300, 'kind ' || i, nullif(i % 11, 3) from generate_series(1, 900) i;
    insert into kinds values (9007199254740993, 'huge', 1);
    create table things (id int primary key, kind bigint, small smallint);
    insert into things select i, nullif(i * 7919 % 3100, 6) - 350, i % 700 from generate_series(1, 2000) i;
    insert into things values (2001, 9007199254740993, null), (2002, 9007199254740992, 1); analyze kinds, things;
    create function lighten(int) returns int language sql as 'update kinds set weight = -1 where $1 = 1000; select $1'`)
  const queries = [
    'select t.id, k.name from things t left join kinds k on k.id = t.kind order by 1',
    'select t.id, k.weight from things t join kinds k on k.id = t.small + 1 and k.weight < t.id % 9 order by 1',
    'select count(*) from things t where not exists (select from kinds k where k.id = t.kind and 30 / (k.id % 3 + 1) > k.weight)',
    'select t.id, (select weight from kinds k where k.id = t.kind) from things t order by 1',
  ]
  const byLoops = 'set enable_hashjoin = off; set enable_mergejoin = off'
  for (const change of [
    'select',
    `set work_mem = '64kB'`,
    'reset work_mem; delete from kinds where weight = 5',
    `begin; update kinds set name = 'own', weight = 0 where id % 2 = 0`,
    'rollback',
  ]) {
    await database.ask(change)
    for (const query of queries) {
      await database.ask('reset enable_hashjoin; reset enable_mergejoin')
      const expected = await database.ask(`with kinds as materialized (table kinds) ${query}`)
      await database.ask(byLoops)
      expect(await database.ask(`explain ${query}`)).toContain('kinds_pkey')
      expect(await database.ask(query), query).toBe(expected)
    }
  }
  // What the statement itself writes meanwhile stays unseen.
  const sum = (id: string) =>
    `select sum(weight) from (select ${id} as id, kind from things) t join kinds k on k.id = t.kind`
  const before = await database.ask(sum('id'))
  expect(await database.ask(`${sum('lighten(id)')} where t.id > 0`)).toBe(before)
})

test('the first partners of many rows come by one pass, and those of few by searches', async () => {
  await database.ask(`create table visits (id int primary key, guest int, at int, note text);
    insert into visits select i, i * 7919 % 500, i * 613 % 20011, 'note ' || i from generate_series(1, 20000) i;
    create index on visits (guest); analyze visits`)
  const searches = async () =>
    Number.parseInt(await database.ask(`select idx_scan from pg_stat_user_tables where relname = 'visits'`), 10)
  for (const [guests, first, expected] of [
    [3, 2, 3],
    [300, 2, 0],
    [499, 9, 0],
  ]) {
    const before = await searches()
    const answer = await database.ask(`select g, v.note from generate_series(1, ${guests}) g,
      lateral (select note, at from visits where guest = g order by at desc limit ${first}) v order by g, v.at`)
    expect((await searches()) - before).toBe(expected)
    expect(answer).toBe(
      await database.ask(`select guest, note from (select *, rank() over (partition by guest order by at desc) from visits) v
        where guest between 1 and ${guests} and rank <= ${first} order by guest, at`),
    )
  }
})

test('a cursor gets the first partners of the rows before one that fails', async () => {
  await database.ask(`create table hosts as select generate_series(1, 3000) as id;
    create table stays as select i % 3000 as host, i as at from generate_series(1, 6000) i; analyze hosts, stays`)
  await database.ask(`begin; declare k cursor for select h.id, s.at from hosts h,
    lateral (select at from stays where host = h.id order by at desc limit 1) s where 1 / (h.id - 2500) <> 7`)
  const answers = [await database.ask('fetch 1 from k'), await database.ask('move all in k')]
  await database.ask('rollback')
  expect(answers).toEqual(['1|3001\nFETCH 1', 'ERROR 22012: division by zero'])
})

test('first partners are searched for where they outgrow work_mem, or an index has them nearly in order', async () => {
  await database.ask(`create table letters (id int, sender int, body text);
    insert into letters select i, i % 200, case when i > 3800 then repeat('z', 1500) else 'a' end from generate_series(1, 4000) i;
    create index on letters (sender, id); analyze letters; set enable_seqscan = off; set enable_bitmapscan = off`)
  const scans = async () =>
    Number.parseInt(await database.ask(`select idx_scan from pg_stat_user_tables where relname = 'letters'`), 10)
  const searches = async (memory: string, order: string) => {
    const before = await scans()
    await database.ask(`set work_mem = '${memory}'`)
    const answer = await database.ask(`select sum(length(body)) from generate_series(0, 199) g,
      lateral (select body from letters where sender = g order by ${order} limit 1) l`)
    expect(answer).toBe('300000\nSELECT 1')
    return (await scans()) - before
  }
  expect(await searches('4MB', 'body desc')).toBe(0)
  expect(await searches('64kB', 'body desc')).toBe(200)
  expect(await searches('4MB', 'id desc, body')).toBe(200)
  await database.ask('reset all')
})

test.each(['id int primary key', 'id bigint primary key', 'id text primary key', 'id int'])(
  'rows that an index names side by side, or nearly: %s',
  async (id) => {
    await database.ask(`drop table if exists events; create table events (${id}, at int, note text);
      insert into events select 10000 + i, case when i between 3000 and 3400 then 9000 - i when i % 1700 = 0 then i + 5 else i end,
        repeat('x', case when i between 200 and 700 then 900 else i % 9 end) from generate_series(1, 6000) i;
      create index on events (at); analyze events; set enable_seqscan = off; set enable_sort = off`)
    for (const change of [
      'select',
      'delete from events where at % 11 = 0; update events set at = null where at % 1300 = 1',
      `begin; update events set note = 'own' where at % 97 = 0`,
      'rollback',
    ]) {
      await database.ask(change)
      for (const rest of ['where at > 40 order by at', 'order by at limit 2000', 'where at < 5000 order by at desc']) {
        const query = `select at, md5(note) from events ${rest}`
        const expected = await database.ask(`with events as materialized (table events) ${query}`)
        const lines = (text: string) => text.split('\n').sort()
        for (let run = 0; run < 2; run++) expect(lines(await database.ask(query)), query).toEqual(lines(expected))
      }
    }
    await database.ask('reset all')
  },
)
