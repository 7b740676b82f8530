create extension citext;
create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select a from t where b::citext in (select 'y'::citext);
select restored('v1');
create view v2 as select a from t where b::citext <> all (select 'y'::citext);
select restored('v2');
