set client_min_messages = warning;
-- Two constraints of one name.
create table t(a int primary key, constraint k check (a>0));
alter table t rename constraint t_pkey to k;
alter index t_pkey rename to k;
drop schema public cascade;
create schema public;

-- Conditions stay boolean.
create table t(a bool, b int);
create unique index on t(b) where a;
alter table t alter a type text;
create table u(a bool check (a));
alter table u alter a type text;
drop schema public cascade;
create schema public;

-- Defaults that name later sequences.
create table t(a serial, b int default nextval('t_c_seq'), c serial);
create table u(b int default currval('u_c_seq'), c int generated always as identity);
drop schema public cascade;
create schema public;

-- A view's row type grows.
create view v as select 1 a;
create view w as select v, to_json(v) j from v;
create table h(r v);
insert into h values (row(1));
create unique index on h(r);
create view x as select '(1)'::v r;
create function f() returns setof v language sql as 'table v';
create view y as select * from f() with ordinality;
create or replace view v as select 1 a, 2 b;
table w;
table h;
insert into h values (row(1,null));
table y;
select (r).b from x;
drop schema public cascade;
create schema public;

-- It cannot hold itself.
create view v as select 1 a;
create or replace view v as select 1 a, null::v b;
drop schema public cascade;
create schema public;

-- NULL over a domain's default.
create domain d int default 1;
create domain e d;
alter domain d set default 2;
create table t(a e);
insert into t default values;
create domain f d default null;
alter table t add b f, add c d default null;
table t;
select typdefault from pg_type where typname='f';
