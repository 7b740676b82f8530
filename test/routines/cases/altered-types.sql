-- Values that are held while their types are altered. Each round drops the first attribute and adds one at the end.
create type c as (f1 int, f2 text, f3 bigint);
create type e as enum ('a', 'b');
create domain d as c;
create type outer_c as (x c, ys c[], l e);
create table t (what text, v c, l e);
create sequence rounds start 4;
create function shift() returns void language plpgsql as $$
declare n int := nextval('rounds'); begin
  execute format('alter type c drop attribute f%s, add attribute f%s %s', n - 3, n, (array['bigint', 'int', 'text'])[n % 3 + 1]);
  alter type e rename value 'a' to 'z'; alter type e rename value 'b' to 'a'; alter type e rename value 'z' to 'b';
end $$;
create table s (id int primary key, v c, l e);
create procedure fill() language plpgsql as $$ begin
  delete from s; delete from t;
  execute $q$insert into s values (1, '(1,2,3)', 'a'), (2, '(4,5,6)', 'b')$q$;
end $$;
-- Loops.
call fill();
do $$ declare r record; begin
  for r in select * from s order by id loop
    if r.id = 1 then perform shift(); end if;
    insert into t values ('record', r.v, r.l);
  end loop;
end $$;
select * from t;
call fill();
do $$ declare y e; i int; begin
  for i, y in execute 'select id, l from s order by id' loop
    insert into t values ('list', null, y);
    if i = 1 then perform shift(); end if;
  end loop;
end $$;
select * from t;
call fill();
do $$ declare r s; rs s[] := array(select s from s order by id); begin
  foreach r in array rs loop
    insert into t values ('foreach', r.v, r.l);
    if r.id = 1 then perform shift(); end if;
  end loop;
end $$;
select * from t;
-- Variables, and what is made of them.
call fill();
do $$ declare o outer_c; dom d; ls e[]; r record; q record; x c; begin
  select v, array[v], l into o from s where id = 1;
  dom := o.x; ls := array[o.l]; r := o.x;
  select v, l into q from s, shift() where id = 2;
  insert into t values ('field', o.x, o.l), ('element', o.ys[1], ls[1]), ('domain', dom, null), ('into', q.v, q.l);
  x := r;
  insert into t values ('named record', x, null);
end $$;
select * from t;
call fill();
do $$ declare x c; y e; begin
  x := (select v from s where id = 1); y := (select l from s where id = 1);
  execute 'select shift(); insert into t values ($1, $2, $3)' using 'using', x, y;
end $$;
select * from t;
-- Arguments and results.
create function same(x anyelement, alters bool) returns anyelement language plpgsql as $$
begin if alters then perform shift(); end if; return x; end $$;
create function same_sql(x c, alters bool) returns c language sql as $$ select shift() where alters; select x $$;
create function both_of(inout x c, inout y e) language plpgsql as $$ begin perform shift(); end $$;
create function twice(x c) returns setof c language plpgsql as $$
begin return next x; perform shift(); return next x; end $$;
call fill();
insert into t select 'function', same(v, id = 1), same(l, false) from s;
select * from t;
call fill();
insert into t select 'sql', same_sql(v, id = 1) from s;
select * from t;
call fill();
insert into t select 'out', x, y from s, both_of(v, l) where id = 1;
select * from t;
call fill();
do $$ declare x c; y e; begin
  x := (select v from s where id = 1); y := (select l from s where id = 1);
  y := same(y, true);
  x := same(x, true);
  insert into t values ('expression', x, y);
