-- What to_json and XML show of a kept text's columns outlasts a rename.
create table t (a int, b int);
create table log (n int, said text);
create table go (n int);
insert into t values (1, 2);
create function twice(int) returns int return $1 * 2;
create type mood as enum ('ok');
create function returned() returns json begin atomic with x as (update t set b = b returning a, t.b) select json_agg(x) from x; end;
create rule titles as on insert to go do instead (
  insert into log select 1, to_json(x) from (select a from t order by a) x
  ; insert into log select 2, to_json(x) from (select * from t) x
  ; insert into log select 3, xmlforest(a, t.b, a as c)::text || xmlelement(name e, xmlattributes(a)) from t
  ; insert into log select 4, to_json(x) from (select twice(a), 'ok'::mood, case when b > 5 then 0 else a end from t) x
  ; insert into log select 5, to_json(x) from (select (select a from t), (b)::text, a + 1 from t union all select 0, '', 0 limit 1) x
  ; insert into log select 6, x.a + y.a from (select distinct a from t) x, (select t.*from t) y
  ; insert into log select 7, to_json(x) from (select "a"from t) x);
alter table t rename a to z;
alter table t rename b to "Y y";
alter function twice rename to doubled;
alter type mood rename to temper;
alter table t rename z to zz;
insert into go values (1);
select * from log order by n;
select returned();
