/**
 * Makes a program from a seed: parents `a`, children `b`, a log `c`, functions and a view over them, and two to four
 * sessions whose statements meet in a few rows.
 */
import type { Program, Step } from './program.ts'
import { type Chance, chance } from './random.ts'

/** A weighted choice: the list is the design. */
type Menu<T = string> = readonly (readonly [weight: number, make: (by: Chance) => T])[]

const ROWS = 3

function order<T>(by: Chance, menu: Menu<T>): T {
  let at = by.below(menu.reduce((sum, [weight]) => sum + weight, 0))
  for (const [weight, make] of menu) {
    if (at < weight) return make(by)
    at -= weight
  }
  throw new Error('a menu is never empty')
}

// ── The schema ───────────────────────────────────────────────────────────────────────────────────────────────────

const ACTIONS = ['', '', ' on delete cascade', ' on delete set null', ' on delete set default', ' on delete restrict']
const UPDATE_ACTIONS = ['', '', ' on update cascade', ' on update set null', ' on update restrict']

function setUp(by: Chance): string[] {
  const extra = by.pick(['', '', ', check (v < 40)', ', unique (v)'])
  const deferred = by.percent(15) ? ' deferrable initially deferred' : ''
  const reference = `references a${by.pick(['', '', ' (k)'])}${by.pick(ACTIONS)}${by.pick(UPDATE_ACTIONS)}${deferred}`
  const isOfKey = !reference.includes('(k)')
  const parent = (i: number) => (isOfKey ? i : i * 10)
  return [
    `create table a (id int primary key, k int unique, v int${extra})`,
    ...(by.percent(20) ? ['create unique index a_part on a (v) where k > 10'] : []),
    ...(by.percent(20) ? ['create index a_v on a (v)'] : []),
    `create table b (id int primary key, a int default 1 ${reference}, v int)`,
    ...(by.percent(30) ? ['create index b_a on b (a)'] : []),
    'create table c (id int primary key, v int)',
    `insert into a values ${list(ROWS, (i) => `(${i}, ${i * 10}, ${i})`)}`,
    `insert into b values ${list(ROWS, (i) => `(${i}, ${by.percent(20) ? 'null' : parent(1 + by.below(ROWS))}, ${i})`)}`,
    `create view w as select id, k, v from a where v < 20${by.pick(['', ' with check option'])}`,
    "create function get(int) returns int language sql as 'select v from a where id = $1'",
    "create function add(int, int) returns int language sql as 'update a set v = v + $2 where id = $1 returning v'",
    "create function hold(int) returns int language sql as 'select v from a where id = $1 for update'",
    "create function put(int, int) returns int language sql as 'insert into a values ($1, $1 * 10, $2) on conflict (id) do update set v = a.v + $2 returning v'",
  ]
}

const list = (count: number, text: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => text(i + 1)).join(', ')

// ── Pieces of statements ─────────────────────────────────────────────────────────────────────────────────────────

const id = (by: Chance): string => `${1 + by.below(ROWS)}`
const anyId = (by: Chance): string => `${1 + by.below(ROWS + 2)}`
const value = (by: Chance): string => `${by.below(8)}`
const table = (by: Chance): string => by.pick(['a', 'a', 'a', 'b', 'c'])

const WHERE: Menu = [
  [6, (by) => `id = ${id(by)}`],
  [2, (by) => `id in (${id(by)}, ${id(by)})`],
  [2, (by) => `id <= ${id(by)}`],
  [1, (by) => `id > ${id(by)}`],
  [2, (by) => `id = ${id(by)} and v < ${value(by)}`],
  [1, (by) => `id > 0 and v = ${value(by)}`],
]
const where = (by: Chance): string => order(by, WHERE)

const LOCKS = ['for update', 'for update', 'for no key update', 'for share', 'for key share']
const lock = (by: Chance): string => `${by.pick(LOCKS)}${by.pick(['', '', '', '', ' nowait', ' skip locked'])}`

const SET: Menu = [
  [5, () => 'v = v + 1'],
  [3, (by) => `v = ${value(by)}`],
  [1, () => 'v = v * 2'],
]
const KEYS: Menu = [
  [2, (by) => `id = ${anyId(by)}`],
  [1, () => 'id = id + 3'],
  [1, (by) => `k = ${anyId(by)}0`],
  [1, () => 'k = k + 1'],
]

