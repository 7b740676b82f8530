-- A string goes on after the end of a line.
do $$ begin raise notice 'one % '
  -- between
  'two %', 1, 2; raise notice e'a\t'
  'b\'c'; end $$;
do $$ begin raise notice 'one' 'two'; end $$;
-- $0 has the type of a polymorphic result.
create function either(a anyelement, b anyelement) returns anyelement language plpgsql as $$
declare result alias for $0; begin result := coalesce(a, b); return result; end $$;
select either(null, 2), either('x'::text, 'y');
create function twice(a anyelement) returns anyarray language plpgsql as $$ begin $0 := array[a, a]; return $0; end $$;
select twice(1.5);
create function plain() returns int language plpgsql as $$ declare result alias for $0; begin return 1; end $$;
-- Names of variables are folded and cut as those of columns are.
do $$ declare Ärger int := 1; begin raise notice '%', Ärger; end $$;
-- An event trigger sees which statement of a function has set it off.
create function told() returns event_trigger language plpgsql as $$
declare stack text; begin get diagnostics stack = pg_context; raise notice '%', stack; end $$;
create event trigger at_start on ddl_command_start execute function told();
create event trigger at_end on ddl_command_end execute function told();
create function "Make"() returns void language plpgsql as $$ begin create table made (a int); execute 'drop table made'; end $$;
do $$ begin perform "Make"(); end $$;
drop event trigger at_start, at_end;
-- DDL from RETURNING.
create table tenants (id int primary key);
create function schema_for(verb text, id int) returns int language plpgsql as $$
begin execute format('%s schema tenant_%s', verb, id); return id; end $$;
insert into tenants values (1), (2) returning schema_for('create', id);
update tenants set id = id + 10 returning schema_for('create', id);
delete from tenants where id = 11 returning schema_for('drop', id);
insert into tenants values (3), (1) returning schema_for('create', id);
select nspname from pg_namespace where nspname like 'tenant%' order by 1;
select * from tenants;
create function widen() returns int language plpgsql as $$ begin alter table tenants add b int; return 1; end $$;
insert into tenants values (5) returning widen();
