create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create table u (a int, c text);
insert into u values (2, 'y'), (3, 'z');
-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select a from t where (a, b) = (select a, upper(c) from u where u.a = t.a) and a > 0;
select restored('v1');
create view v2 as select a from t where (a, b) <> (select 1, 'x'::varchar) or a = 0;
select restored('v2');
create view v3 as with c as (table u) select a from t where (a + 0.5, b) < (select a, c from c order by 1 limit 1);
select restored('v3');
create view v4 as select a from t where row(a) = (select 1) and true;
select restored('v4');
select pg_get_viewdef('v3');
