-- A subquery sees what earlier statements have written between the rows that its own has written, and none of those.
create table m (id int primary key, k int, n int);
insert into m select g * 2, g, case when g % 37 = 0 then g end from generate_series(1, 2100) g;
create index on m (k);
analyze m;
begin;
insert into m select g, g, -g from generate_series(1, 600, 82) g;
delete from m where id % 106 = 0;
update m set n = (select n from m p where p.id < m.id and n is not null order by id desc limit 1) where n is null and id < 700;
update m set k = (select count(*) + min(k) from m p where p.k < m.k) where id < 700;
update m set id = id + 10001, k = (select sum(id) from m p where p.id > 4100 + m.id % 7 * 2000 or p.id < m.id) where id < 300;
select count(*), md5(string_agg(m::text, '' order by id)) from m;
commit;
-- Keys that come from the outermost row are looked up.
select sum((select sum(k) from m p where p.id in (select unnest(array[m.k, m.n, m.k])))) from m;
select sum((select count(*) from m p where p.id in (select q.k from m q where q.id > m.id order by q.id limit 3))) from m where id < 900;
select count(*) from m where id < 400 and exists (select from m p where p.k > m.k - 90 and p.id in (select max(q.k) from m q where q.id < m.id));
select count(*), sum(s.k) from m left join lateral (select p.k from m p where p.id in (select m.k union select m.n)) s on true where m.id < 900;
