/**
 * A simple query with its literals lifted out answers as the same query with them in place: rows, columns, errors and
 * their positions. A nested comment at the end keeps a statement from being lifted and moves nothing.
 */

import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parseQuery } from '../../sql/parser/parser.ts'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { familiarPieces } from '../../sql/session/lifting/familiar.ts'
import { ShapeCache } from '../../sql/session/lifting/lift.ts'
import { shapeOf } from '../../sql/session/lifting/shape.ts'
import { filled } from '../../sql/session/lifting/trial.ts'
import type { Field, Sink } from '../../sql/session/session.ts'
import type { SqlError } from '../../sql/types/error.ts'
import { rounds } from '../support/rounds.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let embedded: Embedded
let session: ClientSession
beforeAll(async () => {
  embedded = await openEmbedded()
  session = (await embedded.session()) as ClientSession
  for (const sql of [
    `create type mood as enum ('sad', 'ok', 'happy')`,
    `create table t (a int primary key, b bigint, s text, v varchar(5), n numeric(6,2), f float8, d date, ts timestamptz,
       e mood, j jsonb, u uuid, o boolean, sm smallint, c char(4), arr int[])`,
    `insert into t select g, g * 10, 's' || g % 7, 'v' || g % 5, g / 4.0, g / 8.0, date '2020-01-01' + g, timestamptz '2020-01-01 00:00Z' + g * interval '1 hour',
       (array['sad', 'ok', 'happy'])[g % 3 + 1]::mood, jsonb_build_object('k', g % 3), md5(g::text)::uuid, g % 2 = 0, g, 'c' || g % 3, array[g, g % 3] from generate_series(1, 60) g`,
    'create index on t (s)',
    'create index on t (b)',
    'create index on t (d)',
    'create table part (a int, s text)',
    `create index on part (a) where s = 'x'`,
    `insert into part select g, case when g % 3 = 0 then 'x' else 'y' end from generate_series(1, 50) g`,
    'create table none (a int, s text)',
    'create table spans (h interval hour, m interval minute to second, many interval year[], plain interval)',
    'insert into spans default values',
  ]) {
    const answer = await embedded.ask(sql)
    if (answer.includes('ERROR')) throw new Error(`${sql}: ${answer}`)
  }
})
afterAll(() => embedded.close())

async function answer(sql: string): Promise<string> {
  const lines: string[] = []
  let fields: readonly Field[] = []
  const refuse = () => {
    throw new Error('not asked for')
  }
  const sink: Sink = {
    fields: (given) => {
      fields = given
      lines.push(given.map((field) => `${field.name}:${field.typeOid}:${field.typmod}:${field.tableOid}`).join(' '))
    },
    row: (row) =>
      lines.push(
        row.map((value, i) => (value === null ? '∅' : fields[i]!.type.output(value, session.typeContext))).join('|'),
      ),
    flow: () => undefined,
    commandComplete: (tag) => lines.push(tag),
    emptyQuery: () => lines.push('empty'),
    portalSuspended: refuse,
    notice: ({ message }) => lines.push(message),
    parameterStatus: () => {},
    notification: () => {},
    copyIn: refuse,
    copyOut: refuse,
    copyData: refuse,
    copyDone: refuse,
  }
  try {
    await session.query(sql, sink)
  } catch (thrown) {
    const { code, message, fields: more } = thrown as SqlError
    lines.push(`${code} ${message} at ${more?.position} ${more?.detail ?? ''} ${more?.hint ?? ''}`)
  }
  return lines.join('\n')
}

const rolledBack = async (sql: string): Promise<string> => {
  await session.query('begin', quiet)
  const text = await answer(sql)
  await session.query('rollback', quiet)
  return text
}
const quiet = { commandComplete: () => {} } as unknown as Sink

/** Nested, so that the text has no shape. */
const AS_WRITTEN = ' /* /**/ */'

/** Tells the cache that each of the text's literals has had other values. */
async function seenToVary(sql: string): Promise<void> {
  const shape = shapeOf(sql)
  const [parsed] = await Promise.allSettled([(async () => await parseQuery(sql))()])
  if (shape === undefined || parsed.status === 'rejected') return
  const { cache } = session.path()
  cache.simple.delete(sql)
  if (cache.shapes.find(shape) !== undefined) return
  for (const other of ['w', 'x', 'y', 'z']) {
    const varied = { ...shape, values: shape.values.map(() => `other ${other}`) }
    cache.shapes.lift(varied, parsed.value[0]!.node, sql, session.catalog.version)
  }
}

