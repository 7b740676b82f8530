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
