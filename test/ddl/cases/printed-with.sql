create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create view swapped as with c as (select a, b from t) select x.a, (select max(k) from c y(k)) from c x(b, a);
select pg_get_viewdef('swapped');
create view hidden as with t as (select 9 as a) select x.a from public.t x, t;
select pg_get_viewdef('hidden');
