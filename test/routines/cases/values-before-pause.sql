set timezone = 'UTC';
create table t as select i, timestamptz '2020-01-01 23:00+0' as at from generate_series(1, 3) i;
create function run(command text, i int) returns int language plpgsql as $$
begin raise notice 'begins %', i; execute command; perform pg_sleep(0.005); raise notice 'ends %', i; return i; end$$;
create function slow(i int) returns int stable language plpgsql as $$begin perform pg_sleep(0.005); return -i; end$$;
select at::text, case when at::date = '2020-01-01' then run('set local timezone = 9', i) end, slow(i) from t;
select case when at::date = '2020-01-01' then slow(i) end, at::text || (select run('set local timezone = 9', i)) from t;
select coalesce(nullif(current_schema::text, 'public'), run('set local search_path = pg_catalog', i)::text) from t;
select case when 'public' = any (current_schemas(false)) then run('set local search_path = pg_catalog', i) end from t;
select set_config('app.x', 'row', false), run('set app.x = called', 1), current_setting('app.x');
select set_config('timezone', 'Asia/Tokyo', true), at::text, set_config('timezone', 'UTC', true), slow(i) from t;
select pg_try_advisory_lock(i), slow(i) from t;
select pg_advisory_unlock(i), slow(i) from t;
select count(*) from pg_locks where locktype = 'advisory';
