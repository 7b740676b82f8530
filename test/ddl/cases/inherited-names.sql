select x::float8 from unnest('{constructor}'::text[]) x;
select x::float4 from unnest('{__proto__}'::text[]) x;
select x::numeric from unnest('{constructor}'::text[]) x;
select 'a' ~ '[[.toString.]]';
select encode('a', 'constructor');
select convert_to('a', 'constructor');
select ts_headline('english', 'a', 'a'::tsquery, '__proto__=1');
