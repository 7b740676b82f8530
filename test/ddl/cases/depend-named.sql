set client_min_messages = warning;
-- Constants that name objects.
create function f() returns int language sql as 'select 1';
create type e as enum('a');
create schema s;
create view v as select 'f'::regproc a, 'f()'::regprocedure b, 'e'::regtype c, 's'::regnamespace d;
drop function f;
drop type e;
drop schema s;
table v;
drop schema public cascade;
create schema public;

-- The operator of ANY.
create function lt(int,int) returns bool immutable language sql as 'select $1<$2';
create operator <<< (function=lt,leftarg=int,rightarg=int);
create view v as select 1 <<< any(select 2) a;
drop operator <<<(int,int);
create aggregate ag(int)(sfunc=int4pl,stype=int);
create view w as select ag(1) over();
drop aggregate ag(int);
drop schema public cascade;
create schema public;

-- The collation of an exclusion constraint.
create collation c from "C";
create view v as select 'a' collate c < 'b' x;
drop collation c;
drop view v;
create table t(a text, exclude (a collate c with =));
drop collation c;
insert into t values ('a'),('a');
drop schema public cascade;
create schema public;

-- Its operator class.
create extension btree_gist;
create table t(a int, r int4range, exclude using gist(a with =, r with &&));
drop extension btree_gist;
insert into t values (1,'[1,2]'),(1,'[1,2]');
drop schema public cascade;
create schema public;

-- It goes with that.
create extension btree_gist;
create table t(a int, r int4range, exclude using gist(a with =, r with &&));
drop extension btree_gist cascade;
insert into t values (1,'[1,2]'),(1,'[1,2]');
drop schema public cascade;
create schema public;

-- A check without columns.
create table p(a int, check (false) no inherit);
alter table p add constraint k check (true);
create index i on p((1));
comment on constraint k on p is 'x';
drop table p;
select count(*) from pg_description where objoid>16383;
drop schema public cascade;
create schema public;

-- The schema of a multirange.
create schema z;
create type r as range(subtype=int, multirange_type_name=z.m);
drop schema z;
select '{[1,2]}'::z.m;
