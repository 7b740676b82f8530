/** Programs in which rows trade their primary keys between a statement's snapshot and its work on them. It waits at row 0 meanwhile. */
import type { Program, Step } from './program.ts'
import { type Chance, chance } from './random.ts'

const STATEMENTS = [
  'update t set v = v + 100',
  'update t set id = id + 10',
  'update t set id = id - 1',
  'update t set id = id + 1 where id in (0, 2, 3)',
  'update t set id = case when id > 0 then id + 1 else id end',
  'update t set v = v + 100 from generate_series(1, 2)',
  'delete from t',
  'delete from t where id % 2 = 0',
  'delete from t using generate_series(1, 2)',
  'select * from t order by id for update',
  'select * from t order by id for share',
  'select * from t order by id for key share',
  'merge into t using generate_series(0, 4) g on name = g * 10 when matched then update set v = v + 100',
  'merge into t using generate_series(0, 4) g on id = g when matched then update set v = v + 100 when not matched then insert values (g, -g, 0, 2)',
  'with first as (update t set v = v + 100 where name < 30 returning id) update t set v = v + 1000 where (select count(*) from first) > 0',
  'with gone as (delete from t returning *) insert into t select id + 1, name, v + 100, p from gone order by id',
  'delete from p where id = 1',
  'update p set id = 7 where id = 1',
]

/** Each changes one row, and none fails. */
function changes(by: Chance): string[] {
  const [used, free] = [
    [1, 2, 3, 4],
    [5, 6],
  ]
  const take = (keys: number[]): number => keys.splice(by.below(keys.length), 1)[0]!
  return Array.from({ length: 1 + by.below(5) }, (_, at) => {
    const kind = by.pick(['move', 'move', 'move', 'delete', 'update', 'insert'])
    if (kind === 'update' || used.length < 2 || free.length === 0)
      return `update t set v = v + 1 where id = ${by.pick(used)}`
    const [from, to] = [kind === 'insert' ? undefined : take(used), kind === 'delete' ? undefined : take(free)]
    if (from !== undefined) free.push(from)
    if (to !== undefined) used.push(to)
    if (kind === 'insert') return `insert into t values (${to}, ${100 + at}, 0, 2)`
    return kind === 'delete' ? `delete from t where id = ${from}` : `update t set id = ${to} where id = ${from}`
  })
}

/** So many seeds in a row share a schema. */
const SCHEMA_SEEDS = 40

function setUp(by: Chance): string[] {
  const isPartitioned = by.percent(20)
  const action = by.pick(['cascade', 'set null'])
  return [
    'create table p (id int primary key)',
    `create table t (id int primary key, name int, v int, p int references p on delete ${action} on update cascade)${isPartitioned ? ' partition by list (id); create table u partition of t default' : ''}`,
    `create ${isPartitioned ? '' : 'unique '}index on t (name)`,
    ...(by.percent(30)
      ? [
          "create function same() returns trigger language plpgsql as 'begin return coalesce(new, old); end'; create trigger same before update or delete on t for each row execute function same()",
        ]
      : []),
    'insert into p values (1), (2)',
    'insert into t select g, g * 10, 0, 1 from generate_series(0, 4) g',
  ]
}

export function reusingKeys(seed: number): Program {
  const by = chance(seed)
  const of = (session: number, ...statements: string[]): Step[] => statements.map((sql) => ({ session, sql }))
  const statement = by.pick(STATEMENTS)
  // A row that one transaction changes twice would wait for its parent.
  const isOneTransaction = !/^\w+ (from )?p /.test(statement) && by.percent(60)
  const others = changes(by)
  const meanwhile = of(3, ...(isOneTransaction ? [others.join('; ')] : others))
  const steps = by.percent(25)
    ? [...of(2, 'begin isolation level repeatable read', 'select 1'), ...meanwhile, ...of(2, statement)]
    : [
        ...of(1, 'begin', 'select 1 from t where id = 0 for update'),
        ...of(2, 'begin', statement),
        ...meanwhile,
        ...of(1, 'commit'),
      ]
  return {
    name: `Keys are used again, ${seed}`,
    setUp: setUp(chance(Math.floor(seed / SCHEMA_SEEDS))),
    steps: [...steps, ...of(1, 'select name from t order by id for update skip locked'), ...of(2, 'commit')],
    lastLook: ['select * from t order by id', 'select * from t where name in (0, 10, 20, 30, 40) order by name'],
  }
}
