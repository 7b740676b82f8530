-- A join that reads nothing of the outer row may be run once; what it reads from further out, or from settings, still counts.
create table a (id int primary key, k int);
create table b (id int primary key, v int);
insert into a select g, g * 7 from generate_series(1, 30) g;
insert into b select g, g % 10 from generate_series(1, 20000) g;
analyze a; analyze b;
set kept.least = 0;
select o, (select sum(b.v + 1) filter (where a.id % 3 = o) from a join b on b.id = a.k) from generate_series(0, 3) o;
select o, (select array_agg(x order by x) filter (where x > o) from (select b.v * 2 as x from a left join b on b.id = a.k where a.id < 5 offset 0) s)
from generate_series(0, 15, 5) o;
select p, (select sum((select count(*) filter (where b.v > o) from a join b on b.id = a.k + p)) from generate_series(1, 3) o)
from generate_series(1, 3) p;
select o, (with w as materialized (select id + o as k from a)
  select sum((select count(*) filter (where b.v > i) from w join b on b.id = w.k where w.k < 9)) from generate_series(1, 2) i)
from generate_series(1, 3) o;
select o, (select max(x) from (select x from (select 100 / (a.id - 30) + b.v as x from a join b on b.id = a.k offset 0) s limit o) l)
from generate_series(1, 3) o;
select set_config('kept.least', o::text, true),
  (select count(b.v + o) from a join b on b.id = a.k where b.v >= current_setting('kept.least')::int)
from generate_series(1, 3) o;
create sequence s;
select o, (select max(n) + o - o from (select nextval('s') as n from a join b on b.id = a.k) s where o > 0) from generate_series(1, 3) o;
create function least_now() returns int stable language plpgsql as $$ begin return current_setting('kept.least')::int; end $$;
select set_config('kept.least', o::text, true), (select count(b.v + o) from a join b on b.id = a.k where b.v >= least_now())
from generate_series(1, 3) o;
select o, (select count(t.typname) filter (where c.attnum = o) from pg_attribute c join pg_type t on t.oid = c.atttypid where c.attrelid = 'a'::regclass)
from generate_series(0, 3) o;
select set_config('kept.least', o::text, true),
  (select count(t.typlen + o) from pg_attribute c join pg_type t on t.oid = c.atttypid where c.attrelid = 'a'::regclass and c.attnum >= least_now())
from generate_series(1, 3) o;
