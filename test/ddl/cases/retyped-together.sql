-- Columns that are compared with each other change their types in one statement.
create table person (id text primary key, boss text references person, friend text, check (id <> friend));
create index on person (coalesce(boss, friend)) include (friend) where boss <> id;
create statistics paired on (boss = friend), id from person;
insert into person values ('1', null, '2'), ('2', '1', '10'), ('10', '2', '1');
alter table person alter id type int using id::int, alter boss type int using boss::int, alter friend type int using friend::int;
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'person'::regclass order by conname;
select indexdef from pg_indexes where tablename = 'person' order by indexname;
select * from person where coalesce(boss, friend) = 1 and boss <> id;
insert into person values (3, 4, 1);
insert into person values (3, 1, 3);
delete from person where id = 2;
-- A key that refers to its own table follows the referenced column too.
alter table person alter id type bigint;
insert into person values (5000000000, 10, 1);
insert into person values (4, 3, 1);
delete from person where id = 10;
create table tree (id int primary key, parent int references tree);
alter table tree alter id type text;
table person order by id;
