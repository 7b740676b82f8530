-- Written out for each row, these values would take hundreds of megabytes.
create table raw as select n, jsonb_agg(md5(n || '.' || i)) as j, string_agg(md5(n || '.' || i), ',') as t, array_agg(i * n) as a from generate_series(1, 2) n, generate_series(1, 3000) i group by n;
set work_mem = '256kB';
set temp_file_limit = '20MB';
select n, e, j ->> 0 from raw, jsonb_array_elements_text(j) e order by e offset 5997;
select n, e, left(t, 5) from raw, string_to_table(t, ',') e order by e offset 5997;
select n, e, a[7] from raw, unnest(a) e order by md5(e::text), n offset 5997;
