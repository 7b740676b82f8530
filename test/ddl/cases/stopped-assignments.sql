-- A conversion whose function waits loses no row, and a statement that begins anew has nothing written twice.
create function slow(i int) returns bool language plpgsql as $$ begin perform pg_sleep(0.002); return true; end $$;
create domain checked int check (slow(value));
create type pair as (a int, b checked);
create table chain (id int primary key, next int);
insert into chain select g, g + 1 from generate_series(1, 5) g;
create table log (i int);
create function loops() returns setof text language plpgsql as $$
declare x checked; p pair; k int := 1; c cursor for select id from chain order by id;
begin
  insert into log values (0);
  for x in select id from chain order by id loop return next 'for ' || x; end loop;
  for p in execute 'select * from chain order by id' loop return next 'execute ' || p; end loop;
  foreach x in array array[1, 2, 3] loop return next 'foreach ' || x; end loop;
  select next, id into k, x from chain where id = k;
  return next 'into ' || k || x;
  open c; fetch c into x; fetch c into x; close c;
  return next 'fetch ' || x;
end $$;
select * from loops();
select id, (select count(*) from loops() l where length(l) > id) from chain where id = 1;
do $$ declare x checked; k int := 1; begin insert into log values (-1); select next, id into k, x from chain where id = k; insert into log values (k), (x); end $$;
delete from log returning *;
create function noted(total int, i int) returns int language plpgsql as $$
begin insert into log values (i); perform pg_sleep(0.002); return coalesce(total, 0) + i; end $$;
create aggregate noting (int) (sfunc = noted, stype = int);
select noting(id) from chain;
select noting(id) over (order by id) from chain;
create domain logged int check (noted(0, value) > 0);
select * from json_to_recordset('[{"a": 11}, {"a": 12}]') as x (a logged);
create function pretending(i int) returns int stable language plpgsql as $$ begin return noted(0, i); end $$;
select array_agg(pretending(id + 20) order by id) from chain;
do $$ begin perform array_agg(pretending(id + 30) order by id) from chain; end $$;
select i, count(*) from log group by 1 order by 1;
-- A column that nobody reads still ties a volatile query to each row.
create sequence numbers;
select g, n from generate_series(1, 3) g, lateral (select g as unused, nextval('numbers') n) z;
select count(distinct u) from generate_series(1, 50) g left join lateral (select gen_random_uuid() u, g as unused) z on true;
select count(distinct u) from generate_series(1, 50) g, lateral (select u from (select gen_random_uuid() u, g) y) z;
select count(distinct (select u from (select gen_random_uuid() u, g) y)) from generate_series(1, 50) g;
-- Nor is a call made twice because a subquery behind it finds its time slice over.
truncate log;
create function busy(i int) returns int language plpgsql as $$
declare until timestamptz := clock_timestamp() + '5 ms';
begin insert into log values (i); while clock_timestamp() < until loop end loop; return i; end $$;
create function both_of(i int) returns bigint language sql as $$
select busy(i) + nextval('numbers') + (select count(*) from generate_series(1, 10000 * id)) from chain where id = 1 $$;
select array_agg(both_of(id) order by id) from chain;
select count(*) from log;
-- Built-in functions act once, and answer the same, before a call that stops.
select currval('numbers'), nextval('numbers'), slow(g) from generate_series(1, 2) g;
select coalesce(current_setting('app.first', true), set_config('app.first', '7', false)), slow(g) from generate_series(1, 2) g;
select set_config('app.b', 'a', false), current_setting('app.b'), set_config('app.b', 'b', false), slow(1);
select lo_from_bytea(90000 + g, 'a'), slow(g), lo_unlink(90000 + g), slow(g) from generate_series(1, 2) g;
select bool_and(case when gen_random_uuid()::text < '8' then noted(0, 1) = 1 else noted(0, 2) = 2 end) from generate_series(1, 30);
select case when pg_sequence_last_value('numbers') < 100 then setval('numbers', 100) end, slow(g) from generate_series(1, 2) g;
select case when (select last_value from numbers) < 200 then setval('numbers', 200) end, slow(1);
select case when (select last_value + g from numbers) < 300 then setval('numbers', 300) end, slow(g) from generate_series(1, 2) g;
