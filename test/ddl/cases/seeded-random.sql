select setseed(0.5);
select random() from generate_series(1, 3);
select sum(random()::numeric) from generate_series(1, 5000);
select s, setseed(s), random(), random() from unnest('{0,1,-1,-0.123,1e-20}'::float8[]) s;
select i from generate_series(1, 5) i order by random();
