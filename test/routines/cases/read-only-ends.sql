create table t (a int);
create procedure adds() language sql as 'select pg_sleep(0.001); insert into t values (0)';
create function reads(command text) returns text language plpgsql set transaction_read_only = on set work_mem = '5MB' as $$
  begin perform pg_sleep(0.001); execute command; return current_setting('transaction_read_only');
  exception when read_only_sql_transaction then return 'refused'; end $$;
create function guarded(way text) returns void language plpgsql as $$
  begin loop begin
    set local transaction_read_only = on;
    if way = 'return' then return; end if;
    exit when way = 'exit';
  exception when division_by_zero then end; exit; end loop; end $$;
begin;
select reads('select 1'), reads('insert into t values (0)'), reads('call adds()'), reads('do ''begin end''');
insert into t values (1);
select guarded(way), current_setting('transaction_read_only') from unnest('{end,exit,return}'::text[]) way;
savepoint a;
set transaction read only;
release a;
show transaction_read_only;
set transaction read only;
select reads('select 1'), guarded('end');
show transaction_read_only;
rollback;
