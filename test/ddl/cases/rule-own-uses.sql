set client_min_messages = warning;
-- A rule does not need what the rules that it sets off need.
create table t(a int);
create table l(a int,b int);
create view v as select a from l;
create table m(a int);
create rule s as on insert to l do also insert into m values (new.a);
create rule r as on insert to t do also insert into l values (new.a);
drop table m cascade;
insert into t values (1);
table l;
drop schema public cascade;
create schema public;

-- Nor what a view that it changes once needed.
create table l(a int, b int);
create table t(a int);
create view v as select a from l where b>0;
create rule r as on insert to t do also delete from v;
create or replace view v as select a from l;
alter table l drop b;
