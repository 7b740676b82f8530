-- Queries for which the planner's rules and the fused loops apply, or must not; the tables are in answers.test.ts. One a line.
-- Rows are compared in any order unless the line ends in an ORDER BY of the whole query.

-- Outer, semi- and antijoins with the smaller side kept: NULLs and duplicates on both sides.
select s.id, b.id from small s left join big b on b.k = s.k
select s.id, b.id from small s left join big b on b.k = s.k and b.v > s.v and s.v > 2
select s.id, count(b.id), sum(b.n) from small s left join big b on b.v = s.k and b.t = s.t group by s.id
select s.id, count(b.id) from small s left join big b on b.u + 1 between s.k and s.k + s.v group by s.id
select s.id, b.id from small s left join big b on b.u > s.k * 50 and b.v = 1 where s.id < 9
select m.id from mid m where exists (select from big b where b.u = m.k)
select m.id from mid m where not exists (select from big b where b.u = m.k)
select m.id from mid m where not exists (select from big b where b.u = m.k and b.v > m.v and b.t <> m.t)
select m.id from mid m where exists (select from big b where b.u = m.k and b.v = m.v and b.id > m.id * 9)
select m.id from mid m where not exists (select from big b where b.u = m.k and m.v > 3)
select m.id from mid m where not exists (select from big b where b.u = m.k and b.id < 0 - b.v)
select m.id from mid m where m.n in (select n from big)
select m.id from mid m where m.k not in (select u from big)
select m.id from mid m where m.k not in (select u from big where u is not null)
select m.id from mid m where m.ci in (select ci from big)
select m.id from mid m where not exists (select from big b where b.ci = m.ci and b.u = m.k)
select count(*), count(m.id), count(s.id), sum(b.id) from big b left join mid m on m.k = b.u left join small s on s.id = m.v and s.v > 1
select m.t, s.t, count(*) from big b join mid m on m.id = b.u left join small s on s.k = b.v where coalesce(s.v, 0) < 4 group by rollup (1, 2)
select b.id, m.t from big b left join mid m on m.k = b.u and m.v > b.v where b.t = 'a' and not exists (select from small s where s.k = m.v)
select count(*), sum(b.id), sum(m.id) from big b full join mid m on m.k = b.u and m.v = b.v
select count(*), sum(a.id::bigint * b.id) from big a join big b on a.u = b.u and a.t = b.t
select count(*), sum(m.id) from big b join mid m on m.v = b.v
select count(*), sum(a.v) from (select s.k, m.v from small s join mid m on m.v = s.v) a join big b on b.u = a.k
select count(*) from big b join small s on s.v <> 0 and 100 / s.v > b.v
select count(*) from big b join small s on b.v <> s.v * 0 and 100 / b.v > s.k

-- A test for NULL above a left join.
select m.id, b.t, b.id from mid m left join big b on b.k = m.k where b.id is null
select m.id, b.t from mid m left join big b on b.k = m.k where b.k is null and coalesce(b.v, 1) = 1
select m.id, b.id from mid m left join big b on b.k = m.k where b.v is null
select m.id, b.id from mid m left join big b on b.k = m.k and (b.v is null or b.v = 1) where b.v is null
select m.id, b.id from mid m left join big b on b.k = m.k and not (b.v = any ('{}')) where b.v is null
select m.id, b.id from mid m left join big b on b.k = m.k where not (b.v = any ('{}')) and m.id < 50
select m.id, b from mid m left join big b on b.k = m.k and m.v > 2 where b.id is null
select m.id from big b right join mid m on b.k = m.k where b.id is null or m.v = 99

-- The subquery first, and as the values to look up.
select id from big where k in (select k from small where v < 2)
select id from big where id in (select k::bigint from small) and v > 1
select id from big where (k, v) in (select k, v from small where id < 9)
select id from big where name in (select name from small where id < 9)
select id from big where ci in (select ci from small where id = 3)
select id from big where name collate folded in (select upper(name) from small where id < 9)
select id from big where n in (select n from small where id < 4 union all select n * 1.0 from small where id < 4)
select b.id, m.id from big b join mid m on m.k = b.u where b.k in (select k from small where v = 1) and not exists (select from small where k = m.v)
select b.id, m.id from big b left join mid m on m.k = b.u where exists (select from small s where s.k = m.v and s.id < 3)
select s.id from small s where exists (select from big b join mid m on m.id = b.u where b.k = s.k and m.v = s.v)
select s.id from small s where not exists (select from big b left join mid m on m.id = b.u where b.k = s.k and m.id is null and s.v > 1)

