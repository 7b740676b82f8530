-- Groups and joins by uuids that differ in any one of their words, with NULLs and the nil uuid among them.
create domain named as uuid;
create table a (n int, note text, id uuid, alias named);
insert into a select g, 'n' || g % 3, id, id from generate_series(0, 5999) g,
  lateral (select case when g % 50 <> 7 then overlay(repeat('0', 32) placing lpad(to_hex(g / 8 * -77777), 8, '0') from g % 4 * 8 + 1)::uuid end) s (id);
create table b as select * from a where n % 3 = 0;
alter table a add later uuid, add given uuid default '00000000-0000-0000-0000-000000000000';
update a set later = id where n < 100;
analyze a, b;
create view answers as select
  (select md5(string_agg(s::text, '' order by id)) from (select id, sum(n), count(id), max(id::text) from a group by id) s) as grouped,
  (select count(*) from (select from a group by rollup (id, note)) s) as rolled,
  (select count(*) from (select distinct later from a union all select distinct given from a) s) as added,
  (select count(distinct id) + count(distinct alias) from a) as different,
  (select sum(a.n - 2 * b.n) from a join b using (id)) as joined,
  (select count(*) from a left join b on a.id = b.alias) as to_domain,
  (select count(*) from a right join b on a.alias = b.id) as from_domain,
  (select count(*) from a full join b using (id, note)) as by_two,
  (select count(*) from a join b on a.id is not distinct from b.id) as with_nulls,
  (select count(*) from a where not exists (select from b where b.id = a.id)) as without,
  (select count(*) from (select id from a except select id from b) s) as left_over;
table answers;
set work_mem = '64kB';
table answers;
