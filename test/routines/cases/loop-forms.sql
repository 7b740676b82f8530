-- Loops over cursors, and the names of cursors.
create type c as (a int, b int);
create table t(a int, b text);
insert into t values (1,'a'),(2,'b');
do $$declare x int; begin foreach x in array '1 2'::int2vector loop raise notice '%', x; end loop; end$$;
do $$declare x int; y int; begin foreach x,y in array array[(1,2),null]::c[] loop raise notice '% %', x,y; end loop; end$$;
do $$<<o>> declare k cursor for select a from t; begin for r in o.k loop raise notice '%', r; end loop; end$$;
do $$declare k cursor(n int) for select a from t where a=n; begin for r in k(1) loop raise notice '%', r; end loop; for r in k(n:=2) loop raise notice '%', r; end loop; end$$;
do $$declare k cursor for select a from t; begin for r in k loop commit; raise notice '%', r; end loop; /* close */ end$$;
do $$declare k cursor(n c) for select n.a; r record; begin open k((1,2)); fetch k into r; raise notice '%', r; end$$;
do $$declare k refcursor; r record; begin open k for select from t; fetch k into r; raise notice '%', found; end$$;
do $$declare a refcursor; b refcursor; begin open a for select 1; close a; open b for select 2; open a for select 3; raise notice '%', a::text=b::text; end$$;
do $$declare a refcursor; b refcursor; x int; begin for i in 1..2 loop open a for select 1; close a; open b for select 2; close b; end loop; raise notice '%', a::text=b::text; end$$;
do $$declare x int; begin for x in select 1 where false loop end loop; raise notice '%', x; x:=1; for x in execute 'select 1 where false' loop end loop; raise notice '%', x; end$$;
do $$declare r record; begin for r in execute 'select 1; select 2' loop raise notice '%', r; end loop; end$$;
do $$declare x int; begin for i in 1..2 loop declare y int; begin raise notice '%', y; y:=1; end; end loop; end$$;