-- A table read between the keys of a hash table.
select count(*), sum(b.v) from big b join mid m on m.k = b.id
select count(*), sum(b.v) from big b join mid m on m.k + 7000 = b.id and m.v = b.v
select m.id, b.v from mid m left join big b on b.id = m.k - 300
select m.id from mid m where not exists (select from big b where b.id = m.k * 30 and b.v > 2)
select count(*) from big b join mid m on m.k = b.id where m.t || '' = 'none'
select s.id, (select count(*) from big b join mid m on m.k + s.k = b.id where b.v = s.v) from small s where id < 6

-- Conditions that follow from others.
select b.id, m.id from big b, mid m where (b.u = m.k and b.v = 1 and m.t = 'a') or (b.u = m.k and b.v is null and m.t is null)
select b.id, m.id from big b, mid m where (b.u = m.k and b.v = 1) or (b.u = m.k and b.v = 1 and m.t = 'b')
select b.id, m.id from big b join mid m on b.u = m.k where (b.v = 1 and m.v = 2) or m.v is null
select b.id, m.id, s.id from big b left join mid m on b.u = m.k join small s on s.id = b.v where (m.id is null and s.v = 1) or (m.v = 2 and s.v = 2)
select m.id, g.* from mid m join (select k, count(*) from big group by k) g on g.k = m.k where m.k between 10 and 30
select m.id, g.* from mid m left join (select k, count(*) from big group by k) g on g.k = m.k where m.k in (3, 4, 590, null)
select m.id, g.* from mid m left join (select k, count(*) from big group by k) g on g.k = m.k and m.k = 4
select m.id, g.* from mid m full join (select k, count(*) from big group by k) g on g.k = m.k and m.k < 40
select m.id, g.count from mid m join (select ci, count(*) from big group by ci) g on g.ci = m.ci where m.ci collate "C" = 'A'
select m.id, g.count from mid m join (select n, count(*) from big group by n) g on g.n = m.n where m.n::text = '1.50'
select m.id, g.* from mid m join (select k, id from big order by id limit 900) g on g.k = m.k where m.k < 20

-- Subqueries that are remembered, or answered before a scan.
select id, (select max(id) from big b where b.k = m.v) from mid m
select id, (select m.n::text || count(*) from small s where s.n = m.n), (select m.f::text), (select m.ci || '') from mid m
select id, array(select s.id from small s where s.v = m.v and s.t is not distinct from m.t order by 1) from mid m
select s.id, (select sum((select count(*) from small i where i.v = m.v and i.k > s.k)) from mid m) from small s
select s.id, (with w as materialized (select s.k) select sum((select count(*) from w where w.k > m.v)) from mid m) from small s
select count(distinct x) from (select (select nextval('counter') + m.v * 0) x from mid m where v is not null) t
select id from big where id = (select max(k) from mid)
select id from big where k = (select k from small where id < 0)
select id from big where id > (select max(id) - 5 from big) and id <= (select 100000)
select s.id, (select v from big where id = (select max(k) from mid where v = s.v)) from small s

-- Orders that rows have already.
select v, id from big where k = 7 order by v desc, id
select v from big where k = 7 order by k desc, v nulls first limit 4
select v from big where k is null order by v desc limit 9
select k, v from big where k in (7, 3) order by v, k limit 9
select v, count(*) from big where k = 7 group by v order by v
select distinct v from big where k = 7 order by v desc
select k, id from big order by k desc, id limit 40 offset 700
select k, id from big order by k, t collate "en-x-icu", id desc limit 40
select b.k, b.id, m.id from big b left join mid m on m.k = b.u order by b.k, b.id, m.id limit 30
select k from big order by k, v fetch first 20 rows with ties
select * from (select k, id from big order by k desc, id limit 900) t order by k, id
select k, count(*) from (select k from big order by k desc limit 2000) t group by k
select count(*), sum(g.id) from (select name collate "en-x-icu" as name, id from big order by 1 offset 0) g join (select name from mid order by 1 offset 0) m using (name)
select count(*), sum(g.c) from (select id / 3 as id, count(*) c from big group by 1 order by 1) g join big b on b.id = g.id
select x, count(*) from (select ci as x from big order by ci collate "C" offset 0) t group by x having x = 'none'

