select jsonb_path_query('{"i":1,"a":[5,6]}', '$ ? (@.a[@.i] == 6)');
select jsonb_path_query('[1.2345678901234567890, "1.2345678901234567890", 1.50]', '$.double()');
select jsonb_path_query_array('[1,{}]', 'strict -$[0,5]', '{}', true);
select '{"a":1}'::jsonb @? '$.a ? (@ == $x)', '{}'::jsonb @@ '$x == null';
-- A method of a predicate.
select jsonb_path_query('1', p) from unnest(array['(exists($)).type()', '(!($ == 1)).type()', '(($ == 1) is unknown).type()', '(!exists($)) ? (@ == false)']::jsonpath[]) p;
select '400'::jsonb @? p, '0'::jsonb @? p, md5(p::text::jsonpath::text) from (select ('$ ? (' || string_agg('@ == ' || i, ' || ') || ')')::jsonpath p from generate_series(1, 1000) i) s;
select '(((1) - 2) * 3).abs()'::jsonpath, '((($ > 1)) is unknown && !(($.a).b == 1))'::jsonpath;
