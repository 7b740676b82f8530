-- Many labels added in one place stay apart, in keys and in pg_enum.
create type grade as enum ('first', 'middle', 'last');
do $$ begin
  for i in 1..200 loop
    execute format('alter type grade add value %L after ''first''', 'down' || i);
    execute format('alter type grade add value %L before ''last''', 'up' || i);
  end loop;
end $$;
create table grades (g grade primary key);
insert into grades select unnest(enum_range(null::grade));
select array_agg(g order by g) = enum_range(null::grade) from grades;
select count(distinct enumsortorder), md5(string_agg(enumlabel, ',' order by enumsortorder)) from pg_enum;
-- A label stays in its hash partition when it is renamed.
create table hashed (g grade) partition by hash (g);
create table hashed_0 partition of hashed for values with (modulus 2, remainder 0);
create table hashed_1 partition of hashed for values with (modulus 2, remainder 1);
insert into hashed select g from grades;
do $$ begin
  for i in 1..10 loop
    execute format('alter type grade rename value %L to %L', 'up' || i, 'higher' || i);
    execute format('alter type grade rename value %L to %L', 'higher' || i, 'top' || i);
  end loop;
end $$;
create function held(label grade) returns bigint language plpgsql as $$
declare n bigint;
begin execute format('select count(*) from hashed where g = %L', label) into n; return n; end $$;
select sum(held(g)) from grades where g::text like 'top%';
