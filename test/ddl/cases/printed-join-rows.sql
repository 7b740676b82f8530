create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create table u (a int, c text);
insert into u values (2, 'y'), (3, 'z');
-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select to_json(j) from (t left join u using (a)) j;
select restored('v1');
create view v2 as select json_agg(j order by p) from (t full join u using (a)) j(p);
select restored('v2');
