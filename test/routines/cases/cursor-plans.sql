-- A cursor that is opened again and again keeps its plan only while that means the same.
create table t (id int primary key, g int, v text);
insert into t select i, i / 3, 'v' || i from generate_series(1, 30) i;
create function listed(k int) returns text language plpgsql as $$
declare c cursor (wanted int) for select * from t where g = wanted order by id; r record; told text = '';
begin
  open c(k);
  loop fetch c into r; exit when not found; told = told || r::text; end loop;
  close c;
  return told;
end $$;
select listed(k) from generate_series(0, 11) k;
alter table t add w int default 5;
select listed(1);
create index on t (g);
select listed(2);
begin;
alter table t drop v;
select listed(3);
rollback;
select listed(3);
create schema other;
create table other.t as select 77 as id, 3 as g;
set search_path = other, public;
select listed(3);
reset search_path;
-- Privileges and policies are those of whoever opens it.
create role cursor_reader;
set role cursor_reader;
select listed(3);
reset role;
grant select on t to cursor_reader;
alter table t enable row level security;
create policy even on t using (id % 2 = 0);
select listed(3);
set role cursor_reader;
select listed(3);
reset role;
select listed(3);
drop owned by cursor_reader;
drop role cursor_reader;
-- Several portals of one plan, each with its own values and rows.
create function opened(k int) returns refcursor language plpgsql as $$
declare c refcursor;
begin open c for select id from t where g = k; k = -1; return c; end $$;
create function in_turns() returns text language plpgsql as $$
declare cursors refcursor[]; c refcursor; n int; told text = '';
begin
  for k in 1..7 loop
    cursors = cursors || opened(k);
    insert into t values (100 + k, k);
  end loop;
  for round in 1..4 loop
    foreach c in array cursors loop fetch c into n; told = told || coalesce(n::text, '-') || ' '; end loop;
  end loop;
  return told;
end $$;
select in_turns();
-- A table is made anew; each row is changed where the cursor stands.
do $$
declare c refcursor; r record; told text;
begin
  for i in 1..6 loop
    create temp table passing as select i * 10 as n;
    select i as field into r;
    open c for select n + r.field from passing;
    fetch c into told; close c;
    raise notice '%', told;
    drop table passing;
  end loop;
  for i in 1..7 loop
    open c for select from t where g = i for update;
    loop move c; exit when not found; update t set w = w + i where current of c; end loop;
    close c;
  end loop;
end $$;
select g, sum(w) from t group by g order by g;
-- What fails, fails each time.
create function divided(k int) returns int language plpgsql as $$
declare c refcursor; n int;
begin
  open c for select 6 / k from t where id = 1; fetch c into n; close c; return n;
exception when division_by_zero then return -1;
end $$;
select divided(k % 3) from generate_series(1, 8) k;
create function unknown() returns void language plpgsql as $$ declare c refcursor; begin open c for select nothing from t; end $$;
select unknown();
select unknown();
