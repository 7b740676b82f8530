-- jsonb as it comes from rows: searched, printed, spilled and stored again.
create table d as select g as id, jsonb_build_object('id', g, '', 'é"' || g, 'price', g * 1.25, 'in', jsonb_build_object('k', array[g % 7, -g]), 'none', null) as j from generate_series(1, 3000) g;
select j, j -> 'in' -> 'k', j #>> '{in,k,1}', j ->> '', j -> 'none', j -> 'absent', j ? 'none', j ?| '{a,b}', j #> '{}' from d where id = 77;
select count(*) filter (where j @> '{"in": {"k": [3]}, "none": null}'), count(*) filter (where j @> '{}'), count(*) filter (where j @> '[]') from d;
update d set id = -id;
set work_mem = '64kB';
select md5(string_agg(j::text, '')), sum((j -> 'price')::numeric) from (select j from d order by id % 97, id) s;
select count(*) from d a join d b using (j);
-- A path that begins with a key reads that member alone.
create table walked (id int, body jsonb);
insert into walked values (1, '{"a": {"n": [1, 2, 3]}, "b": 2, "text": "long enough to be kept"}'),
  (2, '[{"a": {"n": [5]}, "b": 1}, "long enough to be kept"]'), (3, '{"a": null, "text": "long enough to be kept"}');
select id, jsonb_path_query_array(body, '$.a.n ? (@ > $.b)'), body @? '$.a', body @? '$.b', body @? 'strict $.b' from walked order by 1;
select body @@ '$.a.keyvalue().id == $.*  ? (exists (@.n)).keyvalue().id' from walked where id = 1;
select jsonb_path_query(body, 'strict $.b') from walked where id = 3;
select body #- '{b,NULL}' from walked where id = 1;
