create table a (k int, v int, s text) partition by range (k);
create table a1 partition of a for values from (0) to (1000);
create table a2 (s text, v int, k int);
alter table a attach partition a2 for values from (1000) to (2000);
create table b (k int, w int) partition by range (k);
create table b1 partition of b for values from (0) to (1000);
create table b2 partition of b for values from (1000) to (2000);
insert into a select i, nullif(i * 7 % 1999, 14), 's' || i % 3 from generate_series(1, 1999) i where i % 5 > 0;
insert into b select i, i % 4 from generate_series(0, 1999, 33) i;
analyze a, b;
-- One partition at a time.
set enable_partitionwise_join = on;
set enable_partitionwise_aggregate = on;
create function joins(query text) returns int language plpgsql as $$
declare line text; n int := 0;
begin
  for line in execute 'explain ' || query loop n := n + (line ~ 'Join  |Nested Loop')::int; end loop;
  return n;
end $$;
select joins('select * from a join b on a.k = b.k'), joins('select * from a join b on a.v = b.k');
explain (costs off) select k, count(*) from b group by k;
select count(*), sum(v), sum(w) from a, b where a.k = b.k;
select count(*), sum(v), sum(w) from a full join b on a.k = b.k and w > 0;
select count(*), sum(w) from a join b on a.v = b.k;
select b.k, count(*) from a left join b on a.k = b.k group by b.k having count(*) > 1;
select b.k, max(a::text) from b left join a on a.k = b.k where b.k > 1850 group by b.k order by 1;
-- In order.
create index on a (k);
create index on a (v);
explain (costs off) select * from a order by k limit 3;
explain (costs off) select * from a order by k desc limit 3;
explain (costs off) select * from a order by v limit 3;
select * from a where k < 1003 order by k desc limit 4;
select * from a order by v limit 6;
select * from a order by v desc limit 4;
set enable_sort = off;
select md5(string_agg(k::text, ',')) from (select k from a order by v) s;
select k from a where k <= (select 500) order by k desc limit 2;
create table a0 partition of a default;
insert into a values (-1), (null), (5000);
select k from a order by k limit 2;
select k from a order by k desc limit 3;
-- Detaching.
alter table a detach partition a1 concurrently;
alter table b detach partition b1 finalize;
alter table b1 detach partition b2;
alter table b detach partition b1 concurrently;
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid = 'b1'::regclass;
select count(*) from b;