async function same(sql: string): Promise<void> {
  const change = /^\s*(insert|update|delete|with)/i.test(sql)
  const ask = change ? rolledBack : answer
  const plain = await ask(`${sql}\n${AS_WRITTEN}`)
  await seenToVary(sql)
  for (let i = 0; i < 4; i++) {
    session.path().cache.simple.delete(sql)
    expect(await ask(sql), sql).toBe(plain)
  }
  // Among others it is kept when it comes again.
  const among = await ask(`select 'é'; ${sql}\n${AS_WRITTEN}`)
  for (const end of ['', '', '', AS_WRITTEN, AS_WRITTEN]) expect(await ask(`select 'é'; ${sql}${end}`), sql).toBe(among)
}

const COLUMNS = [
  'a',
  'b',
  's',
  'v',
  'n',
  'f',
  'd',
  'ts',
  'e',
  'j',
  'u',
  'o',
  'sm',
  'c',
  'arr',
  'a + 1',
  'lower(s)',
  'b % 3',
  `j ->> 'k'`,
  'arr[1]',
  't.a',
  'count(*)',
]
const LITERALS = [
  '0',
  '1',
  '7',
  '42',
  '60',
  '1000000',
  '2147483647',
  '2147483648',
  '9223372036854775808',
  '-1',
  '- 5',
  '+3',
  '007',
  '1.5',
  '1e3',
  '.5',
  'null',
  'true',
  `''`,
  `'1'`,
  `'7'`,
  `'s3'`,
  `'v1'`,
  `'it''s'`,
  `'longer than five'`,
  `'2020-02-01'`,
  `'2020-02-01 10:00'`,
  `'2020-01-03 04:00:00+00'`,
  `'yesterday'`,
  `'infinity'`,
  `'happy'`,
  `'nope'`,
  `'{"k": 1}'`,
  `'{1,1}'`,
  `'{}'`,
  `'cfcd208495d565ef66e7dff9f98764da'`,
  `'c4ca4238-a0b9-2382-0dcc-509a6f75849b'`,
  `'t'`,
  `'off'`,
  `'c1'`,
  `'c1  '`,
  `e'a\\tb'`,
  `E'\\'x'`,
  `U&'\\0061'`,
  `$$x$$`,
  `'a' 'b'`,
  `'s'\n'3'`,
  `'7'::int`,
  `int '7'`,
  `date '2020-02-01'`,
  `b'101'`,
  `x'1F'`,
  `'é'`,
  `N'x'`,
  `1 + 1`,
  `7 / 0`,
  `2147483647 + 1`,
  `'2' || '3'`,
  `'%'`,
  `'?s'`,
  `5 % 3`,
  `-2147483648`,
  `-2147483649`,
  `9223372036854775807`,
  `-0.0`,
  `-2.50`,
  `5.`,
  `1e-2`,
  `E'a\\\\b''c'`,
  `'2020-01-03T04:00:00+00:00'::timestamptz`,
  `'longer than five'::varchar(3)`,
  `'5'::interval hour`,
  `'x'::text::int`,
  `70000::smallint`,
  `'happy'::mood`,
  `'{"k": 1}'::jsonb`,
  `'t'::regclass`,
  `lower('S3')`,
  `concat('s', 3)`,
  `array[1, 1]`,
  `array['1', '1']::int[]`,
  `coalesce(3, 1 / 0)`,
  `greatest(2, '7')`,
  `case when 0 = 0 then 1 else 1 / 0 end`,
  `/* é */ 3`,
] // prettier-ignore
const OPERATORS = ['=', '<>', '!=', '<', '<=', '>', '>=', 'is distinct from', 'like', '+', '||', '@>', '?']

