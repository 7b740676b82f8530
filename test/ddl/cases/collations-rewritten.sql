-- What the planner puts in an expression's place has that expression's collation, just as strongly.
create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table names (id int primary key, plain text, folded text collate loose);
insert into names values (1, 'a', 'A'), (2, 'B', 'b'), (3, 'c', 'x');
-- A hashed EXISTS, and a set in the select list.
select id from names a where exists (select from names b where b.folded = a.plain) or id = 9 order by 1;
select id, unnest(array[folded]) = plain from names order by 1;
-- Branches that constants rule out.
select id from names where case when true then plain else folded end = 'A';
select id from names where coalesce('A', folded) = plain;
select id from names where folded = 'a' collate "default";
-- COLLATE inside a subquery counts outside as a column's does.
select id from (select id, folded, plain collate "default" as x from names) s where x = folded order by 1;
select id from (select id, plain collate "C" as x from names) s where x = 'A' collate loose;
select id from (select id, plain collate "C" as x from names group by 1, 2) s where x = 'A' collate loose;
select id from names where (select plain collate "C") = 'A' collate loose;
select id from names where folded in (select plain collate "default" from names) order by 1;
-- COLLATE inside an aggregate or a window function counts above it.
select id, min(plain collate "C") = min(folded) from names group by id order by 1;
select id, first_value(plain collate "default") over (order by id) = folded from names order by 1;
select (select count(*) from names b where b.folded = min(a.plain collate "C")) from names a;
-- An enum has none to hand on.
create type letter as enum ('a', 'B', 'c');
select id from names where folded = coalesce('a', (select plain collate "C")::letter)::text;
create domain word as text;
select ((x collate loose)::word[])[1] = 'A' from (values ('{a}'::text)) v (x);
-- The database's collation, stated in a list.
select folded in ('a' collate "default", 'b'), folded not in ('a' collate "default", 'c'), folded = any (array[plain collate "default"]) from names order by id;
-- Two aggregates that differ only in how strongly a collation counts.
select count(*) filter (where inside = folded), count(*) filter (where plain collate "default" = folded) from (select *, plain collate "default" as inside from names) s;
