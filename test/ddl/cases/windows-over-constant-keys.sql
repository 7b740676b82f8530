create table t (a int);
insert into t values (1), (2);
select 5::text, count(*) over (partition by 5::text) from t group by rollup (5::text) order by 1;
select 'all'::text as region, rank() over (order by 'all'::text) from t group by rollup (1) order by 1;
