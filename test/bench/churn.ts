/** Small tables whose rows come and go. What earlier transactions have left behind must not slow the later ones. */
export const CHURN = [
  {
    name: 'a queue: insert, and delete the oldest',
    tables: `create table bench_churn (id bigserial primary key, payload text);
      insert into bench_churn (payload) select 'a job' from generate_series(1, 100)`,
    script: `insert into bench_churn (payload) values ('a job');
      delete from bench_churn where id = (select id from bench_churn order by id limit 1 for update skip locked);`,
  },
  {
    name: 'a queue: insert, and mark the oldest as done',
    tables: `create table bench_churn (id bigserial primary key, state text, due timestamptz default now());
      create index on bench_churn (state, due);
      insert into bench_churn (state) select case when i > 100 then 'done' else 'new' end from generate_series(1, 10000) i`,
    script: `insert into bench_churn (state) values ('new');
      update bench_churn set state = 'done'
        where id = (select id from bench_churn where state = 'new' order by due limit 1 for update skip locked);`,
  },
  {
    name: 'ten counters without an index',
    tables: 'create table bench_churn as select name, 0 as count from generate_series(1, 10) name',
    script: '\\set name random(1, 10)\nupdate bench_churn set count = count + 1 where name = :name;',
  },
  {
    name: 'a transaction of five statements in one string',
    tables: `create table bench_churn (id int primary key, count int); insert into bench_churn select generate_series(1, 10000), 0`,
    script: `\\set id random(1, 10000)
      begin\\; set local app.tenant = :id\\; select count from bench_churn where id = :id\\; update bench_churn set count = count + 1 where id = :id\\; commit;`,
  },
  {
    name: 'values written into the text, as psycopg does',
    tables: `create table bench_churn (id bigint primary key, parent bigint, name text, price numeric(12,2), seen timestamptz, gone date);
      create index on bench_churn (name) where gone is null;
      insert into bench_churn select i, i / 2 + 1, 'Zoë ' || i from generate_series(1, 9999) i`,
    script: `\\set id random(1000, 9999)
      select * from bench_churn c join bench_churn p on p.id = c.parent where c.name = 'Zoë :id' and c.gone is null limit 21 /*trace=':id'*/;
      update bench_churn set price = :id.50, seen = ':id-01-01'::timestamptz where id = :id;`,
  },
] as const
