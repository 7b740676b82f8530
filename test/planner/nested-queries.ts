/**
 * Queries inside each other, of integers alone, in which every place may read every column that SQL lets it see: conditions of joins,
 * subqueries in FROM, VALUES, groups, windows, LIMIT. Their rows do not depend on a plan.
 */
import { chance } from '../concurrency/random.ts'

const filled = (name: string, rows: number, key = 'primary key') => `
  create table ${name} (id int ${key}, a int, b int);
  insert into ${name} select i, nullif(i * 7 % ${Math.max(5, rows >> 1)}, 3), nullif(i % 4, 0) from generate_series(1, ${rows}) i;`

/** Some rules wait for a table as long as `long`. */
export const TABLES = `
  ${filled('t', 7)} ${filled('u', 5)} ${filled('heap', 4, '')} ${filled('empty', 0)} ${filled('long', 5200)} ${filled('guarded', 8)}
  create index on t (a); create index on long (a); create index on guarded (b, a);
  create table parted (like t) partition by list (b); create index on parted (a);
  create table one partition of parted for values in (1); create table rest partition of parted default; insert into parted table t;
  create view joined as select t.id, u.a, coalesce(u.b, 2) as b from t left join u on u.id = t.a;
  create function after(n int) returns setof t language sql stable as 'select * from t where a > n';
  create sequence ids start 100;
  create role reader; grant select on guarded to reader; alter table guarded enable row level security;
  create policy some_rows on guarded using (id <> 2 and exists (select where a is distinct from 4));
  create view allowed as table guarded; alter view allowed owner to reader;
  analyze`

const SOURCES = [
  't',
  't',
  't',
  't',
  'u',
  'u',
  'u',
  'heap',
  'heap',
  'parted',
  'parted',
  'joined',
  'joined',
  'allowed',
  'allowed',
  'empty',
]
const COLUMNS = ['id', 'a', 'b']

interface Scope {
  /** Of this query, and of those around it. */
  readonly own: readonly string[]
  readonly outer: readonly string[]
  readonly ctes: readonly string[]
}
interface Item {
  readonly text: string
  readonly columns: readonly string[]
}

export const nestedQuery = (seed: number): string => new Writer(seed).statement()

class Writer {
  readonly #chance: ReturnType<typeof chance>
  #names = 0
  #subqueriesLeft: number
  #mayBeLong: boolean

  constructor(seed: number) {
    this.#chance = chance(seed)
    this.#subqueriesLeft = this.#one(1, 2, 3, 4, 6)
    this.#mayBeLong = this.#one(true, false, false)
  }

