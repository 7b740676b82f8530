create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create table u (a int, c text);
insert into u values (2, 'y'), (3, 'z');
-- The rows of a view, by the text that a dump has of it.
create function restored(v regclass) returns setof text language plpgsql set search_path = '' as $$ begin
  return query execute format('select to_json(v.*)::text from (%s) v order by 1', rtrim(pg_get_viewdef(v), ';'));
end $$;
create view v1 as select count(*) from (select * from (select * from t, u) s) q;
select restored('v1');
create view v2 as with c as (select 1 a, 2 a) select * from (table c) q(x, y);
select restored('v2');
create view v3 as select (select max(b || c) from u nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn) from t nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn;
select restored('v3');
create view v4 as select x.k from t x(k);
alter table t add k int;
select restored('v4');
create view named (id, label) as values (1, 'a'), (2, 'b');
select restored('named');
