create collation anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
select count(distinct (case when g > 5000 then upper(m) else m end) collate anycase) from generate_series(1, 9000) g, md5((g % 5000)::text) m;
