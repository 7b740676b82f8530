create function following(n int) returns int stable language plpgsql as $$begin perform pg_sleep(0.002); return n + 1; end$$;
with recursive r(c, n) as (values (1, 1), (2, 3), (3, 1) union all select c, following(n) from r where n < 5) select string_agg(c || ':' || n, ' ') from r;
with recursive r(c, n) as (values (1, 1), (1, 3), (3, 1) union select c, following(n) from r where n < 5) select string_agg(c || ':' || n, ' ') from r;
with recursive r(n) as (values (1), (2) union all select n + 2 from r where following(n) < 8) select array_agg(n) from r;
