select jsonb_path_query('{"i":1,"a":[5,6]}', '$ ? (@.a[@.i] == 6)');
select jsonb_path_query('[1.2345678901234567890, "1.2345678901234567890", 1.50]', '$.double()');
select jsonb_path_query_array('[1,{}]', 'strict -$[0,5]', '{}', true);
select '{"a":1}'::jsonb @? '$.a ? (@ == $x)', '{}'::jsonb @@ '$x == null';
-- A method of a predicate.
select jsonb_path_query('1', p) from unnest(array['(exists($)).type()', '(!($ == 1)).type()', '(($ == 1) is unknown).type()', '(!exists($)) ? (@ == false)']::jsonpath[]) p;
