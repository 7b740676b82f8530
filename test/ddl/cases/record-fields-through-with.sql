with a as (select row(1, 2) r), b as (select r from a) select (select (r).f1 from b);
with a as (select t r from (select 1 x) t), b as (select r from a) select * from (select (r).x from b) z;
with a as (select row(1, 'x'::text) r), b as (select r from a) select (with a as (select row('y'::text, 2) r) select pg_typeof((r).f1) from b);
with a as (select q r from (select 1 x, 2 y) q), b as (select r from a) select (with a as (select q r from (select 3 y, 4 x) q) select (r).x from b);
select (r).x from (select r from (select 1 x) q, lateral (select q r) z) w;
