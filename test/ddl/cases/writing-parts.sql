-- Foreign keys and AFTER triggers wait for all parts of a statement.
create table parents (id int primary key);
create table children (id int references parents);
create function counted() returns trigger language plpgsql as $$
begin raise notice '% %: % parents, % children', tg_table_name, tg_op, (select count(*) from parents), (select count(*) from children); return null; end $$;
create trigger counted after insert or delete on children for each statement execute function counted();
with a as (insert into parents values (1)) insert into children values (1);
with a as (insert into children values (2) returning id) insert into parents select id from a;
with a as (insert into parents values (3)) update children set id = 3;
with a as (delete from children) delete from parents;
with a as (insert into children select generate_series(1, 3000)), b as (insert into parents select generate_series(1, 3000)) select 1;
with a as (insert into children values (0) returning id) select * from a limit 1;
with a as (insert into children values (0) returning id) select * from a limit 0;
with a as (delete from parents where id = 1) insert into children values (2);
do $$ declare n int; begin with a as (insert into children values (1), (0) returning id) select id into n from a; end $$;
create function first_of() returns int language sql as 'with a as (insert into children values (1), (0) returning id) select id from a';
select first_of();
select count(*) from children;
-- A function that runs DDL, in the arguments of a set in FROM.
create function made() returns int language plpgsql as $$ begin create table made (); return 2; end $$;
select * from generate_series(1, made());
-- A function's statement that writes runs to its end, however few of its rows are taken.
create function orphans() returns setof int language sql as 'insert into children values (-1), (-2) returning id';
create function orphan() returns int language sql as 'insert into children values (-1) returning id';
create function many() returns setof int language sql as 'insert into parents select generate_series(5001, 8000) returning 1';
select orphans() limit 1;
select orphan();
select many() limit 1;
select (select count(*) from parents) as parents, (select count(*) from children) as children;