const literal = fc.constantFrom(...LITERALS)
const column = fc.constantFrom(...COLUMNS)
const condition = fc.letrec<{ one: string; all: string }>((tie) => ({
  one: fc.oneof(
    {
      weight: 6,
      arbitrary: fc.tuple(column, fc.constantFrom(...OPERATORS), literal).map(([c, o, l]) => `${c} ${o} ${l}`),
    },
    fc.tuple(literal, fc.constantFrom(...OPERATORS), column).map(([l, o, c]) => `${l} ${o} ${c}`),
    fc
      .tuple(column, fc.constantFrom('in', 'not in'), fc.array(literal, { minLength: 1, maxLength: 4 }))
      .map(([c, o, l]) => `${c} ${o} (${l.join(', ')})`),
    fc.tuple(column, literal, literal).map(([c, x, y]) => `${c} between ${x} and ${y}`),
    fc.tuple(column, literal).map(([c, x]) => `${c} = any (${x})`),
    fc.tuple(literal, literal).map(([x, y]) => `${x} = ${y}`),
    fc.tuple(column, column, literal).map(([x, y, l]) => `(${x}, ${y}) = (${l}, ${l})`),
    fc.tuple(column, literal).map(([c, l]) => `exists (select from part where part.s = ${l} and part.a = ${c})`),
    fc.tuple(column, literal).map(([c, l]) => `${c} = (select max(a) from part where a < ${l})`),
    fc.tuple(column, literal).map(([c, l]) => `case when ${c} = ${l} then 1 else 2 end = 1`),
    fc.tuple(column, literal).map(([c, l]) => `coalesce(${c}, ${l}) = ${l}`),
    fc.tuple(column, literal).map(([c, l]) => `nullif(${c}, ${l}) is null`),
  ),
  all: fc.oneof(
    { depthSize: 'small' },
    tie('one'),
    fc.tuple(tie('all'), fc.constantFrom('and', 'or'), tie('all')).map(([x, o, y]) => `(${x}) ${o} ${y}`),
    tie('one').map((x) => `not (${x})`),
  ),
}))
const ASSIGNED = ['b', 's', 'v', 'n', 'f', 'd', 'ts', 'e', 'j', 'u', 'o', 'sm', 'c', 'arr']
const statement = fc.oneof(
  { weight: 3, arbitrary: condition.all.map((c) => `select a, s, n from t where ${c} order by a`) },
  condition.all.map((c) => `select count(*), min(ts) from t where ${c}`),
  fc
    .tuple(condition.all, literal)
    .map(
      ([c, l]) => `select b + 1, count(*) from t where ${c} group by b + 1 having count(*) = ${l} order by 1 limit 3;`,
    ),
  fc
    .tuple(condition.one, literal)
    .map(([c, l]) => `select t.a, part.s from t join part on part.a = t.a and part.s = ${l} where ${c} order by 1, 2`),
  fc.tuple(literal, literal, literal, literal).map(([w, x, y, z]) => `values (${w}, ${x}), (${y}, ${z})`),
  fc.tuple(literal, literal).map(([x, y]) => `select * from (values (${x}), (${y})) v (x) where x = ${x}`),
  fc
    .tuple(condition.one, fc.constantFrom(...ASSIGNED), literal)
    .map(([c, name, l]) => `update t set ${name} = ${l} where ${c} returning a, ${name}`),
  fc
    .tuple(fc.constantFrom(...ASSIGNED), literal, literal)
    .map(([name, x, y]) => `insert into t (a, ${name}) values (${x}, ${y}) returning *`),
  fc
    .tuple(fc.constantFrom(...ASSIGNED), literal, literal)
    .map(
      ([name, x, y]) =>
        `insert into t (a, ${name}) values (100, ${x}), (101, ${y}) on conflict (a) do update set ${name} = ${x} where t.a = ${y} returning a, ${name}`,
    ),
  fc.tuple(literal, literal).map(([x, y]) => `select ${x}, pg_typeof(${x}), length(${y})`),
  fc.tuple(literal, literal).map(([x, y]) => `select a from t where a > ${x} order by a limit 2 offset ${y}`),
  fc
    .tuple(fc.constantFrom(...ASSIGNED), literal)
    .map(([name, x]) => `insert into t (a, ${name}) select 99, ${x} returning *`),
  condition.one.map((c) => `delete from t where ${c} returning a`),
  fc.tuple(literal, literal).map(([x, y]) => `select * from part where a = ${x} and s = ${y} order by a`),
  fc.tuple(literal, literal).map(([x, y]) => `select * from none where a = ${x} or s = ${y}`),
  fc.tuple(literal, literal).map(([x, y]) => `select ${x} as x, a = ${y} from t where a = 5`),
  fc
    .tuple(literal, literal)
    .map(([x, y]) => `select a from t where a = 5; select s from t where a = ${x} and s = ${y}`),
  fc
    .tuple(literal)
    .map(([x]) => `select (select count(*) from part where a = t.b + 1) from t where a = ${x} group by b + 1`),
)

