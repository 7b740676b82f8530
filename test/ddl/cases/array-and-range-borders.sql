create type spans as range (subtype = int4range);
select spans('[1,2)', '[3,4)'), '[2,3)'::int4range <@ spans('[1,2)', '[3,4)'), spans('[1,2)', '[3,4)') @> '[5,6)'::int4range;
select upper(range_agg(m)) from (select range_agg(int4range(2 * g, 2 * g + 1)) m from generate_series(1, 200000) g) t;
create extension ltree;
select lca(array_agg('a.b'::ltree)) from generate_series(1, 200000);
create collation ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
select array_position(array['a', 'A'] collate ci, 'A', 1), array_position('{}'::int[], 1, null), array_position('[-2147483648:-2147483648]={1}'::int[], 1);
create table lists as select null::int[] a;
update lists set a[1:2] = null returning a;