-- Least and greatest values.
select min(k), max(k), min(id), max(id) + 1 from big
select max(v), min(v) from big where k = 7
select max(v) from big where k = -1
select max(v), min(v) from big where k is null
select max(k) from big where t = 'a' and k < 100 having max(k) > 0
select min(name), max(name) from big
select min(name collate "en-x-icu"), max(name collate "en-x-icu") from big
select max(n)::float8, min(n)::float8 from big
select max(k), count(*) from big
select max(k) filter (where v = 1), min(k) from big
select s.id, (select max(v) from big where k = s.k) from small s

-- The first rows of each group.
select distinct on (u) u, id from big order by u, v desc, id
select distinct on (v, t) v, t, id from big order by t desc, v nulls first, n desc nulls last, id
select distinct on (ci) id from big order by ci, id desc
select distinct on (n) id from big order by n, name collate "en-x-icu" desc, id
select distinct on (v) v from big
select distinct on (v, t) v, t, id from big order by v, v desc, t, id
select id, r from (select id, rank() over (partition by t order by u) r from big) x where r <= 20
select id, r, d from (select id, rank() over w r, dense_rank() over w d from big window w as (partition by u order by v desc)) x where 3 > r
select id, r from (select id, row_number() over (partition by v, ci order by n, id) r from big) x where r = 2
select id, r from (select id, row_number() over (order by u desc, id) r from big) x where r < 5
select id, r from (select id, dense_rank() over (partition by t order by u) r from big) x where r <= 2
select id, c from (select id, row_number() over w r, count(*) over (partition by v) c from big window w as (partition by v order by id)) x where r = 1
select id, c from (select id, row_number() over w r, lead(id) over w c from big window w as (partition by v order by id)) x where r = 1
select id from (select id, row_number() over (partition by v order by id) r from big) x where r = 1 or r = 9
select id from (select id, row_number() over (partition by v order by id) r from big) x where r <= 0
select id from (select id, row_number() over (partition by v order by id) r from big order by id limit 100) x where r <= 2

-- Columns that nobody reads.
select count(*) from (select distinct v, t from big) x
select count(*) from (select v, generate_series(1, v) from mid) x
select count(*) from (select sum(v), max(k) from big) x
select k from (select k, v, sum(id) s from big group by k, v order by s desc, k, v limit 5) x
select setval('counter', 1); select count(*) from (select id, nextval('counter') from mid offset 0) x; select currval('counter')

-- Groups of many rows, which also go to files.
select u, v, t, count(*), sum(n), avg(n), count(distinct k), min(name) from big group by 1, 2, 3
select u, v, grouping(u, v), sum(id) filter (where t = 'a') from big group by cube (u, v)
select count(*), sum(c) from (select ci, f, count(*) c from big group by 1, 2) x
select b.id, b.name, count(m.id), sum(m.n * b.n) from big b left join mid m on m.k = b.u group by b.id
select v, percentile_disc(0.9) within group (order by n)::float8, percentile_cont(0.5) within group (order by n) from big group by v
select u, sum(n), sum(n * 1e14), sum(n::numeric(9, 1) * 1e14::bigint), sum(case when id = 70 then 'NaN' else n::numeric(9, 2) end) from big group by u
select id, sum(n) over (partition by u order by id rows 2 preceding), sum(n * 1e13) over (partition by v) from big

-- Rows that are changed or locked.
begin; delete from big where k in (select k from small where v < 2) returning id; rollback
begin; update big b set v = m.v from mid m where m.id + 100 = b.id and m.t = 'a' returning b.id, b.v; rollback
begin; update mid m set v = 0 where not exists (select from big b where b.u = m.k) returning id; rollback
begin; update big set v = 9 where id = (select max(k) from mid) returning id, v; rollback
begin; select m.id from mid m left join big b on b.u = m.k where b.id is null for update of m; rollback
begin; select id from big order by k desc, id limit 3 for update skip locked; rollback
begin; insert into big (id, k) values (9000, 7000), (-5, -5); select min(k), max(k), max(id) from big; rollback

