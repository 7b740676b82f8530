-- Every way in which SQL spells a type is one for regtype too. Rails asks so before it writes a default.
select name, name::regtype from unnest(array['float', 'FLOAT (24)', 'float(25)', 'float[]', 'float(3)[]', 'interval(3)', 'interval year to month', 'interval  day to second(2)', 'interval hour[]', 'interval second(1)', 'int array', 'int array[3]', 'numeric(5,-2)', 'bit(3)', 'bit varying(3)', 'time(2) with time zone', 'timestamp(0)', 'char', '"char"', 'nchar varying(2)', 'double precision[][]']) name;
do $$ begin perform 'float(0)'::regtype; exception when others then raise notice '% %', sqlstate, sqlerrm; end $$;
do $$ begin perform 'float(54)'::regtype; exception when others then raise notice '% %', sqlstate, sqlerrm; end $$;
do $$ declare name text; begin foreach name in array array['interval(a,b)', 'interval(1,2)', 'interval(-1)', 'interval()', 'interval year(2)', 'interval second(a)'] loop begin perform name::regtype; exception when others then raise notice '% %', name, sqlstate; end; end loop; end $$;
select 'Public.Absent(3) array'::regtype;
select '"float"'::regtype;
select 'abs(float)'::regprocedure, to_regtype('float'), has_type_privilege('float', 'usage');
-- A bare NULL takes on a polymorphic container's type.
select pg_typeof(null::anyarray), pg_typeof(null::anyrange), pg_typeof(null::anyelement), null::anyarray;
create table measured as select n % 2 as parity from generate_series(1, 9) n;
analyze measured;
select most_common_vals, histogram_bounds from pg_stats where tablename = 'measured';
select count(*) from pg_stats_ext_exprs;
