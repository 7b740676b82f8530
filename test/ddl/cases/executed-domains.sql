create domain di as varchar(5);
prepare pp as select 'a'::di a, array['b'::di] l;
do $$declare c refcursor; r record; begin open c for execute 'execute pp'; fetch c into r; raise notice '% %', pg_typeof(r.a), r; for r in execute 'execute pp' loop raise notice '% %', pg_typeof(r.a), r=row('a'::di,array['b'::di]); end loop; execute 'execute pp' into r; raise notice '%', pg_typeof(r.a); end$$;
