select pg_sleep_until(statement_timestamp() + '100 ms'), pg_advisory_lock(4711);
select pg_advisory_unlock(4711);
select array_agg(pg_sleep_until(statement_timestamp() + '100 ms')::text || pg_advisory_lock(g)::text order by g) from generate_series(1, 1) g;
select pg_advisory_unlock(1);
create function has_come(t timestamptz) returns bool language plpgsql as $$ declare is_so bool = t <= clock_timestamp(); begin perform pg_sleep(0.01); return is_so; end $$;
create table events (id int, at timestamptz default clock_timestamp() check (has_come(at)));
insert into events (id) values (1), (2);
select array_agg(has_come(clock_timestamp()) order by g) from generate_series(1, 3) g;
