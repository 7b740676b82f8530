create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create table u (a int, c text);
insert into u values (2, 'y'), (3, 'z');
-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select j.a, j.c from (t join u using (a)) j;
select restored('v1');
create view v2 as select * from (t full join u using (a)) j(p, q) join u x(p, r) using (p);
select restored('v2');
create view v3 as select a from t natural left join u join t x using (a);
select restored('v3');
create view v4 as select t.b from t cross join (select 'y' as c) s join u using (c);
alter table t add c int;
select restored('v4');
create extension citext;
create function pairs() returns bigint return (select count(*) from (select 'a'::citext k) x join (select 'A'::citext k) y using (k));
set search_path = '';
select public.pairs();
