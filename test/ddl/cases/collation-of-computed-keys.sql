create collation anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table t (id int, name text collate anycase);
insert into t select g, (array['a', 'A'])[g % 2 + 1] from generate_series(1, 1000) g;
analyze t;
select count(*) from t group by coalesce(name, '');
select count(*) from t group by array[name];
select count(*) from t group by rollup (trim(name));
select count(*) over (partition by trim(name)), rank() over (order by trim(name)) from t where id < 3;
select id from (select id, row_number() over (partition by trim(name) order by id) n from t) w where n <= 2;
