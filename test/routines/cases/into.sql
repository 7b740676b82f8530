create table t(id int primary key, v text, n numeric(10,2) default 1.5);
insert into t select i, 'v'||i, i*1.1 from generate_series(1,10) i;
do $$ declare a int; b text; begin select id, v into a, b from t where id = 4; raise notice '% % %', a, b, found; select id into a from t where id = 400; raise notice '% %', a, found; end $$;
do $$ declare a int; begin select id into strict a from t; end $$;
do $$ declare a int; begin select id into strict a from t where id = 400; end $$;
do $$ declare a int; begin insert into t values (11, 'new') returning id into a; raise notice '%', a; update t set v = 'z' where id > 9 returning id into a; end $$;
do $$ declare c int; begin update t set v = v where id < 5; get diagnostics c = row_count; raise notice '%', c; end $$;
do $$ begin select 1; end $$;
do $$ declare a int; begin execute 'select count(*) from t where id > $1' into a using 3; raise notice '%', a; execute 'create temp table tt(a int)'; insert into tt values (5); select a into a from tt; end $$;
do $$ #variable_conflict use_column
declare a int; begin create temp table tt2(a int); insert into tt2 values (5); select a into a from tt2; raise notice '%', a; end $$;
do $$ declare x int; n int; begin perform 1; begin select 1 into strict x where false; exception when no_data_found then null; end; get diagnostics n = row_count; raise notice '% %', found, n; end $$;
do $$ declare x int; n int; begin select generate_series(1, 3) into strict x; exception when too_many_rows then get diagnostics n = row_count; raise notice '% %', found, n; end $$;
do $$ declare x int; n int; begin execute 'select generate_series(1, 3)' into strict x; exception when too_many_rows then get diagnostics n = row_count; raise notice '% %', found, n; end $$;
do $$ begin select false into found; raise notice '%', found; end $$;
