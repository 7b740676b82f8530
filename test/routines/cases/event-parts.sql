create table parents (id int primary key);
create function tell() returns event_trigger language plpgsql as $$ begin raise notice '%', (select string_agg(command_tag || ' ' || object_identity, ', ') from pg_event_trigger_ddl_commands()); end $$;
create event trigger tell on ddl_command_end execute function tell();
create table children (id serial primary key, a int references parents, b int references parents, c int generated always as identity, unique (a));
create table checked (a int check (a > 0));
alter table checked add b serial, add c int unique, add d int references parents;
create table whole (id int primary key, p int references parents) partition by range (id);
create sequence counter owned by checked.c;
drop event trigger tell;
