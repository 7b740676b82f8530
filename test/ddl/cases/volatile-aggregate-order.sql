create sequence s;
select array_agg(nextval('s') % 5 order by nextval('s') % 5) from generate_series(1, 5);
select currval('s');
select array_agg(distinct (random() * 5)::int order by (random() * 5)::int desc) from generate_series(1, 1000);
select md5(string_agg(distinct g::text, ',' order by g::text desc)), md5(array_agg(g order by g % 7, g desc)::text) from generate_series(1, 5000) g;
