create extension citext;
create extension btree_gist;
set enable_seqscan = off;
set timezone = 'America/New_York';
-- BRIN compares with values of other types
create table ev (at timestamptz, n smallint, net inet, r int4range);
insert into ev select '2024-01-01Z'::timestamptz + i * interval '1 hour', i, '10.0.0.0'::inet + i, int4range(0, i) from generate_series(0, 99) i;
create index on ev using brin (at, n, net, r);
select min(n), max(n) from ev where at >= date '2024-01-02' and at < date '2024-01-03';
select count(*) from ev where at < timestamp '2024-01-01 12:00';
select n from ev where at = any ('{2024-01-02,2024-01-03}'::date[]) order by 1;
select count(*) from ev where n < 4294967297 and n > '-9223372036854775808'::bigint;
select count(*) from ev where net << '10.0.0.0/28';
select count(*) from ev where r > 'empty';
-- a class of another type than the column's
create table words (c citext);
create index on words using gist (c);
insert into words values ('abc'), ('ABC');
select * from words where c::text < 'a';
create table hashed (c citext) partition by hash (c text_ops);
create table hashed0 partition of hashed for values with (modulus 2, remainder 0);
create table hashed1 partition of hashed for values with (modulus 2, remainder 1);
insert into hashed values ('ab'), ('Ab'), ('aB'), ('AB');
select count(*) from hashed where c = 'ab';
create index on hashed (c text_ops);
select c::text from hashed order by 1;
select min(c::text), max(c::text) from hashed;
create index on words (c text_ops);
insert into words values ('B');
select c::text from words order by 1 limit 3;
select c::text from words where c::text like 'A%';
-- rows by their images
create type pair as (n numeric, t text);
create table pairs (p pair);
create index on pairs (p record_image_ops);
insert into pairs values ('(1.0,a)'), ('(1.00,a)');
select * from pairs where p *= '(1.0,a)'::pair;
select count(*) from pairs a join pairs b on a.p *= b.p;
select * from pairs where p *= any (select '(1.0,a)'::pair);