describe('lifted literals', () => {
  test('any statement answers as with its literals in place', async () => {
    await fc.assert(fc.property(statement, same), { numRuns: Number(process.env.RUNS ?? rounds(200, 600)) })
  })

  test.each([
    `select * from t where s = 's'\n'3' and a = 3`,
    `select * from t where s='s3'and a=3`,
    `select * from t where a=3and s='s3'`,
    `select a from t where "s" = 's3' and "a" = 3`,
    `select a as "it's" from t where s = 's3'`,
    `select a as "x""'" from t where s = 's3' and a = 3`,
    `select a from t where j ? 'k' and a = 1`,
    `select a from t where a = 1 and s = 'a;b' ;  `,
    `select a from t where a = 1;;`,
    `select a from t where a = -1`,
    `select a from t where a = - 1 and b = 5 - 4`,
    `select a from t where a=1 -1`,
    `select a from t where a = 1 /* x = 2 */`,
    `select a from t where a = 1 -- and b = 2`,
    `select a from none where a = 1 / 0`,
    `select a from none where a = 2147483647 + 1`,
    `select a from none where a in (1, 2147483647 + 1)`,
    `select a from t where a = 1 and 1 = 0`,
    `update t set s = 'x' where a = 'y'`,
    `select 'x' from t where a = 1`,
    `select a from t where e = 'nope'`,
    `select a from t where u = 'nope'`,
    `select a from t where d = '2020-13-01'`,
    `insert into t (a, v) values (200, 'longer than five')`,
    `insert into t (a, sm) values (200, 70000)`,
    `insert into t (a, n) values (200, 1234567)`,
    `select * from t where a = 99999999999999999999`,
    `select * from t where a = $1`,
    `select * from t where s = '${'x'.repeat(5000)}'`,
    `select * from t where a in (${Array.from({ length: 70 }, (_, i) => i).join(', ')}) order by a`,
    `select b + 1 from t where a = 5 group by b + 1 order by b + 1`,
    `select distinct on (a + 1) a from t where a < 5 order by a + 1`,
    `select a from t where a between 3 and 5 order by 1 desc limit 2 offset 1`,
    `select a from t where a between symmetric 5 and 3 order by a`,
    `with x as (select a from t where a = 3) select * from x where a = 3`,
    `select a from t where (a = 3 or a = 4) and not a = 4 order by a`,
    `select a from t where ts = '2020-01-01 05:00' and d = 'today'`,
    `select a from t where arr = '{1,1}' or arr[1] = 2 order by a`,
    `select a from t where interval '1 hour' = '01:00' and a = 2`,
    `select a from t where bool 't' and a = 2`,
  ])('%s', same)

  test('session settings under which literals are read', async () => {
    for (const zone of ['UTC', 'America/New_York', 'Asia/Tokyo', 'UTC']) {
      await answer(`set timezone = '${zone}'`)
      await same(`select a, ts from t where ts = '2020-01-01 05:00' or ts = '2020-01-02 05:00+01' order by a`)
      await same(`select a, ts from t where ts between '2020-01-01 05:00' and '2020-01-01 07:00' order by a`)
      await same(`insert into t (a, ts) values (300, '2020-06-01 00:00') returning ts`)
    }
    for (const style of ['ISO, DMY', 'ISO, MDY']) {
      await answer(`set datestyle = '${style}'`)
      await same(`select a, d from t where d = '02/01/2020' or d = '01/02/2020' order by a`)
    }
  })

  test('one shape for texts that differ in literals alone', () => {
    expect(shapeOf(`select a from t where a = 17 and s = 'x'`)?.key).toBe(
      shapeOf(`select a from t where a = 4 and s = 'it''s'`)?.key,
    )
    expect(shapeOf(`select a from t where a = 17`)?.key).not.toBe(shapeOf(`select a from t where a = '17'`)?.key)
    // Nothing that stands in a text can look like a place of one.
    expect(shapeOf(`select * from t where bool ?s and a = 1`)?.key).not.toBe(
      shapeOf(`select * from t where bool 's' and a = 1`)?.key,
    )
  })
})