/** An expression that reads a row of `a`, mostly with a lock. */
const LOCKING: Menu = [
  [4, (by) => `id in (select id from a where ${where(by)} ${lock(by)})`],
  [2, (by) => `id = (select id from a where id = ${id(by)} ${lock(by)})`],
  [2, (by) => `id <= ${id(by)} and exists (select 1 from a where id = ${id(by)} ${lock(by)})`],
  [2, (by) => `id = any (array(select id from a where ${where(by)} ${lock(by)}))`],
]

// ── Statements ───────────────────────────────────────────────────────────────────────────────────────────────────

const returning = (by: Chance): string => by.pick(['', '', ' returning *'])

const STATEMENTS: Menu = [
  [6, (by) => `select * from ${table(by)} where ${where(by)}`],
  [2, () => 'select count(*), sum(v) from a'],
  [8, (by) => `select * from ${table(by)} where ${where(by)} order by id ${lock(by)}`],
  [2, (by) => `select * from a where ${order(by, LOCKING)}`],
  [
    1,
    (by) =>
      `select a.id, b.id from a join b on b.a = a.id where a.id = ${id(by)} order by b.id ${lock(by)} of ${by.pick(['a', 'b'])}`,
  ],
  [14, (by) => `update ${table(by)} set ${order(by, SET)} where ${where(by)}${returning(by)}`],
  [4, (by) => `update a set ${order(by, KEYS)} where id = ${id(by)}${returning(by)}`],
  [6, (by) => `update a set ${order(by, SET)} where ${order(by, LOCKING)}${returning(by)}`],
  [
    2,
    (by) => `update a set v = b.v + a.v from b where b.a = a.id and b.id = ${id(by)}${by.pick(['', ' returning a.*'])}`,
  ],
  [3, (by) => `update b set a = ${anyId(by)} where id = ${id(by)}`],
  [2, (by) => `update w set ${order(by, SET)} where ${where(by)}${returning(by)}`],
  [6, (by) => `delete from ${table(by)} where ${where(by)}${returning(by)}`],
  [2, (by) => `delete from a where ${order(by, LOCKING)}${returning(by)}`],
  [4, (by) => `insert into a values (${anyId(by)}, ${anyId(by)}0, ${value(by)})${returning(by)}`],
  [4, (by) => `insert into b values (${anyId(by)}, ${anyId(by)}, ${value(by)})${returning(by)}`],
  [2, (by) => `insert into c select id, v from a where ${where(by)}`],
  [
    4,
    (by) =>
      `insert into a values (${anyId(by)}, ${anyId(by)}0, ${value(by)}) on conflict ${by.pick(['', '(id) ', '(k) '])}do nothing${returning(by)}`,
  ],
  [
    5,
    (by) =>
      `insert into a values (${anyId(by)}, ${anyId(by)}0, ${value(by)}) on conflict (${by.pick(['id', 'id', 'k'])}) do update set v = a.v + excluded.v${by.pick(['', '', ` where a.v < ${value(by)}`])}${returning(by)}`,
  ],
  [
    2,
    (by) =>
      `with x as (select id from a where ${where(by)} ${lock(by)}) update a set ${order(by, SET)} from x where a.id = x.id${by.pick(['', ' returning a.*'])}`,
  ],
  [2, (by) => `with x as (update a set ${order(by, SET)} where ${where(by)} returning id, v) select * from x`],
  [2, (by) => `with x as (delete from a where id = ${id(by)} returning id, v) insert into c select * from x`],
  [
    3,
    (by) =>
      `merge into a using (values (${anyId(by)}, ${value(by)})) s (id, v) on a.id = s.id when matched${by.pick(['', ` and a.v < ${value(by)}`])} then ${by.pick(['update set v = a.v + s.v', 'delete'])} when not matched then insert values (s.id, s.id * 10, s.v)`,
  ],
  [
    5,
    (by) =>
      by.pick([
        `select get(${id(by)})`,
        `select add(${id(by)}, 1)`,
        `select hold(${id(by)})`,
        `select put(${anyId(by)}, 1)`,
      ]),
  ],
  [1, (by) => `update a set v = get(${id(by)}) where id = ${id(by)}`],
]

