-- Long cursors and loops are read as their rows are taken, and still show the tables as they were at the start.
create table t (id int primary key, a int unique, b text, tags int[]);
create index on t using gin (tags);
create table u (id int primary key, n int);
insert into t select i, i * 7 % 3001, i, array[i % 3] from generate_series(1, 3000) i;
insert into u select i, i % 50 from generate_series(0, 499) i;
analyze t, u;
create table queries (n serial, query text);
insert into queries (query) values
  ($$select id, a, b from t where a > 5 order by a, id$$),
  ($$select id, a, b from t order by a desc$$),
  ($$select t.id, u.n, t.b from t join u on u.id = t.id % 500 order by t.id$$),
  ($$select id, (select n from u where u.id = t.id % 500), b from t order by a$$),
  ($$select t.id, count(*), max(b) from t join u on u.n = t.id % 50 group by 1 order by 1$$),
  ($$select id, a, b from t where exists (select from t o where o.a = t.id + 1500) order by id$$),
  ($$select id, a, b from t where tags @> '{1}' and id in (select n + id from u) order by id$$);
create function upset(n int) returns void language sql as $$
  update t set a = a + 10000, b = b || '!', tags = '{1}' where id % 5 = n % 5;
  delete from t where id % 11 = n % 11;
  insert into t values (5000 + n, -n, 'new', '{1}') on conflict do nothing;
  update u set n = u.n + 1 $$;
create function taken(query text, by_cursor boolean) returns text language plpgsql as $$
declare c refcursor; r record; seen text[] := '{}';
begin
  perform upset(7);
  if by_cursor then
    open c for execute query;
    perform upset(8);
    loop
      fetch c into r;
      exit when not found;
      seen := seen || r::text;
      if cardinality(seen) in (1, 64) then perform upset(cardinality(seen)); end if;
    end loop;
  else
    for r in execute query loop
      exit when r.id < 0;
      seen := seen || r::text;
      if cardinality(seen) in (1, 64) then perform upset(cardinality(seen)); end if;
    end loop;
  end if;
  raise 'take it back';
exception when raise_exception then
  return cardinality(seen) || ' ' || md5(seen::text);
end $$;
select n, taken(query, true), taken(query, false) from queries order by n;

begin;
declare c cursor for select id, a from t order by a;
fetch 2 c;
update t set b = 'current' where current of c returning id;
savepoint s;
delete from t;
move 1500 c;
rollback to s;
fetch 2 c;
fetch backward 1 c;
fetch last c;
rollback;

create function first_after(given int) returns text language plpgsql stable as $$
declare r record; first int;
begin
  select id into first from t where a > given order by a;
  for r in select id from t where a < given order by a desc loop
    return first || ' ' || r.id;
  end loop;
  return first;
end $$;
select given, first_after(given) from unnest('{0,5,1500,2999,3000}'::int[]) given;

-- Without an end.
begin;
declare c cursor for with recursive r (id) as (select 1 union all select a from r join t using (id)) table r;
fetch 3 c;
rollback;

-- A queue.
create function take() returns int language plpgsql as $$
declare c cursor for select id from t order by a for update skip locked; taken int;
begin
  open c;
  fetch c into taken;
  delete from t where current of c;
  close c;
  return taken;
end $$;
select take() from generate_series(1, 4);

-- Counters that the loop's query looks up while the loop raises them, with rollbacks in between.
create function counted() returns bigint language plpgsql as $$
declare r record; total bigint := 0;
begin
  update u set n = 1000 where id = 0;
  for r in select id, (select n from u where u.id = t.id % 2) from t order by id loop
    total := total + r.n;
    exit when r.id > 1500;
    begin
      update u set n = n + 1 where id < 2;
      if r.id % 7 = 0 then raise 'take it back'; end if;
    exception when raise_exception then
    end;
  end loop;
  return total;
end $$;
select counted(), counted();