end $$;
select * from t;
call fill();
select same(l, id = 1), l, v, same(v, false)::text, to_json(same(v, false)) from s;
-- What the calling statement cannot name is not lost.
create type pair as (a int, b int);
create table pairs (p pair);
insert into pairs values ('(1,2)');
create function grown(x pair) returns pair language plpgsql as $$
begin alter type pair drop attribute a, add attribute n text; return jsonb_populate_record(x, '{"n": "new"}'); end $$;
update pairs set p = grown(p) returning p;
select * from pairs;
-- Triggers.
create function pass() returns trigger language plpgsql as $$
begin if new.id = 1 then perform shift(); end if; return new; end $$;
create function note() returns trigger language plpgsql as $$
begin insert into t values (tg_name, new.v, new.l); return null; end $$;
create function note_all() returns trigger language plpgsql as $$
begin insert into t select tg_name, v, l from changed; return null; end $$;
call fill();
create trigger pass before update on s for each row execute function pass();
create trigger each_row after update on s for each row execute function note();
create trigger all_rows after update on s referencing new table as changed execute function note_all();
create constraint trigger at_commit after update on s initially deferred for each row execute function note();
update s set id = id;
select * from s;
select * from t;
drop trigger pass on s;
call fill();
begin;
update s set id = id;
select shift();
commit;
select * from t where what = 'at_commit';
-- Cursors.
call fill();
declare held scroll cursor with hold for select v, l, array[v], row(v, l) from s order by id;
fetch held;
select shift();
fetch held;
fetch prior from held;
do $$ declare k refcursor := 'held'; r record; begin fetch k into r; insert into t values ('fetch', r.v, r.l); end $$;
select * from t;
call fill();
do $$ declare k cursor for select * from s order by id; begin
  for r in k loop
    if r.id = 1 then perform shift(); end if;
    insert into t values ('cursor', r.v, r.l);
  end loop;
end $$;
select * from t;
begin;
declare literal cursor for select 'a'::e, array['b'::e], '(1,2,3)'::c;
select shift();
fetch literal;
commit;
-- Prepared literals.
call fill();
prepare literals as insert into t values ('literal', '(1,2,3)', ('{a}'::e[])[1]);
execute literals;
select shift();
execute literals;
select * from t;
-- A table's row type.
create table people (junk text, id int, name text);
create table copies (p people);
insert into people values ('x', 1, 'one'), ('y', 2, 'two');
declare folk cursor with hold for select p from people p order by id;
alter table people drop junk, add age int;
fetch folk;
do $$ declare k refcursor := 'folk'; r record; begin fetch k into r; insert into copies values (r.p); end $$;
select * from copies;
-- A change that is taken back.
call fill();
do $$ declare y e; begin
  select l into y from s where id = 1;
  begin perform shift(); raise exception 'no'; exception when others then insert into t values ('taken back', null, y); end;
end $$;
select * from t;
create table kept (a int, b numeric, d int);
insert into kept values (1, 2.50, 3);
do $$ declare x kept; xs kept[]; begin
  delete from kept returning * into x;
  xs := array[x];
  begin alter table kept drop a; x.d := 9; perform 1 / 0; exception when division_by_zero then null; end;
  begin alter table kept alter b type float8; perform 1 / 0; exception when division_by_zero then null; end;
  commit;
  alter table kept drop d;
  rollback;
  insert into kept select x.*;
  insert into kept select * from unnest(xs);
end $$;
select * from kept;
-- A cursor keeps what a function gave it while the type had another attribute.
create type span as (a int, b int);
create table spans (v span);
insert into spans values ('(1,2)');
create function widened(x span) returns span stable language plpgsql as $$
begin return jsonb_populate_record(x, '{"n": 2000000}'); end $$;
begin;
declare wide scroll cursor for select widened(v) from spans;
savepoint narrow;
alter type span add attribute n int;
fetch wide;
rollback to narrow;
fetch first from wide;
commit;
-- A row that the new type cannot hold is in nobody's way until it is read.
create table words (id int, word text);
insert into words values (1, 'one');
create function measured(x words) returns int language sql as $$ alter table words alter word type int using length(word); select 1 $$;
begin;
select measured('(2,two)');
rollback;
do $$ declare r record; x words; begin
  for r in select words from words loop x := r.words; end loop;
  begin alter table words alter word type int using 0; perform 1 / 0; exception when division_by_zero then null; end;
  insert into words select x.*;
  alter table words alter word type int using length(word);
  x := row(2, 5);
  insert into words select x.*;
end $$;
select * from words;
-- What the calling statement cannot name comes back from a temporary file.
create function longer(x span, alters bool) returns span language plpgsql as $$
begin if alters then alter type span add attribute n int; end if; return jsonb_populate_record(x, '{"n": 7}'); end $$;
set work_mem = '64kB';
insert into spans select v from (select longer(v, i = 1) as v, i from spans, generate_series(1, 2000) i offset 0) q order by -i;
select v, count(*) from spans group by v order by v;
