-- The predefined roles stay as they are.
create role manager createrole;
create role managed;
set role manager;
begin;
alter role pg_read_all_data login;
rollback;
begin;
alter role pg_monitor rename to watcher;
rollback;
begin;
alter role pg_monitor set work_mem = 100;
rollback;
grant pg_database_owner to managed;
grant manager to pg_database_owner;
grant pg_monitor to managed granted by postgres;
reset role;
drop role manager, managed;
