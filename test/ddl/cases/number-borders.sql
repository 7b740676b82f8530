select count(*) from generate_series(0, 99) x where width_bucket(x::float8, 0, 100, 100) <> x + 1;
select count(*) from generate_series(1, 49) x where width_bucket(x::float8, 49, 0, 49) <> 50 - x;
select sum(width_bucket(x / 100::float8, 0, 1, 100)), sum(width_bucket(x / 100::float8, 0.1, 0.7, 6)) from generate_series(0, 100) x;
select ~9007199254740991 = -9007199254740992, ~(-9007199254740991) = 9007199254740990;
select n, 10 ^ n, (-5) ^ n, 1.05::float8 ^ n from unnest('{-24,-9,-5,-4,-1,0,1,2,3,26,300}'::int[]) n;
select '-0'::float8 ^ 3, '-inf'::float8 ^ -3, (-1) ^ (-2147483648), 1.000000001::float8 ^ 2000000000, 2 ^ -1000;
