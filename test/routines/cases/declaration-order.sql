create table t (id int, n int);
insert into t values (1, 10), (2, 20);
-- A default sees what was declared before it: its own name and later ones mean outer variables.
create function f(x int, y int) returns text language plpgsql as $$ declare x int := x + 1; z int := x + y; y int := 100; begin declare z int := z * 2; begin return concat_ws(' ', x, y, z); end; end $$;
select f(1, 5);
do $$ declare x int := x + 1; begin end $$;
do $$ declare y int := x + 1; x int := 42; begin end $$;
-- A variable that follows a query does not meet its columns.
create function g() returns int language plpgsql as $$ declare most int := (select max(n) from t); c cursor for select id from t order by id desc; id int; n int; begin open c; fetch c into id; return id + most; end $$;
select g();
create function h() returns int language plpgsql as $$ declare id int; c cursor for select id from t; begin open c; return 1; end $$;
select h();
