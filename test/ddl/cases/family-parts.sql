set client_min_messages = warning;
-- A check of a system column.
create table p(a int, b int) partition by list(a);
create table c partition of p for values in (1);
alter table p add check (tableoid<>0 and b>0);
create table d partition of p for values in (2);
select conkey from pg_constraint where conrelid='d'::regclass;
alter table p drop b;
drop table c;
drop schema public cascade;
create schema public;

-- A child's column of another collation.
create table p(a int);
create table c(b text collate "C") inherits(p);
alter table p add b text collate "POSIX";
drop schema public cascade;
create schema public;

-- LIKE makes an inherited column a generated one.
create table p(a int default 1);
create table s(a int, b int generated always as (a+1) stored);
create table q(b int);
create table c(like s including all) inherits (q);
insert into c(a) values (1);
update c set a=5;
table c;
drop schema public cascade;
create schema public;

-- The parent says which columns become NULL.
create table r(a int,b int, primary key(a,b));
create table p(a int,b int, foreign key(a,b) references r on delete set null (b)) partition by list(a);
create table c(a int,b int, foreign key(a,b) references r on delete set null);
alter table p attach partition c default;
insert into r values (1,1);
insert into p values (1,1);
delete from r;
table p;
drop schema public cascade;
create schema public;

-- A unique constraint as a part of the primary key.
create table p(a int,b int, primary key(a,b)) partition by list(a);
create table c(a int not null,b int primary key, unique(a,b));
alter table p attach partition c default;
insert into p values (1,1);
insert into p values (1,1) on conflict(a,b) do nothing;
insert into p values (1,1) on conflict on constraint p_pkey do update set b=2;
table p;
create table f(a int, b int, foreign key(a,b) references p on delete cascade);
insert into f values (1,2);
insert into f values (2,2);
select * from p where a=1 and b=2;
delete from p;
table f;
drop schema public cascade;
create schema public;

-- The same, as a dump says it.
create table p(a int not null) partition by list(a);
create table c partition of p default;
alter table only p add primary key(a);
alter table only c add unique(a);
alter index p_pkey attach partition c_a_key;
insert into p values (1),(1);
drop schema public cascade;
create schema public;

-- REINDEX does not make up for missing parts.
create table p(a int) partition by list(a);
create table c partition of p default;
create unique index i on only p(a);
insert into p values (1),(1);
reindex index concurrently i;
reindex table concurrently p;
select indisvalid from pg_index where indexrelid='i'::regclass;
create table f(a int references p(a));

-- CLUSTER marks no partitioned index.
create index j on p(a);
cluster p using j;
select indisclustered from pg_index where indexrelid='j'::regclass;