describe('searches by distance', () => {
  const DIMENSIONS = 900
  const long = (first: number) => `[${first}${',0.125'.repeat(DIMENSIONS - 1)}]`
  beforeAll(async () => {
    for (const sql of [
      `create table near (id int primary key, part int, v vector(2), p point, wide vector(${DIMENSIONS}))`,
      `insert into near select g, g % 3, array[g, g * g % 17], point(g, 1), array[g::real] || array_fill(0.125::real, array[${DIMENSIONS - 1}])
         from generate_series(1, 40) g`,
    ])
      expect(await embedded.ask(sql)).not.toContain('ERROR')
  })

  test.each([
    'select id from near order by v <-> ▯, id limit 3',
    'select id from near where part = 1 order by v <=> ▯::vector, id limit 3',
    'select id, ▯ <#> v as d from near where part = 2 order by d, id limit 2',
    'select distinct v <-> ▯ from near order by v <-> ▯ limit 3',
    'select id from near where v <-> ▯ < 9 order by v <-> ▯, id',
    'select id from near order by v <+> ▯::vector(2), id limit 3',
    'select id from near order by p <-> ▯::point, id limit 3',
    'select id from near order by v <-> ▯ limit 0',
  ])('%s', async (text) => {
    for (const value of ['[1,2]', '[30,4]', '[1,2,3]', '(7,1)', '[1,', '[9,9]'])
      await same(text.replaceAll('▯', `'${value}'`))
  })

  test('the vector varies, however long it is, and nothing else', async () => {
    const cache = new ShapeCache()
    const search = (first: number, part = 1) =>
      `select id from near where part = ${part} order by wide <-> '${long(first)}' limit 1`
    for (const text of [search(1), search(2)]) cache.lift(shapeOf(text)!, (await parseQuery(text))[0]!.node, text, 1)
    expect(cache.find(shapeOf(search(7))!)?.places.lifted).toEqual([{ at: 1, negative: false }])
    expect(cache.find(shapeOf(search(7, 2))!)).toBeUndefined()
    for (const first of [4, 22, 31]) expect(await answer(search(first))).toContain(`\n${first}\n`)
  })

  test('a search that can use an index is planned for the table as it is then', async () => {
    const { ask } = embedded
    await ask('create table grown (id int primary key, v vector(2))')
    const search = (x: number) => ask(`select id from grown order by v <-> '[${x},0]' limit 1`)
    await search(1)
    await ask('create index grown_v on grown using hnsw (v vector_l2_ops)')
    await search(2)
    await ask('insert into grown select g, array[g, 0] from generate_series(1, 3000) g')
    const scans = async () => Number.parseInt(await ask("select pg_stat_get_numscans('grown_v'::regclass)"), 10)
    const before = await scans()
    expect([await search(3), await search(4)]).toEqual(['3\nSELECT 1', '4\nSELECT 1'])
    expect(await scans()).toBe(before + 2)
  })
})

test.each([
  "insert into spans (h, m) values ('5', '1:02') returning *",
  "insert into spans (h, plain) values ('5', '5'), ('6', '6') returning *",
  "update spans set many[1] = '5' returning *",
  "with made as (insert into spans (h) values ('5') returning h) table made",
  "select a from t where '2020-01-01 05:30Z' between d - 100 and ts order by a",
  "select a from t where '2020-01-01 05:00Z' not in (d, ts) order by a",
  'select a from t where s::int = nullif(20, 20)',
  "select a from t where 's1 ' in (c, s) order by a",
  "select a from t where s::int = 1 or 'all' = 'all' order by a",
])('a literal is no parameter in %s', same)

