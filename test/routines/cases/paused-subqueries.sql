create function slow(n int) returns int stable language plpgsql as $$ begin raise notice 'slow %', n; perform pg_sleep(0.002); return n; end $$;
select 1 in (select slow(g) from generate_series(n, n) g) as a, 11 in (select slow(g + 10) from generate_series(n, n) g) as b from generate_series(1, 2) n;
