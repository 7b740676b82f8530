create table edges (source int, target int, weight int);
insert into edges values (1, 2, 3);
update edges set (target, weight) = (select 4, 5) returning *;
update edges set (source, target) = (select target, source) returning *;
create type pair as (x int, y int);
create table t (source pair, a int, b int);
insert into t values ((8, 9), 0, 0);
update t set (a, b) = (select 1, 2) returning *;
