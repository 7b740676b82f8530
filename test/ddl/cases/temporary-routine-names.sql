-- A temporary function or operator is never found by its bare name, so it is printed with its schema.
create function pg_temp.f(text) returns int language sql as 'select 1';
create operator pg_temp.### (rightarg = text, function = pg_temp.f);
select regexp_replace(concat_ws(' ', 'pg_temp.f(text)'::regprocedure, 'pg_temp.f'::regproc, 'pg_temp.###'::regoper, 'pg_temp.###(none,text)'::regoperator), '_\d+', '', 'g');
select pg_function_is_visible('pg_temp.f'::regproc), pg_operator_is_visible('pg_temp.###'::regoper), to_regproc('f'), to_regoper('###');
create function public.f(text) returns int language sql as 'select 2';
select 'f(text)'::regprocedure = 'public.f(text)'::regprocedure, 'public.f'::regproc, pg_function_is_visible('public.f'::regproc);
create temp view v as select pg_temp.f('a') as a, f('b') as b;
do $$begin execute 'create temp view w as ' || pg_get_viewdef('v'); end$$;
table w;
drop view v, w;
drop operator pg_temp.### (none, text);
do $$begin execute 'drop function ' || 'pg_temp.f(text)'::regprocedure; end$$;
select pronamespace::regnamespace from pg_proc where proname = 'f';
