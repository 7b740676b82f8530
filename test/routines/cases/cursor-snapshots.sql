create table c (v int);
insert into c values (1);
create table t (id int primary key);
insert into t select generate_series(1, 9000);
create function stable_v(int) returns int stable language plpgsql as 'begin return (select v from c); end';
create function stable_set() returns setof int stable language plpgsql as 'begin return query select v from c; end';
create function by_cursor(query text) returns int language plpgsql as $$
declare rows refcursor; n int; total int = 0;
begin
  open rows for execute query;
  update c set v = 2;
  loop fetch rows into n; exit when not found; total = total + n; end loop;
  update c set v = 1;
  return total;
end $$;
create function by_loop(query text) returns int language plpgsql as $$
declare n int; total int;
begin
  for n in execute query loop
    if total is null then update c set v = 2; end if;
    total = coalesce(total, 0) + n;
  end loop;
  update c set v = 1;
  return total;
end $$;
select by_cursor(query), by_loop(query), query from unnest(array[
  'select 0 union all select v from c',
  'with m as materialized (select v from c) select 0 union all select * from m',
  'select stable_v(g) from generate_series(1, 3) g',
  'select stable_v(id) from t where id % 100 = 0',
  'select 0 from t union all select * from stable_set()',
  'select * from stable_set()'
]) query;
begin;
declare plain cursor for select stable_v(id) from t where id % 100 = 0;
declare held cursor with hold for select stable_v(g) from generate_series(1, 2) g;
update c set v = 2;
move 89 in plain;
fetch plain;
commit;
fetch all held;
set work_mem = 64;
begin;
declare spilled scroll cursor with hold for select id, md5(id::text) from t order by id;
fetch 2 spilled;
move 3000 spilled;
fetch spilled;
fetch backward 2 spilled;
fetch 4 spilled;
fetch prior spilled;
commit;
fetch absolute 8999 spilled;
fetch 3 spilled;
fetch absolute 1025 spilled;
fetch backward 3 spilled;
fetch first spilled;
move all spilled;
begin;
create temp table passing on commit drop as table t;
declare left_open cursor for table passing;
declare kept cursor with hold for table passing;
commit;
move all kept;
