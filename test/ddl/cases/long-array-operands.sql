select count(*) filter (where array[g, null] && a), count(*) filter (where a && array[g]), count(*) filter (where a @> array[g, 2]), count(*) filter (where array[g] <@ a) from generate_series(1, 20000) g, (select array_agg(2 * x) a from generate_series(1, 2000) x) t;
create function hits() returns int language plpgsql as $$ declare a int[] := array_fill(0, '{100}'); n int := 0; begin for i in 1..100 loop a[i] := i; a := a || -i; for j in 1..3 loop n := n + (a @> array[i, -i])::int + (a && array[i + 1])::int; end loop; end loop; return n; end $$;
select hits();