test('statements that come again in one string follow what stands between them', async () => {
  const thrice = "select v from again where v = '01'; table again;".repeat(3)
  const lines = await rolledBack(`create table again as select 1 as v; ${thrice}
    alter table again alter v type text; ${thrice}
    create schema other; set local search_path = other; create table again as select '01' as v from generate_series(1, 2); ${thrice}`)
  expect(lines.match(/(?<=SELECT )\d/g)!.join('')).toBe('1' + '111111' + '010101' + '2' + '222222')
})

describe('what drivers write', () => {
  const planOf = (sql: string) => {
    const shape = shapeOf(sql)!
    const lifted = session.path().cache.shapes.find(shape)
    return lifted && filled(session, lifted, shape)?.prepared
  }
  async function run(text: string): Promise<void> {
    for (let n = 11; n < 19; n++) {
      const sql = text.replaceAll('▯', `${n}`)
      expect(await rolledBack(sql)).toBe(await rolledBack(sql + AS_WRITTEN))
    }
  }

  test.each([
    "select b from t where ts = '2020-01-01T▯:00:00+00:00'::timestamptz limit 21",
    'select b from t where b = 50000000▯ or n = ▯.25 or f >  -▯.5e-3',
    "select b as größe from t where upper(s::text) = upper('ß▯') or a = ▯",
    "select count(*) from t /*traceparent='▯'*/",
    'select b from t where a = any (array[▯, 3]) order by a',
    "select b from t where (s, a) > ('s1', ▯) order by s, a limit 2 offset ▯",
    `insert into t (a, s, j, arr) values (▯,  E'a\\\\▯', '[▯]'::jsonb, array[▯]) on conflict (a) do update set s = '▯' returning *`,
    "update t set s = (case when a = ▯ then 'x▯' else null end)::text where a in (▯, 1) returning s",
    "insert into none select * from unnest(('{▯}')::int[], ('{x▯}')::text[]) returning *",
    `select a from t where j < '{"k": ▯}'::json::jsonb and s > lower(coalesce('S▯', '')) order by a`,
    "select set_config('app.tenant', '▯', true)",
    "select a from part where s = 'x' and a = ▯",
  ])('shares a plan: %s', async (text) => {
    await run(text)
    await expect.poll(() => planOf(text.replaceAll('▯', '20'))).toBeDefined()
  })

  test.each([
    "select a from part where s = 'x▯' and a > 0",
    "select b from t where j ->> 'k▯' = '1'",
    "select '▯'::interval hour",
    "select plainto_tsquery('english', repeat('the ', ▯))",
    'select a from none where a = ▯ / (▯ - 20)',
  ])('runs as it is written: %s', async (text) => {
    await run(text)
    expect(planOf(text.replaceAll('▯', '20'))).toBeUndefined()
  })

  test('a plan is given up when its table has grown', async () => {
    await answer('create table growing (a int) with (autovacuum_enabled = off)')
    await run('select from growing where a = ▯')
    expect(planOf('select from growing where a = 1')).toBeDefined()
    await answer('insert into growing select generate_series(1, 20000)')
    await expect.poll(() => planOf('select from growing where a = 1')).toBeUndefined()
  })

  test.each([
    ['date', 'timestamp', "insert into altered values ('2020-01-▯ 12:00') returning *"],
    ['real', 'float8', "select 1; insert into altered select '▯.123456789' returning *"],
    ['int', 'text', "select from altered where v = '▯'"],
  ])('a literal is read anew when %s becomes %s while it waits', async (from, to, text) => {
    await answer(`drop table if exists altered; create table altered (v ${from})`)
    await run(text)
    await embedded.ask(`begin; alter table altered alter v type ${to}`, 'other')
    const sql = text.replace('▯', '20')
    const waiting = answer(sql)
    await expect.poll(() => embedded.ask('select from pg_locks where not granted', 'other')).toContain('SELECT 1')
    await embedded.ask('commit', 'other')
    expect(await waiting).toBe(await answer(sql + AS_WRITTEN))
  })

  test("a role's statistics do not show another's comments", async () => {
    await answer('create role visitor; create extension if not exists pg_stat_statements')
    await run('select /* private */ abs(▯)')
    await answer('set role visitor')
    await answer('select /* own */ abs(1)')
    await answer('reset role')
    const shown = await answer("select query from pg_stat_statements where userid = 'visitor'::regrole")
    expect(shown).toContain('/* own */')
    expect(shown).not.toContain('private')
  })

  test('values that decide what else is computed stay', async () => {
    await answer(`create function all_if(k int) returns setof int stable language sql
      as 'select a from t where s::int = 1 or k > 0'`)
    await run('select * from all_if(▯)')
    await run('update none set a = case when ▯ = 18 then 1 / (▯ - 18) end')
    await run('select from none where a = coalesce(nullif(▯, 18), 1 / (▯ - 18))')
  })

  test.each(["in ('▯', '10')", "= any ('{▯}'::varchar[])", "= coalesce('▯', '')"])(
    'other partitions are not locked by %s',
    async (condition) => {
      await answer(`drop table if exists listed; create table listed (s varchar) partition by list (s);
        create table spared partition of listed for values in ('x'); create table rest partition of listed default`)
      const locks = "select from pg_locks where relation = 'spared'::regclass"
      for (let n = 11; n < 29; n++)
        expect(await rolledBack(`select from listed where s ${condition.replace('▯', `${n}`)}; ${locks}`)).toMatch(
          /SELECT 0$/,
        )
    },
  )

  test('a value that no variant tells apart stays where its column is skewed', async () => {
    await answer(`create table skewed (id int primary key, tenant varchar); create index on skewed (tenant);
      insert into skewed select g, case when g % 5 = 0 then g else 1 end from generate_series(1, 8000) g`)
    await answer('analyze skewed')
    const text = "select id from skewed where tenant = '▯'::varchar order by id limit 3"
    await run(text)
    expect(planOf(text.replace('▯', '1'))).toBeUndefined()
  })

  test('EXECUTE shares it too', async () => {
    const text = 'select b + 7 from t where a = %s'
    const body = `for i in 1..9 loop execute format('${text}', i) into n; total := total + n; end loop`
    expect(await answer(`do $$declare n int; total int := 0; begin ${body}; raise notice '%', total; end$$`)).toBe(
      '513\nDO',
    )
    expect(planOf(text.replace('%s', '20'))).toBeDefined()
  })

  test('texts with parameters share a plan if they differ in a last comment alone', async () => {
    const parsed = async (sql: string) => {
      await session.parse('', sql, [])
      return session.prepared.get('')!.statement.prepared
    }
    expect(await parsed("select $1::int /*t='1'*/")).toBe(await parsed("select $1::int /*t='2'*/"))
    expect(await parsed("select '/*', 1 -- */")).not.toBe(await parsed("select '/*', 2 -- */"))
  })
})

