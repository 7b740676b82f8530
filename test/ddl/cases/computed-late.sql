-- What is not computed for the rows that do not need it.
create sequence q;
create table w as select g as id, g % 3 as a, case when g % 3 = 0 then 'n/a' else g::text end as value from generate_series(1, 12) g;
select distinct on (a) a, nextval('q') from w order by a, id;
select distinct on (a) a, id + nextval('q'), nextval('q') from w order by a desc, id desc limit 1 offset 1;
select distinct on (a) a, nextval('q') as n from w order by a, n;
select distinct on (a) a, sum(id) + nextval('q'), rank() over (order by sum(id)) from w group by a, id % 2 order by a, sum(id);
select currval('q');
select case when a > 0 then n end, other from w, lateral (select value::int as n, id + 1 as other) s where id < 5 order by id;
select other, sum(case when a > 0 then n * n end) from w cross join lateral (select value::int as n, id % 2 as other) s group by other order by 1;
select case when w.a > 0 then n end from w left join w v on v.id = w.id + 11, lateral (select coalesce(v.id, w.value::int) as n) s where w.id < 4 order by w.id;
select case when id > 0 then n end from w left join lateral (select id * 2 as n) s on a = 1 where id < 4 order by id;
select (select sum(case when v.a > 0 then n end) from w v, lateral (select v.value::int + w.id as n) s) from w where id < 3 order by id;
