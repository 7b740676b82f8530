-- Checks and indexes that read a field of another type follow its new type.
create type ty as (p int, x int, y text collate "C");
create function f(text) returns ty immutable language plpgsql as 'begin return $1::ty; end';
create table t (a text);
create unique index on t (((f(a)).x));
insert into t values ('(1,1,)');
alter type ty alter attribute x type text;
insert into t values ('(1,y,)'), ('(1,z,)');
insert into t values ('(2,1,)');
select a from t where (f(a)).x = 'z';
alter type ty alter attribute x type int;
drop table t;
alter type ty alter attribute x type int;
create table c (a text check ((a::ty).x > 5), b text check ((b::ty).y < 'a'));
alter type ty alter attribute x type date;
alter type ty alter attribute x type numeric;
insert into c (a) values ('(1,5.5,)');
insert into c (a) values ('(1,4.5,)');
alter type ty alter attribute y type text collate "en-x-icu";
insert into c (b) values ('(1,1,B)');
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'c'::regclass order by conname;
drop table c;
-- The generated column has the field's number.
create table g (a text, g numeric generated always as ((f(a)).x) stored);
alter type ty alter attribute x type text;
drop table g;
-- A default's function reads the whole family while the column is added.
create table p (a int) partition by list (a);
create table p1 partition of p for values in (1);
create table p2 partition of p default;
insert into p values (1), (2);
create function last_a() returns int language plpgsql as 'declare r record; begin select * into r from p order by a desc limit 1; return r.a; end';
alter table p add b int not null default last_a();
select * from p order by a;
select attrelid::regclass, attnotnull from pg_attribute where attname = 'b' and attrelid >= 'p'::regclass order by 1;
-- A whole row as the key is the parent's, whatever order the partition's columns have.
create table w (a int, b int) partition by list ((w));
create table w1 (b int, a int);
insert into w1 (a, b) values (2, 1);
alter table w attach partition w1 for values in ('(1,2)');
update w1 set a = 1, b = 2;
alter table w attach partition w1 for values in ('(1,2)');
insert into w values (1, 2);
update w set a = a;
insert into w1 (a, b) values (2, 1);
-- A column that is called as the alias of a query of the server's own.
create table s (d int, e int);
create materialized view m as table s;
create unique index on m (e);
insert into s values (1, 1), (2, 2), (2, 2);
refresh materialized view concurrently m;
