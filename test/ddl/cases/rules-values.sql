create table t (a int);
create table log (s text, d date);
create rule r as on insert to t do also insert into log values (new.a, '2020-01-01'), ('007', null);
insert into t values (1), (2);
select * from log order by s;
