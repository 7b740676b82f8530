-- DDL keeps the routine's user, settings and transition tables to its end, and leaves none behind.
create role definer_guest;
create schema hidden;
create table hidden.secret as select 42 as n;
create function build() returns text language plpgsql security definer set search_path = hidden as $$
begin
  create table copied as select n, current_user::text as who from secret;
  alter table copied add more int default 1;
  create index on copied (n);
  truncate secret;
  return (select who from copied);
end $$;
set role definer_guest;
select build(), current_user;
select current_user, current_setting('search_path');
select build();
select current_user, current_setting('search_path');
reset role;
select tablename, tableowner from pg_tables where schemaname = 'hidden' order by 1;
drop role definer_guest;
create function stage() returns trigger language plpgsql as $$
begin
  create table staged as select * from added;
  return null;
end $$;
create trigger stage after insert on hidden.secret referencing new table added execute function stage();
insert into hidden.secret values (1), (2);
table staged;
