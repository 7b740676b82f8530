-- DO NOTHING needs SELECT on some column of the target: its condition can count the rows.
create table t (a int, b int);
insert into t values (1, 1), (2, 2);
create role merging;
set role merging;
merge into t using (select 1) s on true when matched then do nothing;
reset role;
grant select (b) on t to merging;
set role merging;
merge into t using (select 1) s on true when matched then do nothing;
reset role;
drop table t;
drop role merging;
