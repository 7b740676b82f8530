-- A cursor's own query can neither read nor close it.
create function doing(command text) returns text language plpgsql as $$ begin execute command; return 'done'; exception when others then return sqlstate || ' ' || sqlerrm; end $$;
create function fetching(c refcursor) returns text language plpgsql as $$ declare r record; begin fetch c into r; return 'done'; exception when others then return sqlstate || ' ' || sqlerrm; end $$;
create function closing(c refcursor) returns text language plpgsql as $$ begin close c; return 'done'; exception when others then return sqlstate || ' ' || sqlerrm; end $$;
create table commands (id int primary key, command text);
insert into commands values (1, 'fetch c'), (2, 'move c'), (3, 'close c'), (4, 'close all'), (5, 'select 1');
begin;
declare other cursor for select 1;
declare c cursor for select doing(command) from commands;
fetch 2 from c;
fetch all from c;
select name from pg_cursors;
rollback;
begin;
declare c cursor for select fetching('c'), closing('c') from generate_series(1, 2);
fetch c;
fetch c;
close c;
rollback;
declare c cursor with hold for select doing(command) from commands;
fetch all from c;
close c;
do $$ declare c cursor for select closing('c') as said from generate_series(1, 2); r record; begin open c; fetch c into r; raise notice '%', r.said; close c; end $$;
-- A loop does not go on with another cursor of the same name.
select doing($x$ do $$ declare c cursor for select id from commands; n int := 0; begin for r in c loop close c; open c; n := n + 1; assert n < 50; end loop; end $$ $x$);
select doing($x$ do $$ declare c cursor for select id from commands; begin for r in c loop execute 'close all'; end loop; end $$ $x$);
select name from pg_cursors;
-- A cursor that has failed is not held, and its transaction commits.
begin;
delete from commands;
declare h cursor with hold for select 1 / (3 - i) from generate_series(1, 5) i;
savepoint s;
fetch all h;
rollback to s;
commit;
fetch h;
select count(*) from commands;
-- A function may fetch from the cursor of its caller's loop.
create function next_of(source refcursor) returns int language plpgsql as $$ declare n int; begin fetch source into n; return n; end $$;
do $$ declare c cursor for select generate_series(1, 5) as n; begin for r in c loop raise notice '% %', r.n, next_of(C); end loop; end $$;
do $$ declare "Odd" cursor for select generate_series(1, 4) as n; begin for r in "Odd" loop raise notice '% %', r.n, next_of(source => "Odd"); end loop; end $$;
