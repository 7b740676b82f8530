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
-- A comment between the parts of a string.
do $$ begin raise notice '%', 'a' -- größer
  'b' || 'c -- stays' -- again
  'd'; end $$;
-- The fields of a record that USING gives.
do $$ declare t tenants := row(7); r record; n int; begin r := t;
execute 'select id + 1 from (select $1.*) r' using r into n; raise notice '%', n;
execute 'select ($1).id' using r into n; raise notice '%', n; end $$;
-- System columns of OLD and NEW.
create table versions (id int primary key, a int);
insert into versions values (1, 0), (2, 0);
create function aged() returns trigger language plpgsql as $$
declare me text := (txid_current() % (2 ^ 32)::bigint)::text;
begin
  if tg_op <> 'INSERT' then raise notice '% %: old is mine: %, of %', tg_when, tg_op, old.xmin::text = me, old.tableoid::regclass; end if;
  if tg_op <> 'DELETE' and tg_when = 'AFTER' then
    raise notice 'new is mine: %, found: %', new.xmin::text = me, (select id from versions where ctid = new.ctid);
  end if;
  return coalesce(new, old);
end $$;
create trigger first before update or delete on versions for each row execute function aged();
create trigger last after insert or update or delete on versions for each row execute function aged();
do $$ begin update versions set a = 1 where id = 1; update versions set a = 2 where id = 1; delete from versions where id = 2; insert into versions values (3); end $$;
-- An evaluation that waits goes on with the answers of its own calls, not with those from when it was prepared.
create function half(n int) returns int immutable language plpgsql as $$ begin return n / 2; end $$;
create function slowly(n int) returns text language plpgsql as $$ begin create temp table slow (); drop table slow; return 'got ' || n; end $$;
create domain large as int check (half(value) > 1);
do $$ begin raise notice '%', slowly(half(10)); raise notice '% %', half(4), slowly('8'::large); end $$;
