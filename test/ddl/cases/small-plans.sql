-- Subqueries and LATERAL over a row's own values. Some sets are long, so that chains and operators take turns.
create table t (id int primary key, a int[], d jsonb);
insert into t select g, a, jsonb_build_object('n', g, 'items', (select coalesce(jsonb_agg(jsonb_build_object('k', x)), '[]') from unnest(a) x))
  from generate_series(1, 300) g, lateral (select case when g % 17 > 0 then
    array(select nullif((g * i * 7) % 11, 5) from generate_series(1, case when g % 50 = 0 then 198 + g / 50 else g % 7 end) i) end a) s;
analyze t;
create function of_all(expression text, sources text default '') returns text language plpgsql as $$
declare answer text;
begin
  execute format('select count(v) || '' '' || sum(id::bigint * hashtext(v)) from (select id, (%s)::text v from t %s offset 0) s', expression, sources) into answer;
  return answer;
end $$;
select of_all('select row_to_json(r) from (select id, a) r');
select of_all('select json_agg(r) from (select x, id from unnest(a) x order by 1) r');
select of_all('select id where id % 3 = 0');
select of_all('select max(v) from (values (id % 9), (a[1]), (a[2])) s (v)');
select of_all('select row(count(*), count(x), sum(x) filter (where x > 3), avg(x), count(distinct x)) from unnest(a) x');
select of_all($$select string_agg(x::text, ',' order by n desc) from unnest(a) with ordinality u (x, n) having count(*) > 1$$);
select of_all('select percentile_disc(0.5) within group (order by x) from unnest(a) x');
select of_all($$exists (select from jsonb_array_elements(d -> 'items') e where e ->> 'k' = '3')$$);
select of_all($$select json_agg(r) from jsonb_to_recordset(d -> 'items') r (k int, missing text)$$);
select of_all('select jsonb_object_agg(key, length(value)) from jsonb_each_text(d)');
select of_all('array(select unnest(a) + generate_series(1, 3))');
select of_all('array(select generate_series(1, unnest(a[1:3])))');
select of_all('array(select distinct x from unnest(a) x order by 1 desc)');
select of_all('array(select distinct on (x % 3) x from unnest(a) x order by x % 3, x)');
select of_all('array(select x from unnest(a) x order by -x nulls first limit id % 4 offset id % 3)');
select of_all('array(select array[x, y] from unnest(a, a[2:3]) u (x, y))');
select of_all('id % 11 in (select x from unnest(a) x)');
select of_all('id % 11 >= all (select unnest(a))');
select of_all('(id % 11, 2) not in (select * from unnest(a) with ordinality)');
select of_all('select sum((select count(*) from generate_series(1, x) g where g <> id % 5)) from unnest(a) x');
select of_all('row(x, n)', 'left join lateral unnest(a) with ordinality u (x, n) on x > 4');
select of_all('n', ', jsonb_to_record(d) r (n int)');
select of_all('g in (select unnest(a))', ', generate_series(1, 8 + id % 2) g');
select of_all('x + y', ', unnest(a[1:4]) x, lateral (select max(z) y from unnest(a) z where z < x) s');
-- Slow rows are given up half way.
select array(select left(md5(repeat('x', 900000 + x)), 4) from unnest(a) x) from t where id = 6;
-- A function behind a domain is called once for each value.
create sequence calls;
create domain counted int check (nextval('calls') > 0);
select of_all('select count(*) from unnest(a::counted[])'), currval('calls');
create function slowly_equal(a int, b int) returns bool language plpgsql as $$
begin perform nextval('calls'), md5(repeat('x', 900000 + b)); return a = b; end $$;
create operator ==== (function = slowly_equal, leftarg = int, rightarg = int);
select 0 ==== any (select generate_series(1, id)), currval('calls') from t where id = 6;
-- What is not asked for does not fail.
select of_all('exists (select from unnest(array[id, 0]) x where 1000 / x > 0)');
select of_all('select 1000 / x from unnest(array[id, 0]) x limit 1');
select of_all('array(select x from generate_series(1, 1 / (id - id)) x limit 0)');
select y from t, lateral (select 10 / x y from unnest(array[id, 0]) x offset 0) s where id = 2 limit 1;
select count(q) from (select y from t, lateral (select 10 / x y from unnest(array[id, 0]) x offset 0) s where id = 2 limit 2) q;
select count(q) from (select (select unnest(a)) from t) q;
select count(q) from (select array(select unnest(a) limit 5 - id) from t) q;
