-- A domain takes the default of the domain beneath it once, when it is made.
create domain bottom as int default 5;
create domain middle as bottom;
create domain top as middle;
create domain bare as int;
create domain over_bare as bare;
create table t (n int, m middle, t top, o over_bare);
alter domain bottom set default 7;
alter domain bare set default 8;
insert into t (n) values (1) returning *;
insert into t values (2, default, default, default) returning *;
insert into t values (3, default, default, default), (4, default, default, default) returning *;
alter domain middle drop default;
update t set m = default, t = default, o = default where n = 1 returning *;
alter table t add later middle, add latest top, add last over_bare;
select * from t order by n;
alter domain bottom drop default;
insert into t default values returning *;
