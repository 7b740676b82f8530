create table t (a int);
create function closes() returns text language plpgsql set transaction_read_only = off as $$
  begin set transaction read only; perform pg_sleep(0.001); insert into t values (0); return 'wrote';
  exception when read_only_sql_transaction then return 'refused'; end $$;
create function tells() returns text language plpgsql set transaction_read_only = off as $$
  declare before text := current_setting('transaction_read_only');
  begin set local transaction_read_only = on; perform pg_sleep(0.001); return before || ' ' || current_setting('transaction_read_only'); end $$;
select closes();
select tells(), current_setting('transaction_read_only') from generate_series(1, 2);
