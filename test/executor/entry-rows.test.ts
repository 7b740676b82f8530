/** Rows that are made of an index's entries are those that the table has. */
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

/** From numeric on, keys do not tell all. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  bool: ['t', 'f'],
  int2: ['-32768', '-1', '0', '255', '32767'],
  int4: ['-2147483648', '-1', '0', '256', '2147483647'],
  int8: ['-9223372036854775808', '-9007199254740992', '-1', '4294967296', '9223372036854775807'],
  date: ['-infinity', '1999-12-31', '2024-02-29', 'infinity'],
  timestamp: ['-infinity', '0001-01-01', '2024-02-29 01:02:03.456789', 'infinity'],
  timestamptz: ['-infinity', '1970-01-01 Z', '9999-01-01 Z', 'infinity'],
  uuid: ['0'.repeat(32), '0001'.repeat(8), '00ff'.repeat(8), 'fffe'.repeat(8)],
  text: ['', '\u0001', 'a', 'a ', 'ÿ', '🦊', 'long '.repeat(200)],
  'varchar(9)': ['', 'ab', 'é'],
  label: ['x', 'ü'],
  numeric: ['1', '1.00', '-5'],
  float8: ['0', '-0', 'NaN'],
  bpchar: ['a', 'a  '],
  interval: ['1 day', '24 hours'],
  citext: ['a', 'A'],
  'text collate blind': ['e', 'E', 'é'],
}
const COLUMNS = ['c0', 'c1', 'c2', 'c3', 'c4', 'c5', 'c6', 'c7', 'c8']

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await run(`create domain label as text; create extension citext;
    create collation blind (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
    set enable_seqscan = off; set enable_bitmapscan = off`)
})
afterAll(() => db.close())

async function run(text: string): Promise<string> {
  const answer = await db.ask(text)
  expect(answer).not.toMatch(/error/i)
  return answer
}

const sorted = async (query: string) => (await run(query)).split('\n').sort()

const nine = <T>(each: fc.Arbitrary<T>) => fc.array(each, { minLength: 9, maxLength: 9 })
const cases = fc.record({
  types: nine(fc.constantFrom(...Object.keys(VALUES), 'text', 'text', 'uuid', 'uuid', 'int8')),
  orders: nine(fc.constantFrom('', 'desc', 'nulls first', 'desc nulls last')),
  indexed: fc.shuffledSubarray(COLUMNS, { minLength: 1, maxLength: 3 }),
  primary: fc.shuffledSubarray(COLUMNS, { maxLength: 2 }),
  isUnique: fc.boolean(),
})

test('of any types, directions and primary keys', async () =>
  await fc.assert(
    fc.property(cases, async ({ types, orders, indexed, primary, isUnique }) => {
      const values = types.map((type, i) => {
        const choices = VALUES[type]!.map((value) => `'${value}'`)
        const count = choices.length + (primary.includes(COLUMNS[i]!) ? 0 : 1)
        return `(array[${choices}])[1 + abs(hashint4(g * 9 + ${i})) % ${count}]::${type}`
      })
      await run(`drop table if exists t;
        create table t (gone text, k int, ${types.map((type, i) => `c${i} ${type}`)}, id int
          ${primary.length > 0 ? `, primary key (${primary}, id)` : ''});
        alter table t drop gone;
        create ${isUnique ? 'unique' : ''} index asked on t (k, ${indexed.map((name, i) => `${name} ${orders[i]}`)});
        insert into t select g % 2, ${values}, g from generate_series(1, 60) g on conflict do nothing`)
      const held = [...indexed, ...primary]
      for (const columns of [...held, `${indexed}`, `${held}, id`]) {
        const query = `select row(${columns})::text from t where`
        expect(await run(`explain ${query} k = 1`)).toContain('using asked')
        expect(await sorted(`${query} k = 1`)).toEqual(await sorted(`${query} k + 0 = 1`))
      }
    }),
    { numRuns: 60, seed: 1 },
  ))

test('over many pages, in joins, of added columns and beside own writes', async () => {
  await run(`create table wide (id int primary key, k int, note text);
    insert into wide select g, g % 5, 'n' || g from generate_series(1, 3000) g;
    alter table wide add tag text default 'old';
    update wide set tag = nullif('é' || id % 7, 'é3') where id % 2 = 0;
    create index on wide (k, upper(note), tag); create index on wide (k, tag, id)`)
  const queries = (k: string) => [
    `select tag, sum(id) from wide where ${k} > 0 group by tag`,
    `select id from wide where ${k} in (1, 3) and tag like '%5'`,
    `select id, tag from wide where ${k} = 2 order by tag desc, id desc offset 450 limit 9`,
    `select id, (select max(b.id) from wide b where b.${k} = a.id % 4 and b.tag = a.tag) from wide a where ${k} = 1 and id % 99 = 0`,
  ]
  for (const change of ['begin', "update wide set id = -id, tag = 'new' where id % 9 = 0", 'commit']) {
    await run(change)
    for (const [i, query] of queries('k').entries())
      expect(await sorted(query)).toEqual(await sorted(queries('k + 0')[i]!))
  }
})

test('of two indexes, the one that covers a query is taken', async () => {
  await run(`create table orders (id int primary key, customer int, cents int, day date);
    create index by_day on orders (customer, day); create index by_cents on orders (customer, cents)`)
  for (const column of ['day', 'cents'])
    expect(await run(`explain select ${column} from orders where customer = 1`)).toContain(`using by_${column}`)
})
