-- DISTINCT and GROUP BY go by a primary key only where it tells the rows apart.
create table a (id int primary key, name text, token uuid);
create table b (a int, n int, note text, primary key (a, n));
insert into a select g, 'name ' || g % 3, md5((g % 900)::text)::uuid from generate_series(1, 3000) g;
insert into b select g % 7, g, nullif(g % 2, 0) from generate_series(1, 40) g;
analyze a, b;
select distinct * from a order by name desc, id limit 2;
select distinct a.*, a.id from a join b on b.a = a.id order by token limit 2 offset 1;
select distinct a.id, name, note from a right join b on b.a = a.id where b.a < 2 order by 1, 3;
select distinct a, note from b where a < 2 order by 1, 2;
select distinct a.* from a, b where false;
select count(*) from (select distinct b.* from a left join b on b.a = a.id) s;
select count(*) from (select distinct id, generate_series(1, 2) * 0 from a) s;
select n, (select count(*) from (select distinct a.*, b.note from a, b c where a.id = c.a and c.n < b.n) s) from b where n < 4 order by 1;
select id from a where token = md5('7')::uuid or 'c4ca4238-a0b9-2382-0dcc-509a6f75849c' = token or token = '04ca4238-a0b9-2382-0dcc-509a6f75849b' order by 1;

create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table words (word text primary key, n int);
insert into words values ('a', 1), ('A', 1), ('b', 1), ('B', 2);
select count(*) from (select distinct word collate loose, n from words) s;
select count(*) from (select from words group by word collate loose, n) s;
create table child () inherits (words);
insert into child values ('a', 1), ('a', 5);
select count(*) from (select distinct * from words) s;
select count(*) from (select distinct w.* from words w, b) s;

create table late (id int primary key deferrable initially deferred, n int);
begin;
insert into late values (1, 1), (1, 1), (1, 2);
select distinct * from late order by n;
rollback;

create table parted (id int not null, n int) partition by list (id);
create table part partition of parted default;
insert into parted values (1, 1), (1, 1), (1, 2);
alter table only parted add primary key (id);
select distinct * from parted order by n;

prepare once as select distinct * from a where id = 1;
execute once;
alter table a drop constraint a_pkey;
insert into a select * from a where id = 1;
execute once;
