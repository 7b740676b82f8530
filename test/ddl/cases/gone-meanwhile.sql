-- A deferred check goes with its constraint.
create table parent (id int primary key);
create table child (id int references parent initially deferred);
begin;
insert into child values (1);
drop table parent cascade;
commit;
select * from child;
-- A policy keeps its roles, until DROP OWNED takes them out.
create role policy_one;
create role policy_two;
create policy alone on child to policy_one using (true);
create policy shared on child to policy_one, policy_two using (true);
create policy everybody on child using (true);
drop role policy_two;
drop owned by policy_one;
select policyname, roles from pg_policies order by 1;
drop role policy_one;
drop owned by policy_two;
select policyname, roles from pg_policies order by 1;
drop role policy_two;
-- An exclusion constraint over expressions alone goes with its table.
create table spans (a int, b int, exclude using gist (int4range(a, b) with &&));
drop table spans;
