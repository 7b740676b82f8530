-- An evaluation that waits keeps its calls' answers apart from those of its subqueries.
create table t (id int primary key, v bigint);
insert into t values (1, 0), (2, 0);
create function hundred() returns int language plpgsql as $$ begin return 100; end $$;
create function plus_two(n int) returns int language plpgsql as $$ begin perform pg_sleep(0.002); return n + 2; end $$;
create function slow_one() returns int language plpgsql as $$ begin perform pg_sleep(0.01); raise notice 'once'; return 1; end $$;
update t set v = hundred() + (select count(*) from generate_series(1, plus_two(1))) + slow_one() returning *;
update t set v = hundred() + (select count(*) from generate_series(1, plus_two(t.id))) + slow_one()
  returning v, hundred() + (select count(*) from generate_series(1, plus_two(t.id))) + slow_one();
