-- What DDL keeps or runs for each row cannot have the statement's parameters.
create table t (s text, n int);
insert into t values ('a', 1), ('b', 2);
create table whole (k int) partition by list (k);
create function tried(command text) returns text language plpgsql as $$
begin execute command using 5; return 'done'; exception when others then return sqlstate || ' ' || sqlerrm; end $$;
select command, tried(command) from unnest(array[
  'alter table t alter s type text using $1',
  'alter table t add later int default $1',
  'alter table t alter n set default $1',
  'alter table t add check (n < $1)',
  'alter table t add g int generated always as (n + $1) stored',
  'create table d (a int default $1)',
  'create table part partition of whole for values in ($1)',
  'create view v as select $1 as a',
  'create materialized view m as select $1 as a',
  'create index on t (n) where n > $1',
  'create policy p on t using (n = $1)',
  'create domain small as int check (value < $1)',
  'create function f(a int default $1) returns int language sql as ''select a''',
  'create rule r as on insert to t where new.n = $1 do nothing',
  'create function g(int) returns int return $1',
  'create table copied as select $1 as a'
]) command;
table t;
table copied;
create function defined(n int) returns void language sql as 'create view w as select $1 as a';
select tried('select defined($1)');
-- A function in SQL may make a table by SELECT INTO.
create function made(n int) returns void language sql as 'select 1; select n as c into temp made';
select made(3);
table made;
