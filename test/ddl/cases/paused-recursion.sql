create function following(n int) returns int stable language plpgsql as $$begin perform pg_sleep(0.002); return n + 1; end$$;
with recursive r(c, n) as (values (1, 1), (2, 3), (3, 1) union all select c, following(n) from r where n < 5) select string_agg(c || ':' || n, ' ') from r;
with recursive r(c, n) as (values (1, 1), (1, 3), (3, 1) union select c, following(n) from r where n < 5) select string_agg(c || ':' || n, ' ') from r;
with recursive r(n) as (values (1), (2) union all select n + 2 from r where following(n) < 8) select array_agg(n) from r;
with recursive r(n) as (with o as (select 2 k) (with i as (select 1 j) select j+k from o,i) union all select n+k from r,o where n<6) table r;
select (with recursive r(n) as (with o as (select x k) (select k+x from o) union all select n+k from r,o where n<6) select sum(n) from r) from generate_series(1,2) x;
