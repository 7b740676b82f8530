create sequence s;
set work_mem = '64kB';
select count(*), max(k) from (select nextval('s') k from generate_series(1, 9000) group by 1) g;
select count(*), max(k) from (select nextval('s') k from generate_series(1, 9000) group by rollup (1)) g;
select count(*) = count(distinct k) from (select (random() * 5000)::int k from generate_series(1, 9000) group by 1) g;
