-- Each way to move a cursor, from each place, over no to two rows: what it finds, and what lies before it then.
create function moved(size int, place int, way text) returns text language plpgsql as $$ declare c refcursor := 'c'; found_row int; row_before int; begin open c scroll for select * from generate_series(1, size); move forward place from c; execute 'fetch ' || way || ' from c' into found_row; fetch prior from c into row_before; close c; return concat(found_row, '/', row_before); end $$;
with moves as materialized (select *, moved(size, place, way || ' ' || n) from generate_series(0, 2) size, generate_series(0, size + 1) place, unnest('{absolute,relative,forward,backward}'::text[]) way, generate_series(-4, 4) n) select size, place, way, string_agg(moved, ' ' order by n) from moves group by 1, 2, 3 order by 1, 2, 3;
do $$ declare c scroll cursor for select 1 where false; begin open c; move next from c; move first from c; assert not found; end $$;
drop function moved;
