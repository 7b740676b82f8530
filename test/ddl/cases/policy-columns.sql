-- A policy needs the columns that its subqueries read.
create table m(org int);
create table t(id int, org int);
create policy p on t using (exists (select from m where m.org=t.org));
alter table t drop org;
alter table t alter org type text;
alter table t drop org cascade;
select count(*) from pg_policy;
