-- A BEGIN ATOMIC body does not depend on what lies behind its views, or in the rules that it sets off.
create table t(a int, b int);
create table log(a int);
create view v as select a from t where b = 1;
create rule r as on insert to t do also delete from log where a = 1;
create function through() returns void begin atomic update v set a = 2; end;
create function ruled() returns void begin atomic insert into t(a) values (1); end;
drop rule r on t;
drop table log;
create or replace view v as select a from t;
alter table t drop b cascade;
select ruled();
select through();
select * from t;
drop view v;