-- A varchar that is taken for a type with another equality or order.
select count(*) from padded where c in (select v from spaced)
select lower(min(name::citext)), lower(max(name::citext)) from big

-- Subqueries that aggregate each row's partners.
select m.id, (select count(*) from big b where b.k = m.k), (select count(v) from big b where m.v = b.u and b.t = 'a') from mid m
select m.id, (select sum(n) from big b where b.k = m.k and b.v is null), 1 + (select avg(v) from big b where b.id = m.k) from mid m where m.v > 1
select m.id, (select count(*) from big b where b.ci = m.ci), (select count(*) from big b where b.n = m.n), (select count(*) from big b where b.f = m.f) from mid m
select m.id, (select count(*) from big b where b.name = m.name and b.v > m.v), (select count(m.v) from big b where b.id = 1) from mid m group by m.id
select m.id, (select sum(100 / (b.id - 6999)) from big b where b.id = m.id) from mid m
select m.id, (select count(*) from big b where b.k = m.k) as c, rank() over (order by m.id) from mid m order by c desc, m.id limit 30
select * from (select m.id, (select count(*) from big b where b.k = m.k) as c from mid m order by c, m.id limit 30) s join small using (id)

-- OFFSET above left joins.
select b.id, m.t, s.t from big b left join mid m on m.id = b.u and m.v > 1 left join small s on s.id = m.v order by b.id desc limit 9 offset 12
select b.id, m.t from big b left join mid m on m.id = b.u where m.v is distinct from 2 order by b.id limit 9 offset 12
select b.id, o.id from big b left join big o on o.k = b.u order by b.id, o.id limit 9 offset 12

-- Many rows sorted by numbers, with late values that are none; many small partitions; percentiles of many values.
select id, k, t, n, f from big order by k desc, v nulls first, id
select id, u, name from big order by u * 0.25 desc nulls last, id / 1000, id desc
select id, case when id = 6500 then 0.5 else u * 1.00 end from big order by 2, id
select id, case when id = 5000 then 'infinity' else date '2020-01-01' + u end from big order by 2 desc, v, id
select id, case when id = 6999 then 9223372036854775807 else id * 1000000007::bigint end from big order by v, 2 desc
select id, row_number() over w, ntile(v + 1) over w, lag(t, 2, 'none') over w, lead(u, v) over w, last_value(u) over w from big window w as (partition by k order by id)
select id, rank() over w, dense_rank() over w, percent_rank() over w, cume_dist() over w, sum(u) over w from big window w as (partition by u order by v desc)
select id, avg(n) over (partition by k), count(t) over (partition by id / 2500), max(u) over (partition by id) from big
select id, sum(u) over w, nth_value(id, 2) over w from big window w as (partition by k order by id rows between 2 following and 4 following)
select id, sum(u) over w, min(u) over w from big window w as (partition by k order by id rows between 3 preceding and 1 preceding)
select id, sum(id) over (partition by k order by v groups between 1 preceding and 1 following exclude ties) from big
select id, count(*) over (partition by k order by u desc range between 40 preceding and 90 following) from big
select id, count(*) over (partition by k order by v nulls first groups between 2 following and unbounded following) from big
select t, percentile_cont(array[0, 0.3, 1]) within group (order by u desc), percentile_disc(0.5) within group (order by u * 0.01), mode() within group (order by v) from big group by t
select percentile_disc(0.999) within group (order by case when id = 6000 then 999.5 else u * 1.00 end), percentile_cont(0.5) within group (order by f) from big
select rank(200) within group (order by u desc), dense_rank(null::int) within group (order by u), cume_dist(3) within group (order by v nulls first) from big
select percentile_disc(0.5) within group (order by u) from big where u < 0
begin; update big set u = -u where id % 3 = 0; delete from big where id % 7 = 0; select id, lag(id) over (partition by u order by id) from big; rollback

