-- Keys on the same columns are one only if they say the same.
create table d(x int, y int, unique(x) include(y), unique(x));
create table a(x int unique, unique nulls not distinct (x));
insert into a values (null),(null);
select conrelid::regclass::text, conname, pg_get_constraintdef(oid) from pg_constraint where connamespace='public'::regnamespace order by 1,2;
-- A key without a name takes that of its repetition.
create table p(x int, y int, constraint named unique(x, y), primary key(x, y));
create table u(x int unique, constraint once unique(x), constraint later unique(x) deferrable);
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid in ('p'::regclass, 'u'::regclass) order by 1;
alter table p drop constraint named, add primary key(x);
