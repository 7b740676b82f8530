create table t (id int, k int) partition by list (k);
create table rest partition of t default;
insert into t select n, n % 3 from generate_series(1, 6000) n;
do $$ declare r record; begin
  for r in select distinct k from t order by k loop
    execute format('create table t%s (like t)', r.k);
    execute format('with gone as (delete from rest where k = %s returning *) insert into t%1$s table gone', r.k);
    execute format('alter table t attach partition t%s for values in (%1$s)', r.k);
  end loop;
end $$;
select tableoid::regclass::text, count(*) from t group by 1 order by 1;
create trigger quiet before update on t for each row execute function suppress_redundant_updates_trigger();
create function detaching(query text) returns int language plpgsql as $$ declare r record; n int = 0; begin
  for r in execute query loop
    if n = 0 then
      alter table t disable trigger quiet;
      alter table t detach partition t2;
      alter table t attach partition t2 for values in (2, 5);
      alter table t detach partition t1;
    end if;
    n = n + 1;
  end loop;
  alter table t attach partition t1 for values in (1);
  return n;
end $$;
select detaching('table t');
select detaching('select from t a join t b using (id)');
begin;
declare c cursor for select k from t;
move 1 in c;
alter table t detach partition t2;
move all in c;
savepoint s;
drop table t2;
rollback to s;
truncate t2;
rollback;
begin;
create function counted(int) returns int language plpgsql as 'begin return $1; end';
declare late cursor for select k from t union all select k from t;
declare called cursor for select counted(k) from t;
declare joined scroll cursor for select from t a join t b using (id);
declare single cursor for select k from t where k = 2;
alter table t detach partition t2;
create table t7 as select 0 as id, 7 as k;
alter table t attach partition t7 for values in (7);
move all in late;
move all in called;
move all in joined;
move all in single;
rollback;
do $$ declare r record; begin
  for r in table t loop alter table t detach partition t2; drop table t2; end loop;
end $$;
create function detach() returns int language sql as 'alter table t detach partition t2; select 2';
insert into t values (0, detach());
