select i, sum(m::money) over (order by i rows 1 preceding) from unnest('{1.5,-2,NULL,NULL,90000000000000000,3,4}'::numeric[]) with ordinality t (m, i);
select max(x) from (select sum(i::money) over (order by i rows 3000 preceding) x from generate_series(1, 10000) i) s;
select sum(90000000000000000::money) from generate_series(1, 2);
