-- jsonb as it comes from rows: searched, printed, spilled and stored again.
create table d as select g as id, jsonb_build_object('id', g, '', 'é"' || g, 'price', g * 1.25, 'in', jsonb_build_object('k', array[g % 7, -g]), 'none', null) as j from generate_series(1, 3000) g;
select j, j -> 'in' -> 'k', j #>> '{in,k,1}', j ->> '', j -> 'none', j -> 'absent', j ? 'none', j ?| '{a,b}', j #> '{}' from d where id = 77;
select count(*) filter (where j @> '{"in": {"k": [3]}, "none": null}'), count(*) filter (where j @> '{}'), count(*) filter (where j @> '[]') from d;
update d set id = -id;
set work_mem = '64kB';
select md5(string_agg(j::text, '')), sum((j -> 'price')::numeric) from (select j from d order by id % 97, id) s;
select count(*) from d a join d b using (j);
