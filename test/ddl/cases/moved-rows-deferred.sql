-- Rows that DDL has only moved leave no deferred check behind when they are updated.
set timezone = utc;
create table parent (id int primary key);
create table child (parent int references parent deferrable initially deferred, n int, at timestamp);
insert into parent values (1);
insert into child values (1, 1), (1, 2);
begin;
alter table child add primary key (n);
update child set n = n + 10, at = '2001-01-01';
alter table child alter at set not null;
commit;
begin;
alter table child alter at type timestamptz;
update child set n = n + 10, at = '2001-01-01';
alter table child alter at set not null;
commit;
begin;
alter table child drop constraint child_pkey;
update child set n = n + 10, at = '2001-01-01';
alter table child alter at set not null;
commit;
-- A check that waits still follows its row.
begin;
alter table child add primary key (n);
update child set parent = 9 where n = 31;
update child set n = 0 where n = 31;
commit;
select parent, n from child order by n;
