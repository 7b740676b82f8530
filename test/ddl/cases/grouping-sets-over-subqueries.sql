create table a (x int, y int);
insert into a values (1,1),(2,0),(3,5);
select count(p), count(q), count(p + q) from (select p, q from (select x p, x q from a) s group by grouping sets (p, q)) g;
select p + 1, q from (select x p, x + 1 q from a) s group by grouping sets (p, q) order by 1,2;
select q, 7 from (select x p, 7 q from a) s group by rollup (q) order by 1,2;
