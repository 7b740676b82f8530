-- Keys on the same columns are one only if they say the same.
create table d(x int, y int, unique(x) include(y), unique(x));
create table a(x int unique, unique nulls not distinct (x));
insert into a values (null),(null);
select conrelid::regclass::text, conname, pg_get_constraintdef(oid) from pg_constraint where connamespace='public'::regnamespace order by 1,2;
