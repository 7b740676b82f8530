-- A function in PL/pgSQL where DDL asks how stable an expression is.
create function f() returns int language plpgsql as $$ begin return 1; end $$;
create function steady(a int) returns int stable language plpgsql as $$ declare b int := 2; begin return a * b; end $$;
create function wrapper() returns int language sql as 'select f() + steady(1)';
create sequence s;
create function counted() returns int language plpgsql as $$ begin return nextval('s'); end $$;
create domain d as int default f();
create table e (id int);
insert into e values (1), (2);
alter table e add k int default f();
alter table e add l int default steady(2);
alter table e add m int default wrapper();
alter table e add n d;
alter table e add o int default counted();
select * from e order by id;
create index on e (steady(id));
create index on e (id) where f() > 0;
alter table e add p int generated always as (steady(id)) stored;
create table parts (id int) partition by list (steady(id));
