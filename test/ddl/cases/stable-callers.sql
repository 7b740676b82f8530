-- A statement does not see its own writes, whatever a STABLE function calls.
create table one (id int);
insert into one values (1);
create function helper(i int) returns int language plpgsql as $$ begin return i; end $$;
create function same(i int) returns int stable language plpgsql as $$ begin return (select helper(i) from one); end $$;
create function looped(i int) returns int stable language plpgsql as $$
declare r record; c refcursor;
begin
  for r in select helper(i) from one loop end loop;
  open c for select helper(i) from one; fetch c into r; close c;
  open c for select i from one; fetch c into r; close c;
  execute 'select helper(1)';
  begin perform 1 / (helper(i) - i); exception when others then null; end;
  perform pg_sleep(0);
  return i;
end $$;
create table z (i int) partition by list (i);
create table z1 partition of z for values in (1, 2);
create table z2 partition of z default;
insert into z values (1), (2), (3);
update z set i = same(i) + 1;
select * from z order by 1;
create table y (i int primary key, v int);
insert into y select g, g from generate_series(1, 300) g;
update y a set v = (select same(v) from y where i = a.i - 1);
select sum(v) from y;
update y a set v = (select looped(v) from y where i = a.i - 1);
select sum(v) from y;
update y a set v = (select v from y where i = a.i - 1) where query_to_xml('select helper(' || i || ')', true, true, '') is not null;
select sum(v) from y;
insert into y select same(i) + 1000 from y union all select same(i) + 10000 from y;
-- What a function in SQL wrote behind a STABLE one is taken back when the statement begins anew.
create table log (i int);
create function noted(i int) returns int language sql as $$ insert into log values (i); select pg_sleep(0.002); select i $$;
create function pretending(i int) returns int stable language plpgsql as $$ begin return noted(i); end $$;
select array_agg(pretending(i) order by i) from z;
select * from log order by 1;
-- Nor does it see what a function wrote before or by its DDL, cursors and procedures.
create function counted() returns int stable language plpgsql as $$ begin return (select count(*) from one); end $$;
create procedure more() language sql as $$ insert into one values (2); insert into one values (3) $$;
create function doing(work text) returns int language plpgsql as $$ begin execute work; return counted(); end $$;
select doing('insert into one values (2); create temp table copied as table one'), counted();
select doing('call more()'), counted() from generate_series(1, 2);
select doing('do $x$ begin create temp table first (); call more(); end $x$'), counted();
select doing($$ insert into log select doing('call more()') * 100 + counted() $$), counted();
select max(i) from log;
create function fetching() returns int language plpgsql as $$
declare c cursor for select counted(); x int;
begin open c; call more(); fetch c into x; close c; return x; end $$;
select fetching(), (select count(*) from one where id > -g) from generate_series(1, 3) g;
