-- Each transaction of a procedure has its own now(); the statement's time stays.
create table t (id int, at timestamptz default now(), local timestamp default localtimestamp, asked timestamptz default statement_timestamp());
create procedure stepped() language plpgsql as $$
begin
  for i in 1..4 loop
    insert into t (id) values (i);
    perform pg_sleep(0.01);
    insert into t (id) values (i);
    if i = 2 then commit and chain; else commit; end if;
  end loop;
end $$;
call stepped();
select count(distinct at), count(distinct (id, at)), count(distinct local), count(distinct asked) from t;
do $$
declare until timestamptz = now() + interval '0.05 s'; rounds int = 0;
begin
  while now() < until and rounds < 100 loop perform pg_sleep(0.02); rounds = rounds + 1; rollback; end loop;
  raise notice '% %', rounds < 100, now() = (select xact_start from pg_stat_activity where pid = pg_backend_pid());
end $$;
