-- A body that was bound when it was made goes on calling what it called.
create function f(anyelement) returns text language sql as $$ select 'any' $$;
create function f(text) returns text language sql as $$ select 'text' $$;
create function g(a int, b int default 1) returns text language sql as $$ select 'default' $$;
create function h(anyarray) returns setof text language sql as $$ select 'array' $$;
create function k(variadic int[]) returns text language plpgsql as $$ begin return 'variadic'; end $$;
create aggregate total(numeric) (sfunc = numeric_add, stype = numeric);
create function by_return(x int) returns text return f(x) || ' ' || f('a'::text) || ' ' || g(x) || ' ' || k(x, x);
create function by_block(x int) returns setof text begin atomic select v || ' ' || total(x) from h(array[x]) v group by v; end;
create function by_text(x int) returns text language sql as $$ select f(x) $$;
select by_return(1), by_block(2), by_text(3);
create function f(int) returns text language sql as $$ select 'new' $$;
create function g(a int) returns text language sql as $$ select 'new' $$;
create function h(int[]) returns setof text language sql as $$ select 'new' $$;
create function k(int, int) returns text language sql as $$ select 'new' $$;
create aggregate total(int) (sfunc = int4mi, stype = int, initcond = 0);
select by_return(1), by_block(2), by_text(3);
select * from by_block(4);
select count(*) from generate_series(1, 100) n where by_return(n) like 'any text%';
