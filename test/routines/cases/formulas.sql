-- Functions in SQL that only compute, called often where no plan takes them in.
create table d as select i, i % 3 as g, 'c' || i % 7 as t, nullif(i % 5, 0) as n from generate_series(1, 200) i;
create function earlier(anyelement, anyelement) returns anyelement language sql immutable strict as 'select $1';
create function later(anyelement, anyelement) returns anyelement language sql immutable as 'select coalesce($2, $1)';
create aggregate first(anyelement) (sfunc = earlier, stype = anyelement);
create aggregate last(anyelement) (sfunc = later, stype = anyelement);
create type mood as enum ('low', 'high');
select g, first(t order by i), last(t order by i), first(n order by i desc), last(n order by i), last(d order by i), last(array[i, n] order by i), last((case when i % 2 = 0 then 'low' else 'high' end)::mood order by i) from d group by g order by g;
select sum(l) from (select last(n) over (order by i rows 3 preceding) as l from d) w;
-- An error names the function.
create function share(int, int) returns int language sql immutable as 'select $1 + 1000 / (150 - $2)';
create aggregate shares(int) (sfunc = share, stype = int, initcond = 0);
select shares(i order by i) from d where i < 150;
select shares(i order by i) from d;
create function where_of(query text) returns text language plpgsql as $$ declare place text; begin execute query; return null; exception when others then get stacked diagnostics place = pg_exception_context; return split_part(place, E'\n', 1); end $$;
select where_of('select shares(i order by i) from d');
-- A new body.
create or replace function share(int, int) returns int language sql immutable as 'select $1 + $2';
select shares(i) from d;
-- Settings, the clock and the role are those of each call.
create function noted(text, int) returns text language sql stable as $$ select current_setting('my.word') || ' ' || current_user || ' ' || (timestamptz '2020-01-01 00:00+00' + $2 * interval '1 hour') $$;
create aggregate note(int) (sfunc = noted, stype = text);
create function clocked(timestamptz, int) returns timestamptz language sql stable as 'select now()';
create aggregate clock(int) (sfunc = clocked, stype = timestamptz);
set my.word = 'one';
set timezone = 'UTC';
select replace(note(i order by i), current_user, 'me'), clock(i) = now() from d;
select clock(i) = now() from d;
set my.word = 'two';
set timezone = 'Asia/Tokyo';
select replace(note(i order by i), current_user, 'me') from d;
create function as_monitor() returns text language sql security definer as 'select note(i order by i) from d';
grant select on d to public;
alter function as_monitor() owner to pg_monitor;
select note(i) like '% ' || current_user || ' %', as_monitor(), note(i + 1) like '% ' || current_user || ' %' from d;
-- Privileges of what it calls.
create function hashed(text, int) returns text language sql immutable as 'select md5($2::text)';
create aggregate hash(int) (sfunc = hashed, stype = text);
create or replace function as_monitor() returns text language sql security definer as 'select hash(i order by i) from d';
revoke execute on function md5(text) from public;
select hash(i order by i) from d;
select as_monitor();
grant execute on function md5(text) to public;
select as_monitor();
-- Collations, domains and lengths.
create function lesser(text, text) returns text language sql immutable strict as 'select least($1, $2)';
create aggregate lowest(text) (sfunc = lesser, stype = text);
select lowest(x collate "C"), lowest(x collate "und-x-icu") from (select case when i = 199 then 'Z' else t end from d) s (x);
create domain small as int check (value < 100);
create function counted(small, int) returns small language sql immutable as 'select ($1 + 1)::small';
create aggregate tally(int) (sfunc = counted, stype = small, initcond = 0);
select tally(i) from d where i < 100;
select tally(i) from d;
create function cut(text, int) returns text language sql immutable as 'select ($2 || $1)::varchar(5)';
create aggregate cuts(int) (sfunc = cut, stype = text, initcond = '');
select cuts(i order by i) from d;
-- In an index and a check.
create function slug(text) returns text language sql immutable as $$ select lower(regexp_replace($1, '\W+', '-', 'g')) $$;
create table pages (title text check (length(slug(title)) < 9));
create unique index on pages (slug(title));
insert into pages select 'Page ' || i from d;
insert into pages values ('PAGE  77');
insert into pages select 'Page ' || i from generate_series(900, 1000) i;
select title from pages where slug(title) = 'page-150';
-- An argument is no stored value.
create function sized(int, text) returns int language sql stable as 'select $1 + pg_column_size($2)';
create aggregate sizes(text) (sfunc = sized, stype = int, initcond = 0);
select sizes(t || 'x') from d;
