-- Texts that differ in a literal share a plan, in which a subquery among the keys is still the one of the select list.
create table sales (amount int);
insert into sales values (10), (20);
create table regions (lang text, name text);
insert into regions values ('en', 'North'), ('de', 'Nord'), ('it', 'Settentrione');
create sequence drawn;
select (select name from regions where lang = 'en'), sum(amount) from sales group by rollup ((select name from regions where lang = 'en')) order by 1;
select (select name from regions where lang = 'de'), sum(amount) from sales group by rollup ((select name from regions where lang = 'de')) order by 1;
select (select name from regions where lang = 'it'), sum(amount) from sales group by rollup ((select name from regions where lang = 'it')) order by 1;
select (select name from regions where lang = 'en'), sum(amount) from sales group by rollup ((select name from regions where lang = 'en')) order by 1;
select amount in (values (10)), count(*) from sales where amount > 1 group by rollup (amount, amount in (values (10))) order by 1, 2;
select amount in (values (10)), count(*) from sales where amount > 2 group by rollup (amount, amount in (values (10))) order by 1, 2;
select amount in (values (10)), count(*) from sales where amount > 3 group by rollup (amount, amount in (values (10))) order by 1, 2;
select (select nextval('drawn') where amount > 1) from sales order by (select nextval('drawn') where amount > 1);
select (select nextval('drawn') where amount > 2) from sales order by (select nextval('drawn') where amount > 2);
select (select nextval('drawn') where amount > 3) from sales order by (select nextval('drawn') where amount > 3);
-- DISTINCT keeps one of two spellings, and IN compares them more finely.
create extension citext;
create table spellings (c citext);
insert into spellings values ('a'), ('A');
select count(*) from (values ('a'::text), ('A')) v (x) where x in (select distinct c from spellings);
select count(*) from (values ('a'::citext), ('A')) v (x) where x in (select distinct c from spellings);
-- A key that is absent from a set is a part of one that is there.
select a, a + b, rank(a + b) within group (order by x) from (values (1, 1, 1), (1, 1, 5), (1, 1, 9)) v (a, b, x) group by grouping sets ((a + b), (a)) order by 1;
