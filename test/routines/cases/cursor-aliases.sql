do $$declare c cursor for select generate_series(1,4) a; d refcursor; n int; begin for r in c loop d:=c; fetch d into n; raise notice '% %', r, n; end loop; commit; end$$;
do $$declare c cursor for select generate_series(1,4) a; d refcursor default 'c'; begin for r in c loop move d; raise notice '%', r; end loop; commit; end$$;
do $$declare c cursor for select generate_series(1,2) a; d refcursor; begin for r in c loop open d for select 1; close d; commit; raise notice '%', r; end loop; end$$;
