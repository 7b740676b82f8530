-- A table below another has no row trigger with transition tables.
create function nothing() returns trigger language plpgsql as $$ begin return null; end $$;
create table whole (id int) partition by list (id);
create table part partition of whole for values in (1);
create table parent (id int);
create table child () inherits (parent);
create table loose (id int);
create trigger t after insert on part referencing new table as n for each row execute function nothing();
create trigger t after insert on child referencing new table as n for each row execute function nothing();
create trigger t after insert on part referencing new table as n for each statement execute function nothing();
create trigger t after insert on parent referencing new table as n for each row execute function nothing();
create trigger t after delete on loose referencing old table as o for each row execute function nothing();
alter table whole attach partition loose for values in (2);
alter table loose inherit parent;
