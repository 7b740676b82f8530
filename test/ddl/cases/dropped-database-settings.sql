create role passer_by;
create database passing;
alter role passer_by in database passing set work_mem = '7MB';
alter role passer_by set work_mem = '9MB';
drop database passing;
select setdatabase, setconfig from pg_db_role_setting where setrole = 'passer_by'::regrole;
drop role passer_by;
