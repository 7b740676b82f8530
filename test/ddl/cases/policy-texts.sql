-- A policy's subquery names the columns of the policy's table with the table: a dump must mean what the policy meant.
create table teams (id int primary key, owner int);
create table members (id int, team int);
create policy by_member on teams using (exists (select 1 from members where team = teams.id) and owner > 0);
create policy by_owner on teams using (id in (select id from teams where owner = 1));
create policy by_depth on members with check ((select (select team) from teams t where t.id = team) = id);
select policyname, qual, with_check from pg_policies order by 1;
alter table teams rename to groups;
alter table groups rename id to number;
alter table members rename team to party;
select policyname, qual, with_check from pg_policies order by 1;
-- A policy follows a view that is replaced.
create table notes (id int);
insert into notes values (1), (2);
create view allowed as select 1 as id;
create view through as select id from allowed;
alter table notes enable row level security;
create policy listed on notes using (id in (select id from through));
create role policy_texts_reader;
grant select on notes, through to policy_texts_reader;
create or replace view allowed as select 2 as id;
set role policy_texts_reader;
select * from notes;
reset role;
drop owned by policy_texts_reader;
drop role policy_texts_reader;
