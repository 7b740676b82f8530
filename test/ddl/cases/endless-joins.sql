create table few (id int primary key);
insert into few values (1), (2), (20), (50);
analyze few;
set statement_timeout = '5s';
with recursive r(n) as (select 1 union all select n + 1 from r) select n from r join few on id = n limit 4;
with recursive r(n) as (select 1 union all select n + 1 from r) select n from r where n in (table few) limit 4;
with recursive r(n) as (select 1 union all select n + 1 from r) select n from r where exists (select from few where id > n * 20) limit 2;
