do $$ begin for i in 1..2 loop raise notice '%', found; end loop; raise notice '%', found; for i in 1..0 loop end loop; raise notice '%', found; end $$;
do $$ declare k int; begin <<o>> loop for i in 1..2 loop perform 1 where false; exit o; end loop; end loop; raise notice '%', found; end $$;
do $$ declare k int; begin <<o>> loop for k in select 1 loop perform 1 where false; exit o; end loop; end loop; raise notice '%', found; end $$;
do $$ declare k int; begin <<o>> loop foreach k in array array[1] loop perform 1 where false; exit o; end loop; end loop; raise notice '%', found; end $$;
do $$ declare k int; begin <<o>> loop while true loop perform 1 where false; exit o; end loop; end loop; raise notice '%', found; end $$;
do $$ begin <<o>> for i in 1..2 loop raise notice '%', found; for j in 1..2 loop continue o; end loop; end loop; end $$;
