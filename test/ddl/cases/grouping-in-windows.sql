-- GROUPING in a window's definition tells the grouping set of each row, as it does in the select list.
create table t (id int primary key, a text, b text, n int);
insert into t values (1, 'x', 'p', 1), (2, 'x', 'q', 2), (3, 'y', 'p', 4), (4, 'y', null, 8), (5, null, 'q', 16);
select a, b, sum(n), rank() over (partition by grouping(a) + grouping(b), case when grouping(b) = 0 then a end order by sum(n) desc) from t group by rollup (a, b) order by grouping(a, b), 1, 2;
select a, b, dense_rank() over w from t group by cube (a, b) window w as (order by grouping(b, a)) order by 3, 1, 2;
select a, count(*) over (partition by (select grouping(a))) from t group by rollup (a) order by 2, 1;
select id, a, rank() over (order by grouping(a), id) from t group by a, id order by 1;
create view v as select a, count(*) over (partition by grouping(a)) from t group by rollup (a);
select * from v order by 2, 1;
select rank() over (order by grouping(b)) from t group by a;
