create table f (a int, b int, c text[]);
insert into f values (1, 1, '{x}'), (1, 2, '{y,z}'), (2, 3, '{u,v}'), (3, 1, '{}');
-- With ORDER BY the rows are chosen first, unless a set is among the keys.
select distinct on (a) a, b, generate_series(1, 3) g from f order by a, b desc;
select distinct on (a) upper(unnest(c)) from f order by a desc, b desc;
select distinct on (a) a, generate_series(1, b - 1) from f order by a, b;
select distinct on (a) a, b, generate_series(1, 2) from f order by a, b limit 3 offset 1;
select distinct on (a) a, generate_series(1, 2) from f order by a fetch first 1 row with ties;
select distinct on (a % 2) a, generate_series(1, sum(b)) from f group by a order by a % 2, a;
select distinct on (a) a, generate_series(1, rank() over (order by b)) from f order by a, b desc;
select count(*) from (select distinct on (a) a, unnest(c) from f order by a, b desc) s where a < 3;
select distinct on (a) a, b, generate_series(1, 3) g from f order by a, g desc, b;
select distinct on (g) a, b, generate_series(1, 3) g from f order by g, b desc;
select count(*) from (select distinct on (a) a, generate_series(1, 3) from f) s;
