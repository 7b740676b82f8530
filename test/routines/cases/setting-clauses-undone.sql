-- A SET that an EXCEPTION clause takes back leaves the function's SET clause as it was, also after waits.
create function undone() returns text language plpgsql set work_mem = '5MB' as $$ begin
  begin set work_mem = '6MB'; perform pg_sleep(0.01); perform 1 / 0; exception when others then null; end;
  perform pg_sleep(0.01); return current_setting('work_mem'); end $$;
create function around() returns text language plpgsql set work_mem = '3MB' as $$ begin return undone() || current_setting('work_mem'); end $$;
create function set_in_handler() returns text language plpgsql set work_mem = '5MB' as $$ begin
  begin set local work_mem = '6MB'; perform pg_sleep(0.01); perform 1 / 0; exception when others then set work_mem = '7MB'; end;
  return current_setting('work_mem'); end $$;
create function set_before() returns text language plpgsql set work_mem = '5MB' as $$ begin
  set work_mem = '8MB';
  begin set work_mem = '6MB'; perform pg_sleep(0.01); perform 1 / 0; exception when others then null; end;
  return current_setting('work_mem'); end $$;
create schema own;
create procedure making() language plpgsql set search_path = own as $$ begin
  set search_path = public; perform pg_sleep(0.01); perform 1 / 0; exception when others then create table made as select current_setting('search_path') as path; end $$;
begin;
select undone();
show work_mem;
select around();
show work_mem;
select set_in_handler();
show work_mem;
select set_before();
show work_mem;
call making();
show search_path;
select * from own.made;
commit;
show work_mem;
-- Another session user begins without SET ROLE.
begin;
create role clause_user;
create role clause_role;
create function who() returns text language plpgsql set session_authorization = clause_user as $$ begin perform pg_sleep(0.01); return session_user || ' ' || current_user; end $$;
set role clause_role;
select who();
select session_user, current_user;
rollback;
-- The clauses hold in a handler whatever the callers have set around a wait.
create function catching() returns text language plpgsql set search_path = own as $$ begin
  perform pg_sleep(0.01); raise 'no'; exception when others then return current_setting('search_path') || current_setting('work_mem'); end $$;
create function noting() returns text language plpgsql set work_mem = '3MB' as $$ begin
  set local my.note = 1; return catching() || current_setting('work_mem'); end $$;
begin;
select noting();
select set_config('my.note', '2', true), catching();
select current_setting('search_path'), current_setting('work_mem');
commit;