describe('a string of familiar statements', () => {
  const isFamiliar = (sql: string): boolean => familiarPieces(sql, session.path().cache) !== undefined

  test('needs no grammar, whatever its values', async () => {
    const text = (n: number) =>
      `begin; set local app.tenant = '${n};'; select b, current_setting('app.tenant') from t where a = ${n}; commit;`
    for (let n = 1; n < 8; n++) await answer(text(n))
    expect(isFamiliar(text(33))).toBe(true)
    expect(await answer(text(33))).toContain('330|33;')
  })

  test('runs none of them where one is faulty, and tells the place in the whole string', async () => {
    const text = (value: string, end: string) => `select 'é'; select b from t where a = '${value}'; ${end}`
    for (let n = 1; n < 8; n++) await answer(text(`${n}`, 'reset work_mem'))
    expect(isFamiliar(text('x', 'reset work_mem'))).toBe(true)
    expect(await answer(text('x', 'reset work_mem'))).toMatch(/\n22P02 .* at 39 /)
    expect(await answer(text('9', 'reset a b'))).toMatch(/^42601 .* at 52 /)
  })

  test.each([
    'select 1 -- ; select 2',
    'select 1 /* ; select 2; select 1 */',
    'set app.a = $$; select 2; set app.a = $$',
    `set app.a = E'\\'; select 2; set app.a = \\''`,
    'set app.a = "; select 2; set app.a = "',
    'select 1;\u00a0select 2',
  ])('is not seen in %s', async (sql) => {
    for (const known of ['select 1', 'select 1 -- ', 'select 2']) await answer(known)
    expect(isFamiliar('select 1; select 2')).toBe(true)
    expect(isFamiliar(sql)).toBe(false)
  })
})
