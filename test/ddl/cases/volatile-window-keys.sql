create sequence s;
select g, count(*) over (partition by nextval('s') % 2) from generate_series(1, 5) g order by g;
select g, rank() over (order by nextval('s') / 2 desc) from generate_series(1, 5) g order by g;
select nextval('s'), sum(g) over (order by nextval('s') range 1 preceding) from generate_series(1, 4) g;
select g, count(*) over (partition by (select nextval('s') % 2 + 0 * g)) from generate_series(1, 5) g order by g;
select g, sum(count(*)) over (order by g, nextval('s')), rank() over (order by g desc) from generate_series(1, 3) g group by g order by g;
select currval('s');
select count(distinct r) from (select rank() over (order by (random() * 3)::int) r from generate_series(1, 1000)) w;
