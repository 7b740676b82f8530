-- System tables are looked up by lists of values, and by the table that a trigger, a policy or an heir belongs to.
create table one (a int primary key, b int references one);
create table two (c int) inherits (one);
create policy few on two using (c > 1);
create statistics both_columns on a, b from one;
select relname from pg_class where relname in ('two', 'pg_am', 'one', 'two', null, 'none') order by 1;
select relname from pg_class where relname = any ('{{one},{two}}'::text[]) order by 1;
select count(*) from pg_class where relname = any ('{}') or oid = any (null::oid[]);
select count(*) from pg_class where oid = any (null::oid[]);
select count(*) from pg_class where relname = all ('{one,two}');
select count(*) > 50 from pg_class where relname = all ('{}');
select attname from pg_attribute where attrelid in ('one'::regclass, 'two'::regclass) and attnum > 0 order by 1;
select typname from pg_proc p join pg_type t on t.oid = any (p.proargtypes) where proname = 'lpad' order by 1;
select typname from pg_type where oid in (23, 25, 23) order by 1;
select count(*) from pg_trigger where tgrelid = 'one'::regclass;
select polname, pg_describe_object(tableoid, oid, 0) from pg_policy where polrelid = 'two'::regclass;
select pg_get_statisticsobjdef(oid) from pg_statistic_ext where stxrelid = 'one'::regclass;
select inhrelid::regclass, inhseqno from pg_inherits where inhparent = 'one'::regclass;
select constraint_type, column_name from information_schema.table_constraints join information_schema.key_column_usage using (constraint_name, table_schema, table_name) where table_name = 'one' order by 1;
