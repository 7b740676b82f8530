create type addr as (city text, zip int, tags text[]);
create table cust (id int, home addr, homes addr[], check ((cust).home.zip > 0));
create table other (id bigint, n int);
insert into cust values (1, '(Oslo,1,{a})', array['(Rome,2,{b})'::addr]);
insert into other values (1, 5), (2, 6);
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'cust'::regclass;
create index by_zip on cust (((cust).home.zip));
select pg_get_indexdef('by_zip'::regclass);
create view own as select (c).home.city, (c).homes[1].zip, (c).home.tags[1], ((c).home).zip + 1 as next from cust c;
select pg_get_viewdef('own'), pg_get_viewdef('own', true);
create view listed as select (u).home.city from unnest(array(select c from cust c)) u;
create view joined as select (j).home.city, (j).id, (j).n, (j).homes[1].city as first from (cust full join other using (id)) j;
create function again(v regclass) returns setof text language plpgsql as $$
begin
  return query execute format('select x::text from (%s) x order by 1', rtrim(pg_get_viewdef(v), ';'));
  return query execute format('select row_to_json(x)::text from (%s) x order by 1', rtrim(pg_get_viewdef(v, true), ';'));
end $$;
select again('own'), again('listed');
select again('joined');
create trigger moved before update on cust for each row when ((new).home.zip > 0) execute function suppress_redundant_updates_trigger();
select pg_get_triggerdef(oid) from pg_trigger where tgname = 'moved';
