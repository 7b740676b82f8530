-- JSON is looked up by the names of the column definition list, whatever the aliases.
select * from rows from (json_to_recordset('[{"a":40,"b":"foo"},{"a":"100","b":"bar"}]') as (a integer, b text), generate_series(1, 3)) as x (p, q, s);
create view swapped as select * from rows from (jsonb_to_recordset('[{"a":1,"b":2}]') as (a int, b int)) with ordinality z (b, a, n);
select * from swapped;
select pg_get_viewdef('swapped');
select *, to_json(z) from rows from (jsonb_to_record('{"a":1,"b":2}') as (a int, b int)) z (c);
select * from rows from (jsonb_populate_record(null::record, '{"a":1,"b":2}') as (a int, b int)) z (b, a);
create type pair as (a int, b int);
select * from json_populate_recordset(null::pair, '[{"a":1,"b":2}]') z (b, a);
select * from json_populate_record(null::pair, '{"a":1,"b":2}') z (b, a);
