-- Every direction at every position of a cursor: the rows that it passes and the row that comes next, or the error.
create table t (a int);
create function went(options text, before int, command text) returns text language plpgsql as $$
declare
  c refcursor := 'c';
  passed int;
  next int;
begin
  execute format('declare c %s cursor for select a from t order by a', options);
  for i in 1..before loop execute 'move c'; end loop;
  execute command || ' c';
  -- PostgreSQL does not count the rows of a MOVE here.
  if command like 'fetch%' then get diagnostics passed = row_count; end if;
  fetch c into next;
  close c;
  return concat(passed, '>', next);
exception when object_not_in_prerequisite_state then
  return 'no';
end $$;
create view ways as
  select options, verb || ' ' || direction as command,
      array(select went(options, before, verb || ' ' || direction) from generate_series(0, (select count(*)::int + 1 from t)) before)
    from unnest('{no scroll,scroll}'::text[]) options, unnest('{fetch,move}'::text[]) verb,
      (select unnest('{next,prior,first,last,all,backward all}'::text[]) union all
        select way || ' ' || n from unnest('{forward,backward,absolute,relative}'::text[]) way, unnest('{-4,-1,0,1,2,4}'::int[]) n) d(direction);
select * from ways where options = 'no scroll' order by command collate "C";
insert into t values (1), (2), (3);
select * from ways order by options, command collate "C";
