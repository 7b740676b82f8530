-- An event trigger names dropped routines in full, also where their schema and their arguments' types have gone with them.
create table heard (identity text);
create function hear() returns event_trigger language plpgsql as $$
begin
  insert into heard select object_identity from pg_event_trigger_dropped_objects() where object_type in ('function', 'procedure', 'operator');
end $$;
create event trigger hearing on sql_drop execute function hear();
create schema "Sa";
create type "Sa".mood as enum ('ok');
create function "Sa".f() returns int language sql as 'select 1';
create procedure "Sa".p(a "Sa".mood, b "Sa".mood[], c text, d int) language sql as 'select 1';
create function "Sa".same(text, "Sa".mood) returns bool language sql as 'select true';
create operator "Sa".== (leftarg = text, rightarg = "Sa".mood, function = "Sa".same);
set client_min_messages = warning;
drop schema "Sa" cascade;
select * from heard order by 1;
-- A temporary routine's schema has its number.
create function pg_temp.brief() returns int language sql as 'select 1';
drop function pg_temp.brief();
select regexp_replace(identity, '[0-9]+', 'N') from heard where identity like '%brief%';
drop event trigger hearing;
