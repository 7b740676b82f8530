-- ALL FUNCTIONS has aggregates but no procedures, ALL ROUTINES has both.
create schema api;
create function api.one() returns int language sql return 1;
create procedure api.nothing() language sql as 'select 1';
create aggregate api.total(int) (sfunc = int4pl, stype = int);
create view allowed as select proname, has_function_privilege('public', oid, 'execute') as may from pg_proc where pronamespace = 'api'::regnamespace order by 1;
revoke all on all functions in schema api from public;
table allowed;
revoke all on all routines in schema api from public;
table allowed;
grant execute on all procedures in schema api to public;
table allowed;
