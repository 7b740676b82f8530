-- What a statement's own event trigger writes is no earlier write of a pipeline.
create table log (tag text);
create table whole (a int) partition by list (a);
create table part partition of whole for values in (1);
create function logged() returns event_trigger language plpgsql as $$ begin insert into log values (tg_tag); end $$;
create event trigger logged on ddl_command_start execute function logged();
alter table whole detach partition part concurrently;
table log;
