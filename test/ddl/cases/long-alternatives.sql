-- Long lists of tuples are true, false and NULL for the same rows as short ones.
create table a (id int primary key, k int, x int, s text, v varchar(9), n numeric);
insert into a select g, nullif(g % 13, 3), nullif(g % 7, 2), nullif('s' || g % 11, 's4'), nullif('v' || g % 5, 'v1'), g % 9 / 2.0 from generate_series(1, 120) g;
create sequence calls;
create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
alter table a add ci text collate loose, add c char(5), add f float8;
update a set ci = s, c = s, f = (array['NaN', '-0', '1'])[id % 4]::float8;
create function tally(frame text, item text, glue text, length int) returns text language plpgsql as $$
declare e text; answer text;
begin
  select format(frame, string_agg(format(item, g, g % 6, nullif(g % 10, 7)), glue)) into e from generate_series(1, length) g;
  execute format('select row(sum(id) filter (where r), sum(id) filter (where not r), (select sum(id) from a where %1$s),
    (select sum(id) from a where not (%1$s)))::text from (select id, %1$s as r from a offset 0) q', e) into answer using 1, null::int;
  return answer;
end $$;
select tally('(id, x) in (%s)', '(%s, %s)', ',', n) from unnest(array[33, 70, 1060]) n;
select tally('(k, x) in (%s)', '(%3$L, %2$s)', ',', n) from unnest(array[33, 70, 1060]) n;
select tally('(k, x) not in (%s)', '(%s, %s)', ',', n) from unnest(array[33, 70]) n;
select tally('id > 3 and (k, x) not in (%s) and (id <> 9 or s > ''s'')', '(%3$L, %2$s)', ',', n) from unnest(array[33, 1060]) n;
select tally('(ci, n) not in (%s)', '(''S%s'', %s.00)', ',', n) from unnest(array[33, 70]) n;
select tally('(s, v) in (%s)', '(''s%s'', ''v%s'')', ',', n) from unnest(array[33, 70]) n;
select tally('(ci, c) in (%s)', '(''S%s'', ''s%s '')', ',', n) from unnest(array[33, 70]) n;
select tally('(n, f) in (%s)', '(%s.00, %s)', ',', n) from unnest(array[33, 70]) n;
select tally('(k, f) in (%s)', '(%s::int8, ''NaN'')', ',', n) from unnest(array[33, 70]) n;
select tally('(k, x) in (%s, (0, $2))', '(%s, $1)', ',', n) from unnest(array[33, 70]) n;
select tally('x is null or %s or k = 0', 'k = %s and x > %s', ' or ', n) from unnest(array[33, 70]) n;
select tally('%s', 's = ''S%s'' collate loose', ' or ', n) from unnest(array[33, 70]) n;
select tally('%s', 'array[k] = array[%s]', ' or ', n) from unnest(array[33, 70]) n;
select tally('%s', 'k = %s and 10 / k > %s', ' or ', n) from unnest(array[33, 70]) n;
select tally('%s', 'nextval(''calls'') + %1$s > 0 and k = -%1$s', ' or ', 40) is not null, currval('calls') > 120 * 40 * 2;
truncate a;
select tally('(id, x) in (%s)', '(%s, %s)', ',', 70);
