-- What event triggers are told of the rarer kinds of objects.
create table t (a int, b int);
create type mood as enum ('ok');
create function mood_number(mood) returns int language sql as 'select 1';
create function told() returns event_trigger language plpgsql as $$
declare r record;
begin
  for r in select * from pg_event_trigger_ddl_commands() loop
    raise notice '% | % | % | %', r.command_tag, r.object_type, r.schema_name, r.object_identity;
  end loop;
end $$;
create function gone() returns event_trigger language plpgsql as $$
declare r record;
begin
  for r in select * from pg_event_trigger_dropped_objects() where object_type <> 'type' order by object_type collate "C" loop
    raise notice '% | % | % | % | %', r.object_type, r.original, r.schema_name, r.object_name, r.object_identity;
  end loop;
end $$;
create event trigger told on ddl_command_end execute function told();
create event trigger gone on sql_drop execute function gone();
create rule r as on insert to t do nothing;
alter rule r on t rename to "R";
drop rule "R" on t;
create policy p on t using (true);
alter policy p on t using (false);
drop policy p on t;
create statistics s on a, b from t;
alter statistics s rename to s2;
drop statistics s2;
create cast (mood as int) with function mood_number(mood);
drop cast (mood as int);
create operator === (leftarg = int, rightarg = int, function = int4eq);
alter operator === (int, int) set (restrict = eqsel);
drop operator === (int, int);
create text search dictionary d (template = simple);
create text search configuration c (copy = english);
alter text search configuration c alter mapping for word with d;
alter text search dictionary d (accept = false);
drop text search configuration c;
drop text search dictionary d;
create foreign data wrapper w;
create server there foreign data wrapper w;
alter server there version '2';
drop foreign data wrapper w cascade;
create view v as select 1 as a;
create or replace rule "_RETURN" as on select to v do instead select 2 as a;
create rule r as on insert to t do nothing;
create policy p on t using (true);
create statistics s on a, b from t;
drop table t;
drop event trigger told;
drop event trigger gone;
