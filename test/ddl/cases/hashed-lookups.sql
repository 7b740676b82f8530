-- Queries that would compare every row with every other.
create table t as select g id, g * 7 % 900 a, (g % 500)::money m, nullif(g % 3, 0) k, nullif(g % 11, 0)::text s, (g % 700 / 2.0) n from generate_series(1, 1000) g;
create table u as table t;
create table link as select g % 800 x, nullif(g * 3 % 400, 0) y from generate_series(1, 2000) g;
analyze;
select count(*) from t join u using (m);
select count(*) from t full join u on t.a::bit(12) = u.id::bit(12);
select count(*) from t join u on t.k::bit(2)::varbit = u.id::bit(12)::varbit;
select (id, a) in (select k, a + 300 from u), count(*) from t group by 1 order by 1;
select (k, s, a) not in (select k, s, nullif(id, 7) from u where id < 500), count(*) from t group by 1 order by 1;
select (n, s) in (select nullif(id, 3), s from u where id < 200), count(*) from t group by 1 order by 1;
select count(*), sum(t.a * u.a) from t, u where exists (select from link where x = t.id and y = u.id);
select t.id, u.id from t join u on t.a < u.a where (t.id, u.a) in (table link) and t.k = 1 order by 1, 2 limit 5;
select count(*) from t, u where (t.id, u.id) in (table link) and t.id = 5;
select count(*) from t, u where (t.id, u.id) in (select x, x from link);
select count(*) from t, u, t v where (t.id, u.id) in (table link) and (u.id, v.a) in (table link) and not exists (select from link where y = v.id);
select count(*) from link l where x in (select t.a from t, u where (t.id, u.id) in (table link) and u.k = 1);
select t.id from t, u where (t.id, u.id) in (table link) order by t.a, t.id limit 3 for update;
with c as materialized (table u) select count(z.a), sum(z.id) from t left join lateral (select * from c where c.a = t.id and c.k = t.k) z on true;
with c as materialized (table u) select sum((select min(id * t.a) from c where c.n = t.id)) from t;
with c as materialized (table u) select sum((select min(id + t.a) from c where c.a <> 0 and 9000 / c.a = t.id)) from t;
select (with c as materialized (select id + g as id from u where id < 30) select sum((select c.id from c where c.id = t.id)) from t where id < 40) from generate_series(1, 3) g;
update t set a = u.a from u where exists (select from link where x = t.id and y = u.id);
select sum(a) from t;
with v as materialized (select ('a' || g % 50 || case g % 3 when 0 then ':1' when 1 then ':1A' else '' end)::tsvector v from generate_series(1, 600) g)
select count(*) from v a join v b using (v);
