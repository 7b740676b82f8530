create type place as (city varchar(5), zip int, tags text[]);
create type person as (name text, "Home" place, others place[]);
create table people (id int, who person);
create function moved() returns trigger language plpgsql as $$ begin new.who."Home".zip := new.id * 10; new.who.name := 'n' || new.id; return new; end $$;
create trigger moved before insert on people for each row execute function moved();
insert into people values (1, null), (2, ('x', ('Oslo', 5, '{a}'), null)) returning *;
create function nested() returns text language plpgsql as $$
<<top>> declare p person; r record; q record;
begin
  p."Home".city := 'Rome';
  top.p."Home".zip := '7';
  p."Home".tags[2] := 'b';
  p.others[1].zip := 3;
  p.others[2] := row('Bern', 4, null);
  select 1 as n, p as who into r;
  r.who."Home".zip := 8;
  select 'Graz' as a, 9 as b, '{z}'::text[] as c into q;
  p."Home" := q;
  return p::text || r::text;
end $$;
select nested();
create function whole(n int) returns person language plpgsql as $$
declare p person;
begin
  if n = 1 then p."Home" := row('Linz', 1, null);
  elsif n = 2 then p."Home" := row('Salzburg', 1, null);
  elsif n = 3 then p."Home".city := 'Salzburg';
  elsif n = 4 then select row('Wels', 2, '{}'::text[]), 'me' into p."Home", p.name;
  else p."Home".nothing := 1;
  end if;
  return p;
end $$;
select whole(1);
select whole(2);
select whole(3);
select whole(4);
do $$ begin perform whole(5); exception when undefined_column then raise notice '%', sqlerrm; end $$;
create table short (s varchar(3));
create function longer() returns trigger language plpgsql as $$ begin return row('abcde'::varchar); end $$;
create trigger longer before insert on short for each row execute function longer();
do $$ begin insert into short values ('a'); exception when others then raise notice 'refused'; end $$;
select * from short;
