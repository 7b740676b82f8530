create collation anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
select lower(mode() within group (order by x collate anycase)) from unnest('{a,A,a,A,b,b,b}'::text[]) x;
select abs(mode() within group (order by x)) from unnest('{0,-0,0,-0,1,1,1}'::float8[]) x;
select mode() within group (order by x) from unnest('{NaN,1,NaN}'::float8[]) x;
