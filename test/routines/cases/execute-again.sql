-- A text that EXECUTE is given again and again means each time what it would mean the first time.
create table t (id int primary key, day date);
insert into t values (1, '2020-01-02'), (2, '2020-02-01'), (3, null);
create function asked(query text, n int default 1) returns text language plpgsql as $$
declare r record; told text = '';
begin
  for i in 1..3 loop execute query into r using n + i - 1; told = told || r::text; end loop;
  return told;
end $$;
select asked('select * from t where id = $1');
alter table t add more text default 'x';
select asked('select * from t where id = $1');
create temp table t as select 1 as id;
select asked('select * from t where id = $1');
drop table pg_temp.t;
select asked('select id from t where day = ''01/02/2020''');
set datestyle = 'iso, dmy';
select asked('select id from t where day = ''01/02/2020''');
reset datestyle;
select asked('select count(*) from t where day = null');
set transform_null_equals = on;
select asked('select count(*) from t where day = null');
reset transform_null_equals;
select asked('select ''now''::timestamptz = now()');
select asked('select ''now''::timestamptz = now()');
select asked('select $2');
select asked('select 6 / (3 - $1)');
create schema hidden;
create function hidden.one() returns int language sql as 'select 1';
create role execute_again;
select asked('select hidden.one()');
set role execute_again;
select asked('select hidden.one()');
select asked('select * from t where id = $1');
reset role;
drop role execute_again;
-- The same text over each trigger's own rows, and over records of other shapes.
create function counted() returns trigger language plpgsql as $$
declare n int;
begin execute 'select count(*) from fresh' into n; raise notice '%', n; return null; end $$;
create table fresh as select generate_series(1, 9);
select asked('select count(*) from fresh');
create trigger counted after insert on t referencing new table as fresh for each statement execute function counted();
insert into t values (4), (5);
insert into t values (6);
insert into t values (7), (8), (9);
-- CALL in a loop follows its procedure's definition.
create procedure told(a int, inout b text) language plpgsql as $$ begin b = b || ' int ' || a; end $$;
do $$
declare b text = '';
begin
  for i in 1..4 loop
    call told(i, b);
    if i = 2 then
      create or replace procedure told(a int, inout b text) language plpgsql as $p$ begin b = b || ' anew ' || a; end $p$;
    end if;
  end loop;
  raise notice '%', b;
end $$;
-- A subquery of a kept expression is asked each time.
do $$
declare n int;
begin
  for i in 1..5 loop
    n = (select count(*) from fresh where generate_series > i);
    if exists (select from fresh where generate_series = i) and i not in (select id from t where id % 2 = 0) then
      delete from fresh where generate_series = i + 2;
    end if;
    raise notice '% %', n, (select array_agg(generate_series order by generate_series) from fresh);
  end loop;
end $$;
