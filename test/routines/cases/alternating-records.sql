create type pair as (a int, b text);
do $$declare r record; v pair := (1,'a'); begin for i in 1..4 loop if i%2=0 then r:=v; else select 2 a, 'b'::text b into r; end if; raise notice '% %', r.a, (select r.b); end loop; end$$;