-- The first rows by keys with subqueries: NULL, never asked, asked late, asked anew for each outer row, over own writes.
select id from big order by abs(u - (select u from mid where id = 7)), id limit 9
select id from big order by u - (select u from mid where id = -1), id desc limit 9
select id from big where u + v < 0 order by u - (select u from mid), id limit 9
select id from big order by case when id > 5000 then u - (select max(u) from mid) when id < 0 then (select u from mid) else u end, id limit 9
select id from big order by case when id > 5000 then u - (select max(u) from mid) else u end desc nulls last, t = (select min(t) from mid where t > 'B'), id limit 9 offset 3
select s.id, array(select id from big order by abs(u - (select m.u from mid m where m.id = s.k)), id limit 3) from small s
with recursive r(n, at) as (select 1, 7 union all select n + 1, (select id from big order by abs(u - (select u + 9 from big where id = at)), id limit 1) from r where n < 5) select * from r
begin; update big set u = -5 where id % 999 = 7; select id from big order by abs(u - (select u from big where id = 7)), id limit 12; rollback
-- First keys that are not plain numbers: NaN, infinities, both zeros, NULLs, integers beyond 2^53.
select array(select id from big order by f desc, id limit 3600), array(select id from big order by f * (v - 3) * 'inf', id limit 900)
select array(select id from big order by 9007199254740990 + v desc nulls last, id limit 5000), array(select id from big order by v > 3, u desc, id limit 50)
-- Stored texts beside a subquery's answer, an outer value or a long pattern.
select count(*) from big where name = (select name from mid where id = 5) or t <> (select t from mid where id = 5) or name like (select '%123%')
select s.id, (select sum(id) filter (where b.t = s.t) + count(*) filter (where b.name like s.name or s.t <> b.t) from big b) from small s
begin; update big set t = 'x' || repeat('é', 120 + v * 3) || v; select count(*) from big where t like '%x' || repeat('é', 129) || '3%'; rollback
begin; update big set u = 999 where id % 9 = 0; select distinct on (k) k, id, t, n from big order by k, u desc, id desc; select m.id, b.* from mid m, lateral (select id, t from big where k = m.k order by u desc, id limit 3) b; rollback
-- The first partners of many rows by one pass: NULLs, equal values, values without partners, and what may not be shared.
select m.id, b.* from mid m cross join lateral (select id, t, n from big where k = m.k order by u desc, id limit 3) b
select m.id, b.* from mid m left join lateral (select id, u from big where k = m.v and t = 'a' order by u nulls first, id limit 2 offset 1) b on b.u > m.v
select m.id, b.* from mid m left join lateral (select id + m.id, name from big where m.k = u order by name desc, n * 2, id limit 1) b on true
select m.id, b.id from mid m cross join lateral (select id from big where k = m.k order by u / 99 desc fetch first 2 rows with ties) b
select m.id, b.* from mid m cross join lateral (select count(*), sum(id) from (select id from big where u = m.k order by f desc, id limit 4) s) b
select m.id, b.id from mid m cross join lateral (select id from big where k = m.v and u > m.u order by u, id limit 2) b
select m.id, b.id from mid m cross join lateral (select id from big where k = m.v order by abs(u - m.u), id limit 2) b
select m.id, b.id from mid m cross join lateral (select id from big where k = m.u order by u, id limit m.v + 0 * m.id) b
select m.id, b.id from mid m cross join lateral (select id from big where u <> m.k order by v, id limit 1) b where m.id < 30
select g, b.id from generate_series(1::bigint, 400) g cross join lateral (select id from big where k = g and 1 / k < 2 order by 7 / k, id limit 2) b
select s.id, (select sum(b.id) from mid m, lateral (select id from big where u = m.k and v = s.v order by k, id limit 2) b) from small s where s.id < 6
select c.id, o.* from customers c, lateral (select id, total, coupon from orders where customer_id = c.id order by ordered_at desc limit 1) o
begin; update big set k = k + 1 where id % 3 = 0; delete from big where id % 7 = 0; select sum(b.id) from mid m cross join lateral (select id from big where k = m.k order by u, id limit 2) b; rollback
begin; insert into big (id, k, u) select 10000 + m.id, m.k, b.u - 1 from mid m cross join lateral (select u from big where k = m.k order by u limit 1) b; select sum(u) from big; rollback

