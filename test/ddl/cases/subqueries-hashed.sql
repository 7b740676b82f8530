-- EXISTS and LEFT JOIN LATERAL that are hashed, and their neighbours that must not be: over NULLs, duplicates and no rows.
create table a (id int primary key, k int, x int, s text, v varchar(9), n numeric);
insert into a select g, nullif(g % 13, 3), nullif(g % 7, 2), nullif('s' || g % 11, 's4'), nullif('v' || g % 5, 'v1'), g % 9 / 2.0 from generate_series(1, 120) g;
create table b as select g id, nullif(g % 23, 5) k, nullif(g % 6, 4) x, nullif('s' || g % 7, 's1') s, ('v' || g % 3)::varchar v from generate_series(1, 700) g;
create sequence calls;
-- PostgreSQL would repeat a lateral subquery's volatile values for equal keys.
set enable_memoize = off;
analyze a, b;
create table asked (n serial, query text);
create function digest_of(query text) returns text language plpgsql as $$
declare answer text;
begin
  execute format('select count(*) || '' '' || coalesce(sum(hashtext(r::text)), 0) from (%s) r', query) into answer;
  return answer;
end $$;
insert into asked (query) values
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where d is null$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where q.id is null$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where d and ax = 1$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where z = 0 or z is null$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true join a a2 on a2.id = q.z$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true full join a a2 on a2.id = q.z$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true order by 1, 2 limit 9$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where exists (select from a a2 where a2.id = q.z)$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true left join lateral (select q.z, b.id from b where b.k = q.id) p on true$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where a.id = 1$$),
  ($$select a.id i, q.* from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where false$$),
  ($$select a.id from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true$$),
  ($$select q from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true$$),
  ($$select d, z, count(*), (select z + sum(ax)) from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true group by d, z$$),
  ($$select d, ax, count(*) from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true group by rollup (d, ax)$$),
  ($$select distinct d, rank() over (order by z) from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true$$),
  ($$select a2.id i, w.* from a a2 left join (select a.id, d from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true) w using (id)$$),
  ($$select a.id, q.id j, q.d, (select q.ax) from a left join lateral (select b.id, true d, a.x ax, coalesce(b.x, 0) z, 'c' c from b where b.k = a.k) q on true where a.id < 9 group by 1, 2, 3, q.ax$$),
  ($$select o.id, (select count(d) + sum(y) from a left join lateral (select 1 d, o.x y from b where b.k = a.k and b.x = o.x) q on true) from a o where id < 9$$),
  ($$select q.* from (values (1), (2)) o (y), a left join lateral (select o.y from b where b.k = a.k) q on true$$),
  ($$select a.id i, q.* from a left join lateral (select b.x, 1 o from b where b.k = a.k and b.v = a.v and a.x > 1 and b.x < 5) q on q.x <> a.x$$),
  ($$select a.id i, q.* from a left join lateral (select 1 o from b where b.k = a.k) q on o = a.x$$),
  ($$select a.id i, q.* from a left join lateral (select 1 o from b where b.k = a.k) q on false$$),
  ($$select a.id i, q.* from a left join lateral (select b from b where b.k = a.k) q on true$$),
  ($$select a.id i, q.* from a left join lateral (select to_json(b)::text from b where b.k = a.k) q on true$$),
  ($$select a.id i, q.* from a left join lateral (select 10 / (b.k - 20) from b where b.k = a.k) q on true$$),
  ($$select a.id i, q.* from a left join lateral (select b.id from b where b.k = a.k and b.x < a.x limit 0) q on true$$),
  ($$select count(q.n), count(distinct q.n) from a left join lateral (select nextval('calls') n from b where b.k = a.k) q on true$$),
  ($$select id from a where exists (select from b where b.k = a.k group by b.s)$$),
  ($$select id, exists (select from b where b.k = a.k group by b.s) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k group by b.s having count(*) > 4)$$),
  ($$select id, exists (select from b where b.k = a.k group by b.s having count(*) > 4) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k group by b.x offset 6)$$),
  ($$select id, exists (select from b where b.k = a.k group by b.x offset 6) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k group by rollup (b.s))$$),
  ($$select id, exists (select from b where b.k = a.k group by rollup (b.s)) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k group by b.s limit 0)$$),
  ($$select id, exists (select from b where b.k = a.k group by b.s limit 0) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k and exists (select from b c where c.id = b.x and c.x = a.x))$$),
  ($$select id, exists (select from b where b.k = a.k and exists (select from b c where c.id = b.x and c.x = a.x)) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k and not exists (select from b c where c.s = b.s and c.x = a.x))$$),
  ($$select id, exists (select from b where b.k = a.k and not exists (select from b c where c.s = b.s and c.x = a.x)) from a$$),
  ($$select id from a where exists (select from b where b.k = a.k and (b.id = 1 or exists (select from b c where c.k = b.x and c.x = a.x and c.id < 50)))$$),
  ($$select id, exists (select from b where b.k = a.k and (b.id = 1 or exists (select from b c where c.k = b.x and c.x = a.x and c.id < 50))) from a$$),
  ($$select id from a where exists (select from b where b.id = a.k and b.x in (select k from b))$$),
  ($$select id, exists (select from b where b.id = a.k and b.x in (select k from b)) from a$$),
  ($$select id from a where exists (select from b where b.id = a.k and not exists (select from b c where c.k = b.x))$$),
  ($$select id, exists (select from b where b.id = a.k and not exists (select from b c where c.k = b.x)) from a$$),
  ($$select id from a where not exists (select from b where b.k = a.k group by b.s)$$),
  ($$select id from a where not exists (select from b where b.k = a.k group by b.s having count(*) > 4)$$),
  ($$select id from a where not exists (select from b where b.k = a.k group by b.x offset 6)$$),
  ($$select id from a where not exists (select from b where b.k = a.k group by rollup (b.s))$$),
  ($$select id from a where not exists (select from b where b.k = a.k group by b.s limit 0)$$),
  ($$select id from a where not exists (select from b where b.k = a.k and exists (select from b c where c.id = b.x and c.x = a.x))$$),
  ($$select id from a where not exists (select from b where b.k = a.k and not exists (select from b c where c.s = b.s and c.x = a.x))$$),
  ($$select id from a where not exists (select from b where b.k = a.k and (b.id = 1 or exists (select from b c where c.k = b.x and c.x = a.x and c.id < 50)))$$),
  ($$select id from a where not exists (select from b where b.id = a.k and b.x in (select k from b))$$),
  ($$select id from a where not exists (select from b where b.id = a.k and not exists (select from b c where c.k = b.x))$$);
select n, digest_of(query) from asked order by n;
delete from b;
select n, digest_of(query) from asked order by n;
reset enable_memoize;
