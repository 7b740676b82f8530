-- A subquery's answer is kept for as long as what it reads stays the same: no longer, and no shorter.
create table t (id int primary key, v int);
insert into t select i, i % 50 from generate_series(1, 3000) i;
create table few (a int);
insert into few values (1), (2), (3), (2);
analyze;
select a, (with c as materialized (select a as b) select (select b from c)) from few;
select a, (with c as materialized (select a as b) select 2 in (select b from c)) from few;
select a, (with c as materialized (select a as b) select array(select b from c) || array(select -b from c)) from few;
select a, (with c as materialized (select a as b where a > 1) select exists (select from c)) from few;
select a, (with c as materialized (select a as b) select sum((select b + v from c)) from t where id <= 200) from few;
select a, s.* from few, lateral (with c as materialized (select a as b) select count(*), max(id) from t where v + 0 in (select b from c) or id = 0) s;
select a, (with c as materialized (select a as b), d as materialized (select b * 2 as b from c) select (select (select b from d))) from few;
select a, (with c as materialized (select generate_series(1, a) as b) select count(*) from few f left join (select b from c order by 1 offset 0) s on f.a > s.b) from few;
with recursive r (n) as (select 1 union all (with c as materialized (select n from r) select (select n + 1 from c) from few where a = 1 and (select n from c) < 4)) select * from r;
select z, (select (select z::text)) from (values (0::float8), ('-0')) v (z);
-- Once for the statement, however often the operator above it runs.
create sequence s;
select sum((select count(*) from t where t.v = few.a and id > (select 0 * nextval('s')))) from few;
select currval('s');
select sum(n) from few, lateral (select count(*) n from t where t.v = few.a and (id = 1 or id in (select nextval('s') * 0 + 2))) s;
select currval('s');
