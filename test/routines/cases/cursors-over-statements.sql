create table t (a int);
prepare numbers(int) as select n, 'n' || n as name from generate_series(1, $1) n;
prepare adding as insert into t values (1) returning a;
prepare silent as insert into t values (2);
create function opened(query text) returns refcursor language plpgsql as $$
declare c refcursor = 'c'; begin open c for execute query; return c; end $$;
create function last_of(query text) returns text language plpgsql as $$
declare c refcursor = opened(query); r record; last text;
begin loop fetch c into r; exit when not found; last = to_json(r); end loop; close c; return last; end $$;
select last_of('execute numbers(3000)'), last_of('execute numbers(0)'), last_of('execute adding');
select last_of('show enable_sort'), last_of('explain (costs off) select');
select last_of('execute silent');
table t;
do $$ declare c refcursor; v text; begin open c scroll for show enable_sort; move all in c; fetch prior from c into v; raise notice '%', v; end $$;
begin;
select opened('execute numbers(3)');
fetch 2 from c;
alter table t add b int;
select name, statement, is_scrollable from pg_cursors;
savepoint s;
delete from t where current of c;
rollback to s;
fetch all from c;
fetch prior from c;
rollback;
