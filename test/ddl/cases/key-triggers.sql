-- The triggers of foreign keys. Their names hold oids, so statements about one are put together.
create table parent (id int primary key, u int unique);
create table child (a int references parent on delete cascade on update set null deferrable initially deferred, b int references parent (u) on update restrict deferrable);
create view shown as
  select tgrelid::regclass::text as rel, conname, regexp_replace(tgname, '\d+$', '') as name, tgname like '%' || t.oid as numbered, tgfoid::regproc, tgtype, tgenabled,
    tgisinternal, tgconstrrelid::regclass, tgconstrindid::regclass, tgdeferrable, tginitdeferred, tgnargs, tgattr, tgargs, tgparentid <> 0 as copied
  from pg_trigger t join pg_constraint c on c.oid = tgconstraint order by 1, 2, 3, tgtype;
select * from shown;
select regexp_replace(pg_get_triggerdef(oid), '\d+', '', 'g') from pg_trigger order by 1;
select regexp_replace(pg_describe_object(classid, objid, 0), '\d+', ''), pg_describe_object(refclassid, refobjid, 0), deptype
  from pg_depend where classid = 'pg_trigger'::regclass order by 1, 2;
select count(*) from information_schema.triggers;
create function about(statement text, fn regproc, key name) returns text language plpgsql as $$
declare t record;
begin
  select tgrelid::regclass as rel, tgname into strict t from pg_trigger g join pg_constraint c on c.oid = tgconstraint
    where tgfoid = fn and conname = key and tgparentid = 0;
  execute format(statement, t.rel, t.tgname);
  return 'done';
exception when others then
  return sqlstate || regexp_replace(sqlerrm, '\d+', '', 'g');
end $$;
select about('drop trigger %2$I on %1$s', '"RI_FKey_check_ins"', 'child_a_fkey');
alter table child disable trigger user;
select rel, tgenabled, count(*) from shown group by 1, 2 order by 1, 2;
alter table child disable trigger all;
insert into child values (9, 9);
alter table child add c int references parent;
select rel, tgenabled, count(*) from shown group by 1, 2 order by 1, 2;
insert into child values (9, 9, 9);
alter table child enable trigger all;
delete from child;
select rel, tgenabled, count(*) from shown group by 1, 2 order by 1, 2;
select about('alter table %s disable trigger %I', '"RI_FKey_check_ins"', 'child_b_fkey');
insert into child values (null, 9);
insert into child values (9, null);
update child set b = 8;
insert into parent values (1, 1), (2, 2);
insert into child values (1), (2);
select about('alter table %s enable replica trigger %I', '"RI_FKey_cascade_del"', 'child_a_fkey');
select about('alter table %s enable always trigger %I', '"RI_FKey_check_ins"', 'child_c_fkey');
select rel, conname, tgfoid, tgenabled from shown where tgenabled <> 'O';
delete from parent where id = 1;
set session_replication_role = replica;
delete from parent where id = 2;
insert into child values (7, 7);
insert into child values (7, 7, 7);
reset session_replication_role;
select * from child order by 1;
create role key_owner;
alter table child owner to key_owner;
set role key_owner;
select about('alter table %s enable trigger all', '"RI_FKey_check_ins"', 'child_a_fkey');
select about('alter table %s disable trigger %I', '"RI_FKey_check_ins"', 'child_a_fkey');
alter table child disable trigger user;
reset role;
drop table child;
drop role key_owner;
select count(*) from pg_trigger;
create table whole (id int primary key) partition by list (id);
create table whole_1 partition of whole for values in (1);
create table many (id int references whole) partition by list (id);
create table many_1 partition of many default;
select * from shown;
alter table many disable trigger all;
select rel, tgenabled, count(*) from shown group by 1, 2 order by 1, 2;
insert into many values (5);
alter table only many enable trigger all;
select rel, tgenabled, count(*) from shown group by 1, 2 order by 1, 2;
select about('alter table %s enable trigger %I', '"RI_FKey_check_ins"', 'many_id_fkey');
insert into many values (5);