/** What changes tables, or holds them whole. */
const MODES = [
  'access share',
  'row share',
  'row exclusive',
  'share update exclusive',
  'share',
  'share row exclusive',
  'exclusive',
  'access exclusive',
]
const DEFINITIONS: Menu = [
  [8, (by) => `lock table ${table(by)} in ${by.pick(MODES)} mode${by.pick(['', '', ' nowait'])}`],
  [3, (by) => `truncate ${by.pick(['c', 'c', 'b', 'a cascade'])}`],
  [2, (by) => `alter table ${table(by)} add column if not exists n int default ${value(by)}`],
  [1, (by) => `alter table ${table(by)} drop column if exists n`],
  [1, (by) => `alter table ${table(by)} alter v set default ${value(by)}`],
  [1, (by) => `alter table ${table(by)} alter v type bigint`],
  [1, (by) => `alter table a add constraint small check (v < ${10 + by.below(30)})`],
  [1, () => 'alter table b drop constraint if exists b_a_fkey'],
  [1, () => 'alter table b add constraint b_again foreign key (a) references a'],
  [2, (by) => `create index if not exists ${by.pick(['a_more on a (v)', 'c_more on c (v)'])}`],
  [1, () => 'create unique index if not exists a_one on a (v)'],
  [1, () => 'drop index if exists a_more'],
  [1, () => 'drop table if exists c'],
  [1, () => 'alter table c rename to d'],
  [1, () => 'create or replace view w as select id, k, v from a where v < 30'],
]

const ADVISORY: Menu = [
  [3, (by) => `select pg_advisory_xact_lock(${id(by)})`],
  [1, (by) => `select pg_advisory_xact_lock_shared(${id(by)})`],
  [1, (by) => `select pg_try_advisory_xact_lock(${id(by)})`],
]

// ── Sessions ─────────────────────────────────────────────────────────────────────────────────────────────────────

const LEVELS = ['', '', '', '', ' isolation level repeatable read', ' isolation level serializable']

/** Statements that belong together, for a transaction. */
const PARTS: Menu<string[]> = [
  [40, (by) => [order(by, STATEMENTS)]],
  [3, (by) => [order(by, DEFINITIONS)]],
  [1, (by) => [order(by, ADVISORY)]],
  [3, savepoint],
  [2, cursor],
  [4, replacement],
]

/** New rows under the keys of deleted ones. */
function replacement(by: Chance): string[] {
  const [name, from] = [by.pick(['a', 'b']), 1 + by.below(ROWS)]
  const to = from + by.below(3)
  const second = name === 'a' ? 'g * 10' : id(by)
  return [
    `delete from ${name} where id between ${from} and ${to}`,
    `insert into ${name} select g, ${second}, g + 10 from generate_series(${from}, ${to}) g`,
  ]
}

function savepoint(by: Chance): string[] {
  const inner = Array.from({ length: 1 + by.below(2) }, () => order(by, STATEMENTS))
  return ['savepoint s', ...inner, by.pick(['rollback to s', 'rollback to s', 'release s'])]
}

function cursor(by: Chance): string[] {
  const write = by.pick(['update a set v = v + 1 where current of q', 'delete from a where current of q'])
  return [
    `declare q cursor for select * from a where ${where(by)} order by id${by.pick(['', ` ${lock(by)}`])}`,
    'fetch 1 from q',
    ...by.pick([[], [order(by, STATEMENTS)], [write]]),
    ...by.pick([[], ['fetch all from q']]),
    'close q',
  ]
}

function session(by: Chance): string[] {
  const length = 1 + by.below(6)
  if (by.percent(20)) return Array.from({ length }, () => order(by, by.percent(94) ? STATEMENTS : DEFINITIONS))
  const parts = Array.from({ length }, () => order(by, PARTS)).flat()
  return [`begin${by.pick(LEVELS)}`, ...parts, by.percent(80) ? 'commit' : 'rollback']
}

/** So many seeds in a row share a schema, which then need not be made anew. */
const SCHEMA_SEEDS = 20

export function generate(seed: number): Program {
  const schema = setUp(chance(Math.floor(seed / SCHEMA_SEEDS)))
  const by = chance(seed)
  const sessions = Array.from({ length: by.pick([2, 2, 3, 3, 4]) }, () => session(by))
  const steps: Step[] = []
  for (;;) {
    const open = sessions.flatMap((statements, i) => (statements.length > 0 ? [i] : []))
    if (open.length === 0) break
    const at = by.pick(open)
    steps.push({ session: at + 1, sql: sessions[at]!.shift()! })
  }
  const lastLook = ['a', 'b', 'c'].map((name) => `select * from ${name} order by id`)
  return { name: `${seed}`, setUp: schema, steps, lastLook }
}