  #one<T>(...all: T[]): T {
    return this.#chance.pick(all)
  }

  /** One of `plain`, or while there are subqueries left, of `nested` too. */
  #either<T>(plain: readonly (() => T)[], nested: readonly (() => T)[]): T {
    const make = this.#one(...plain, ...(this.#subqueriesLeft > 0 ? nested : []))
    if (nested.includes(make)) this.#subqueriesLeft--
    return make()
  }

  statement(): string {
    const none: Scope = { own: [], outer: [], ctes: [] }
    const target = { ...none, own: COLUMNS.map((column) => `t.${column}`) }
    const withOthers = (make: (from: string, where: string) => string) => {
      const { text, columns } = this.#item(none)
      return make(text, this.#condition({ ...target, own: [...target.own, ...columns] }))
    }
    const select = () => this.#query(none, 2)
    return this.#one(
      ...Array.from({ length: 9 }, () => select),
      () => `update t set b = ${this.#value(target)} where ${this.#condition(target)} returning id, b`,
      () => withOthers((from, where) => `update t set b = 9 from ${from} where ${where} returning t.id`),
      () => `insert into heap ${this.#query(none, 3)} returning *`,
      () =>
        withOthers(
          (from, on) =>
            `merge into t using ${from} on ${on} when matched then do nothing when not matched then insert values (nextval('ids'))`,
        ),
      () => withOthers((from, where) => `select t.id from t, ${from} where ${where} for update of t`),
      () => withOthers((from, where) => `delete from t using ${from} where ${where} returning t.id`),
    )()
  }

  #query(around: Scope, width: number): string {
    const scope = { ...around, own: [], outer: [...around.outer, ...around.own] }
    const select = () => this.#select(scope, width)
    const positions = Array.from({ length: width }, (_, i) => `${i + 1} ${this.#one('', 'desc')}`)
    return this.#either(
      [
        ...Array.from({ length: 9 }, () => select),
        () => `${select()} order by ${positions} limit ${this.#one('1', '3', '2 offset 1', this.#column(scope))}`,
      ],
      [
        () => `(${select()}) ${this.#one('union', 'union all', 'union all', 'except', 'intersect all')} (${select()})`,
        () => {
          const name = `w${this.#names++}`
          const own = COLUMNS.map((column) => `${name}.${column}`)
          const { text, columns } = this.#item(scope, 0)
          const step = { ...scope, own: [...own, ...columns] }
          const next = `select ${this.#column(step)}, ${name}.a, ${this.#one(...step.own)} from ${name}, ${text} where ${this.#condition(step)}`
          return `with recursive ${name} (${COLUMNS}) as ((${this.#select(scope, 3)}) union ${next}) ${this.#select({ ...scope, ctes: [...scope.ctes, name] }, width)}`
        },
        () => {
          const name = `w${this.#names++}`
          const cte = `${name} (${COLUMNS}) as ${this.#one('', '', 'materialized', 'not materialized')} (${this.#select(scope, 3)})`
          return `with ${cte} ${this.#select({ ...scope, ctes: [...scope.ctes, name] }, width)}`
        },
      ],
    )
  }

  #select(around: Scope, width: number): string {
    const first = this.#item(around)
    const items = this.#one(0, 0, 0, 1) === 0 ? [first] : [first, this.#item({ ...around, own: first.columns })]
    const scope = { ...around, own: items.flatMap(({ columns }) => columns) }
    const own = () => this.#one(...scope.own)
    const list = (make: () => string) => Array.from({ length: width }, make).join(', ')
    const conditions = Array.from({ length: this.#one(0, 1, 1, 1, 1, 2) }, () => this.#condition(scope))
    const rest = `from ${items.map(({ text }) => text).join(', ')} where ${conditions.join(' and ') || 'true'}`
    const plain = () => `select ${list(() => this.#value(scope))} ${rest}`
    const window = () => `${this.#one('rank()', `sum(${own()})`)} over (partition by ${own()} order by ${own()})::int`
    const grouped = (key: string | undefined) => {
      const keys = { ...around, own: key === undefined ? [] : [key] }
      const part = () =>
        this.#one(
          () => this.#aggregate(scope),
          () => this.#value(keys),
        )()
      const group = key === undefined ? '' : `group by ${this.#one(key, key, key, `rollup (${key})`)}`
      const having = this.#one(
        () => '',
        () => '',
        () => `having ${part()} > ${part()}`,
      )()
      return `select ${list(part)} ${rest} ${group} ${having}`
    }
    return this.#one(
      ...Array.from({ length: 7 }, () => plain),
      () => `select distinct ${list(() => this.#value(scope))} ${rest}`,
      () => `select ${list(() => this.#one(window, own)())} ${rest}`,
      () =>
        `select ${list(() => this.#value(around))} where ${around.outer.length > 0 ? this.#condition({ ...around, own: around.outer }) : 'true'}`,
      () => `select ${list(() => this.#one(own, () => `generate_series(1, ${own()} % 3)`)())} ${rest}`,
      () => {
        const [key, shown] = [own(), Array.from({ length: width }, own)]
        return `select * from (select distinct on (${key}) ${shown.map((column, i) => `${column} c${i}`)} ${rest} order by ${key}, ${shown}) d`
      },
      () => grouped(own()),
      () => grouped(undefined),
    )()
  }

  /** `scope.own`: what it may read laterally. */
  #item(scope: Scope, joins = 2): Item {
    const named = (source: string): Item => {
      const name = `r${this.#names++}`
      return { text: `${source} ${name} (${COLUMNS})`, columns: COLUMNS.map((column) => `${name}.${column}`) }
    }
    const table = () => {
      const source = this.#one(...SOURCES, ...scope.ctes, ...scope.ctes, ...scope.ctes)
      if (!this.#mayBeLong || this.#one(true, false)) return named(source)
      this.#mayBeLong = false
      return named('long')
    }
    const row = () => `(${COLUMNS.map(() => this.#column(scope))})`
    return this.#either(
      [
        ...Array.from({ length: 7 }, () => table),
        () => named(this.#one(`lateral (values ${row()}, ${row()})`, `after(${this.#column(scope)})`)),
        () => {
          const name = `r${this.#names++}`
          const sides = [0, 1].map(() => this.#one(...SOURCES, ...scope.ctes))
          const text = `(${sides[0]} x (id, a, c) ${this.#one('', 'left', 'right', 'full')} join ${sides[1]} y (d, a, b) using (a)) ${name}`
          return { text, columns: COLUMNS.map((column) => `${name}.${column}`) }
        },
        ...Array.from({ length: 2 * joins }, () => () => this.#join(scope, joins - 1)),
      ],
      [() => named(`(${this.#query({ ...scope, own: [] }, 3)})`), () => named(`lateral (${this.#query(scope, 3)})`)],
    )
  }

  #join(scope: Scope, joins: number): Item {
    const kind = this.#one('', '', '', 'left', 'left', 'left', 'right', 'full')
    const left = this.#item(scope, joins)
    const isLateral = kind === '' || kind === 'left'
    const right = this.#item(isLateral ? { ...scope, own: [...scope.own, ...left.columns] } : scope, joins)
    const columns = [...left.columns, ...right.columns]
    const equality = `${this.#one(...left.columns)} = ${this.#one(...right.columns)}`
    const more = () => this.#condition({ ...scope, own: columns })
    const on = this.#one(
      () => equality,
      () => `${equality} and ${more()}`,
      ...(kind === 'full' ? [] : [more]),
    )()
    return { text: `(${left.text} ${kind} join ${right.text} on ${on})`, columns }
  }

  #condition(scope: Scope): string {
    const [value, condition] = [() => this.#value(scope), () => this.#condition(scope)]
    const own = () => this.#one(...scope.own)
    const not = () => this.#one('', 'not')
    return this.#either(
      [
        () => `${own()} = ${this.#column({ ...scope, own: scope.outer.length > 0 ? [] : scope.own })}`,
        () => `${own()} = ${value()}`,
        () => `${value()} ${this.#one('<', '>=', '<>', 'is distinct from')} ${value()}`,
        () => `${value()} ${this.#one('<', '>=', '<>')} ${value()}`,
        () => `${value()} is ${not()} null`,
        () => `${own().replace(/\..*/, '')} is ${not()} null`,
        () => `${own()}::${this.#one('bigint', 'numeric', 'float8')} = ${value()}`,
        () => `(${own()}, ${value()}) ${this.#one('<', '>=', '=')} (${value()}, ${value()})`,
        () => `(${condition()}) is ${this.#one('not true', 'false', 'unknown')}`,
        () => `${own()} ${not()} in (${value()}, ${value()})`,
        () => `${this.#one('', '', 'not')} (${condition()} ${this.#one('or', 'or', 'and')} ${condition()})`,
      ],
      [
        ...['', '', 'not', 'not'].map((not) => () => `${not} exists (${this.#query(scope, 1)})`),
        () => `${value()} in (${this.#query(scope, 1)})`,
        () => `${value()} ${this.#one('not in', '< any', '>= all')} (${this.#query(scope, 1)})`,
        () => `(${value()}, ${value()}) ${not()} in (${this.#query(scope, 2)})`,
      ],
    )
  }

  #value(scope: Scope): string {
    const column = () => this.#column(scope)
    return this.#either(
      [
        ...Array.from({ length: 9 }, () => column),
        () => `coalesce(${column()}, ${column()})`,
        () => `(${column()} + 1)`,
      ],
      [
        () => {
          const around = { ...scope, own: [], outer: [...scope.outer, ...scope.own] }
          const { text, columns } = this.#item(around)
          const inner = { ...around, own: columns }
          return `(select ${this.#aggregate(inner)} from ${text} where ${this.#condition(inner)})`
        },
        () => `cardinality(array(${this.#query(scope, 1)}))`,
        () =>
          `case when ${this.#condition(scope.own.length > 0 ? scope : { ...scope, own: ['2'] })} then ${column()} else 2 end`,
        () => `(select * from (${this.#query(scope, 1)}) s order by 1 limit 1)`,
      ],
    )
  }

  #aggregate({ own }: Scope): string {
    const column = this.#one(...own)
    return `${this.#one('count(*)', `count(distinct ${column})`, `min(${column})`, `max(${column})`, `sum(${column} % 3)`)}::int`
  }

  #column({ own, outer }: Scope): string {
    const from = this.#one(own, own, own, outer, outer, [])
    return this.#one(
      ...(from.length > 0 ? from : own.length > 0 && from === outer ? own : ['1', '2', '2', '3', '3', '(null::int)']),
    )
  }
}
