-- Rows that an index was built over, and what happens to them afterwards.
create extension pg_trgm;
create table t (id text primary key, n int, tags int[], name text);
insert into t select 'row ' || i, i, array[0, 1 + i % 2, 10 + i % 7, 100 + i % 300], left(md5(i::text), 6) from generate_series(1, 5000) i;
create index on t using gin (tags);
create index concurrently on t using gin (name gin_trgm_ops);
set enable_seqscan = off;
create view found as select q, (select (count(*), sum(n))::text from t where tags @> q) every, (select (count(*), sum(n))::text from t where tags && q) one
  from (values ('{0}'::int[]), ('{0,1,12}'), ('{0,105}'), ('{105,999}'), ('{999,998,2}')) v (q);
select * from found;
update t set tags = tags || 999 where n % 600 = 5;
update t set tags = tags || 998 where n % 900 = 5;
update t set tags = tags[2:] where n % 100 = 0;
update t set id = id || '!' where n < 10;
delete from t where n between 300 and 310;
insert into t values ('row 305', -1, '{1}', 'Abc-DEF');
select * from found;
select n from t where name ilike '%abc%' order by n;
select n from t where name % 'c4ca4' order by n;
reindex table concurrently t;
select * from found;