-- EXISTS and IN inside each other, and in the conditions of joins: NULLs, outer joins around them, and what reads further out.
select id from mid where k in (select k from big where u in (select u from small where v > 1))
select id from mid where k in (select k from big b where id in (select u from small) and v >= (select avg(v) from big where k = b.k))
select id from mid m where not exists (select from big b where b.u = m.u and not exists (select from small s where s.v = b.v and s.id < 9))
select id from mid m where not exists (select from big b where b.u = m.u and b.v not in (select v from small where id < 4))
select id from mid m where exists (select from big b where b.k = m.k and exists (select from small s where s.v = b.v and s.id > m.v * 3))
select id from mid m where exists (select from big b where b.u = m.u and exists (select from small s where s.v = b.v and b.t = 'a' and b.k in (select k from small)))
select id from small where u in (select m.u from mid m left join big b on b.id = m.k * 20 where not exists (select from small s where s.v = b.v))
select id from mid where u in (select u from big where k in (select k from mid where v in (select v from small where id in (select v from small))))
select s.id, (select count(*) from mid where k in (select k from big where u in (select u from small where v = s.v))) from small s
select * from (select id from big b where not exists (select from mid where k = b.k) and u > (select avg(u) from mid)) s
select s.id, x.id from small s left join (select id, k from mid m where exists (select from big where u = m.u and v = 1)) x on x.k = s.k
select s.id, x.id from (select id, k from mid where u in (select u from big where v = 1)) x full join small s on x.k = s.k
select s.id, m.id from small s join mid m on m.v = s.v and not exists (select from big where k = m.k and u = s.u) and m.u in (select u from big where id < 99)
select s.id, m.id, o.id from small s join mid m on m.k = s.k and exists (select from big where id = m.u) cross join (select id from small where v in (select k from mid)) o
with few as (select k from small) select count(*), min(id) from (select * from big where k in (select k from few) and v in (select k from few)) s
select id from (select * from big b where exists (select from mid where u = b.u and k in (select k from small))) s order by id desc limit 5
select g from (select k from small s where exists (select from mid where id = s.k)) x, generate_series(1, 10 / x.k) g

-- Costly LATERALs are remembered, but not for equal values that differ, nor across outer rows or rounds.
select m.id, l.* from mid m, lateral (select sum(id), count(*) from big where v = m.v and t = m.t) l
select m.id, l.* from mid m left join lateral (select id from big where v = m.v order by u, id limit 2) l on l.id > m.u * 9
select s.id, l.* from small s, lateral (select max(id), s.f::text f, s.ci || '' c, round(1, s.id % 3) n from big where v > 1 and f = s.f) l
select s.id, l.* from (select id, round(1, id % 3) n from small offset 0) s, lateral (select max(id), s.n::text from big where v = s.n) l
select count(*), sum(l.id) from small s, lateral (select id, name from big where v <> s.v order by u) l
select s.id, (select sum(l.c) from small o, lateral (select count(*) c from big where v = o.v and u > s.u) l) from small s
with recursive r (n) as (select 1::bigint union select l.c from r, small s, lateral (select count(*) % 5 c from big where v = s.v and u > r.n) l) select * from r

-- A LEFT JOIN LATERAL that picks from windows or groups becomes a join.
select s.id, l.* from small s left join lateral (select r, r as again from (select id, rank() over (order by k) r from mid) v where v.id = s.u) l on l.r > 90
select s.id, l.* from small s left join lateral (select s.k, 1, coalesce(r, 0) from (select id, rank() over (order by k) r from mid) v where v.id = s.u * 2) l on true
select s.id, l, l.v is null from small s left join lateral (select v from (select u, count(*) c from mid group by u) v where c = s.v and u < 9) l on true
select s.id, l.v from small s left join lateral (select v from (select u, count(*) c from mid group by u) v where c = s.v and u < 9) l on true
select s.id from small s left join lateral (select v.id from (select distinct on (v) * from mid order by v, id) v where v.id = s.k) l on true where l.id is null
select a.id, b.id, l.r from small a, small b left join lateral (select r from (select id, rank() over (order by k) r from small) v where v.id = a.k + b.k) l on true
select s.id, n.* from small s left join lateral (select r from (select id, rank() over (order by k) r from mid) v where v.id = s.u * 2) l on true, lateral (select count(*) from mid where k < l.r) n
select s.id, l.r from small s left join lateral (select r from (select id, rank() over (order by k * s.v) r from small) v where v.id = s.k) l on true
