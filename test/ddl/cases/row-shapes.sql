-- What the catalog keeps of a row type's values follows its columns.
create type address as (zip text, street text, city text);
create table people (id int primary key);
insert into people values (1);
alter table people add home address default '(123,Main,Rome)', add work address default row('9', 'High', 'Oslo'),
  add earlier address[] default array['(1,Old,Bonn)'::address], add check ((home).city <> 'Nowhere');
create index on people (((home).city));
create view cities as select id, (home).city, '(4,Low,Bern)'::address fixed, row('5', 'Top', 'Graz')::address made from people;
create function city_of(a address) returns text language sql return (a).city;
create function office() returns address language sql return '(6,Far,Linz)'::address;
create view offices as select street, city from office();
analyze people;
alter type address drop attribute zip;
insert into people values (2) returning *;
update people set id = 3 where id = 1 returning *;
select * from cities order by id;
select * from offices;
select city_of(home) from people;
insert into people values (4, '(Side,Nowhere)');
set enable_seqscan = off;
select id from people where (home).city = 'Rome' order by id;
alter type address add attribute floor int;
select id, (home).floor, home = row('Main', 'Rome', null)::address, to_jsonb(work) from people order by id;
select * from cities order by id;
select * from offices;
alter type address drop attribute city;
alter type address rename attribute city to town;
select * from offices;
select indexdef from pg_indexes where indexname = 'people_city_idx';
select to_jsonb(made), to_jsonb(fixed) from cities where id = 2;
insert into people values (5) returning *;
alter type address drop attribute town cascade;
insert into people values (6) returning *;
-- Keys are spelled anew.
create type pair as (a int, b int);
create type wrapped as (p pair);
create table keyed (p pair primary key, q pair unique, w wrapped[] unique);
insert into keyed values ((1, 2), (3, 4), array[row(row(5, 6))::wrapped]);
alter type pair add attribute c int;
insert into keyed (p) values ((1, 2, null));
insert into keyed (p, q) values ((0, 0, 0), (3, 4, null));
insert into keyed (p, w) values ((0, 0, 0), array[row(row(5, 6, null))::wrapped]);
alter type pair drop attribute c;
select * from keyed where p = row(1, 2)::pair;
select * from keyed where q = row(3, 4)::pair;
-- A table's row type.
create table points (x int, y int, z int);
create table shapes (corner points default '(1,2,3)');
create view heights as select (corner).z from shapes;
alter table points drop x;
insert into shapes default values;
select * from shapes, heights;
alter table points drop z;
alter table points drop y;
select * from shapes, heights;
-- Functions that return a table's rows.
create table items (old int, id int, name text);
insert into items values (0, 1, 'hat'), (0, 2, 'cap');
create function all_items() returns setof items language sql as 'select * from items';
create view listed as select n, i.name, (select count(*) from items where id <= i.id) place, to_jsonb(i) whole
  from all_items() i, rows from (all_items(), generate_series(5, 6)) with ordinality r (a, b, c, d, n) where r.b = i.id and d > 4;
alter table items add price int;
alter table items drop old;
alter table items rename name to title;
select * from listed order by n;
alter table items drop title;
create table tagged (id int, tags pair[]);
create index on tagged using gin (tags);
insert into tagged values (1, array[(1, 2)::pair]);
alter type pair add attribute d int;
select id from tagged where tags @> array[(1, 2, null)::pair];
select to_jsonb(i), to_jsonb(f) from items i (a, b), all_items() f (c) where a = 1 and c = 1;
-- Variables that hold rows meanwhile.
create type coin as (worth int, name text);
create table coins (c coin);
do $$ declare one coin := (1, 'x'); many coin[] := array[one]; r record; begin
  select one as held into r;
  alter type coin drop attribute worth;
  alter type coin add attribute year int;
  insert into coins values (one), (many[1]), (r.held);
end $$;
select * from coins;
create table accounts (id int, junk int, balance int);
insert into accounts values (1, 999, 10), (2, 888, 20);
do $$ declare r accounts; begin
  for r in select * from accounts order by id loop
    commit;
    if r.id = 1 then alter table accounts drop junk; end if;
    update accounts set balance = r.balance + 1 where id = r.id;
  end loop;
end $$;
select * from accounts order by id;
-- Other rows go into a type with dropped attributes by their places.
create function swapped() returns coin language sql as $$ select 'c'::text as year, 9 as name $$;
create function returned() returns coin language plpgsql as $$
declare r record; begin select 'd'::text as year, 10 as name into r; return r; end $$;
insert into coins values (swapped()), (returned());
select * from coins order by 1;
-- Fields follow their columns, whatever these come to be called.
create table prices (id int, price int, price_new int, last int);
insert into prices values (1, 10, 20, 30);
do $$ declare r prices; begin
  select * into r from prices;
  alter table prices rename price to price_old;
  alter table prices rename price_new to price;
  alter table prices drop last, add other int;
  insert into prices select r.*;
end $$;
select * from prices;
