-- ROW_COUNT after statements that are no queries.
do $$ declare n int; r text; begin
  create table a as select generate_series(1, 3) as x; get diagnostics n = row_count; raise notice 'table % %', n, found;
  create table if not exists a as select 1; get diagnostics n = row_count; raise notice 'skipped %', n;
  create table b as select * from a with no data; get diagnostics n = row_count; raise notice 'no data %', n;
  create materialized view m as select * from a where x > 1; get diagnostics n = row_count; raise notice 'view %', n;
  refresh materialized view m; get diagnostics n = row_count; raise notice 'refresh %', n;
  copy a to '/dev/null'; get diagnostics n = row_count; raise notice 'copy %', n;
  execute 'create table c as select * from a where x > $1' using 2; get diagnostics n = row_count; raise notice 'execute %', n;
  execute 'copy (select * from m) to ''/dev/null'''; get diagnostics n = row_count; raise notice 'execute copy %', n;
  create index on a (x); get diagnostics n = row_count; raise notice 'index %', n;
  execute 'show work_mem' into r; get diagnostics n = row_count; raise notice 'show %', n;
end $$;
do $$ begin execute 'select 1 into zz'; end $$;
select to_regclass('zz');
