create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create domain d as t;
-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select row(t, 1)::text as named, row(s)::text as unnamed from t, (select 1, 2) s;
select restored('v1');
create view v2 as select column1 from t, lateral (values (t)) x;
select restored('v2');
create view v3 as select s is distinct from null as whole, s is not null as fields from (select 1, null::int) s;
select restored('v3');
create view v4 as select r is distinct from null as whole, r is not null as fields from (select (1, null)::d as r) s;
select restored('v4');
