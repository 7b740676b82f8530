-- Calls that leave out an argument follow its default.
create function added(a int, b int default 1, c int default 0) returns int language sql immutable as 'select a + b + c';
create view sums as select added(1) plain, added(1, 2) given, added(c => 100, a => 1) named;
create table summed (id int, x int default added(1), y int generated always as (added(id)) stored);
create or replace function added(a int, b int default 10, c int default 0) returns int language sql immutable as 'select a + b + c';
select * from sums;
insert into summed (id) values (5) returning *;
-- A primary key does not hold for children.
create table animals (id int primary key, legs int);
create table birds () inherits (animals);
insert into animals values (1, 4);
insert into birds values (1, 2);
select id, legs, count(*) from animals group by id, legs order by legs;
-- UPDATE OF a generated column.
create function told() returns trigger language plpgsql as $$ begin raise notice 'told'; return new; end $$;
create trigger telling after update of y on summed for each row execute function told();
update summed set id = 6;
update summed set x = 6;
-- Columns go before their types, in whichever order these were made.
create schema doomed;
create type doomed.state as enum ('a', 'b');
create table doomed.early (id int primary key, v doomed.state);
create table stays (id int);
create type doomed.holder as (x doomed.state);
create table doomed.late (a int primary key);
alter table doomed.early add y doomed.holder, add z doomed.late;
alter table stays add y doomed.holder primary key, add z doomed.late[];
insert into stays values (1, '(a)');
set client_min_messages = warning;
drop schema doomed cascade;
select * from stays;
reset client_min_messages;
create table holder (id int);
create type held as (i int);
alter table holder add x held;
create index on holder (((x).i));
drop type held cascade;
-- An action that does not name OLD runs once.
create table notes (n int);
create table copies (n int);
insert into notes values (1), (2), (3);
create rule copying as on delete to notes do also insert into copies select * from notes;
delete from notes;
select count(*) from copies;
-- No row makes a row of NULLs.
create function no_animal() returns jsonb language plpgsql as $$
declare found_one animals;
begin select * into found_one from animals where false; return to_jsonb(found_one); end $$;
select no_animal();
-- Rules of replicas.
create rule always_noted as on insert to notes do also insert into copies values (-1);
create rule replica_noted as on insert to notes do also insert into copies values (-2);
create rule usually_noted as on insert to notes do also insert into copies values (-3);
alter table notes enable always rule always_noted, enable replica rule replica_noted;
prepare noting as insert into notes values (1);
execute noting;
set session_replication_role = replica;
execute noting;
select n, count(*) from copies where n < 0 group by n order by n;
