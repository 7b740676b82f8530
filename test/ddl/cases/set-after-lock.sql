create table t (a int);
begin;
lock t;
set transaction isolation level repeatable read;
select mode, current_setting('transaction_isolation') from pg_locks where relation = 't'::regclass;
commit;
