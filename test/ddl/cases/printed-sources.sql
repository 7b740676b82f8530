-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select * from cast(1 + 2 as int8) x, cast('a' as text) y;
select restored('v1');
create view v2 as select * from rows from (unnest(array[row(1, 2)]) as (a int, b int), unnest(array[5])) x;
select restored('v2');
