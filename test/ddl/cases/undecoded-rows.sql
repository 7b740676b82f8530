-- Rows that a LIMIT does not keep, that an OFFSET skips, or of which only NULL is asked, are not decoded.
create table owners as select g as id, 'name ' || g % 40 as name from generate_series(1, 300) g;
create table t (id int primary key, place int unique, kind int, owner int, price numeric, title text, body text, tags jsonb);
insert into t select g, g * 7919 % 12007, g % 7, nullif(g % 350, 5), nullif(g % 101, 3) / 4.0, nullif('t' || g * 31 % 997, 't7'),
  case when g % 3 > 0 then 'body ' || g end, jsonb_build_array(g, 'long enough to be kept', null, jsonb_build_object('k', g % 5)) from generate_series(1, 12000) g;
create index on t (kind, place);
alter table t add later text, add given text default 'given';
update t set later = 'later', given = null where id % 1000 = 0;
analyze t, owners;
select * from t order by title collate "C", id desc limit 3;
select * from t order by title collate "C" desc, id limit 3 offset 10;
select * from t order by price desc, upper(body) collate "C" nulls first, id limit 3;
select * from t order by kind, tags desc limit 2;
select count(distinct id), count(tags) from (select * from t order by random() limit 50) s;
select t.*, name from t join owners o on o.id = owner order by name collate "C" desc, t.id limit 3;
select t.*, name from t left join owners o on o.id = owner order by name collate "C" desc, price, t.id limit 3;
select t.body, o.* from t right join owners o on o.id = owner order by t.id desc, o.id limit 3;
select t.body, o.* from t join owners o on o.id % 7 = kind order by body collate "C", o.id desc limit 3;
select * from t where not exists (select from owners o where o.id = owner) order by title collate "C", id limit 3;
select sum(s.id) from owners o, lateral (select * from t where owner = o.id order by title collate "C", id limit 2) s;
select count(body), count(later), count(given), count(*) filter (where title is null) from t where price is not null;
select count(name), count(body) from t left join owners o on o.id = owner where later is null;

set enable_sort = off;
create view pages as select n,
  array(select id from t order by id offset n limit 2) as by_key,
  array(select title from t order by place desc offset n limit 2) as by_index,
  array(select id from t where kind in (1, 4) order by kind, place offset n limit 2) as by_list,
  array(select id from t where place in (1, 2, 3, 99999) order by place offset n) as by_values,
  array(select id from t where body is null order by place offset n limit 2) as filtered,
  (select count(tags) from (select * from t offset n) s) as rest,
  (select sum(id) from (select * from t order by kind offset n fetch first row with ties) s) is null as is_beyond
  from unnest(array[0, 1, 2, 127, 1023, 1024, 1025, 1715, 5000, 11999, 12000]) n;
table pages;
table pages;
begin;
delete from t where id % 5 = 0;
update t set place = -place where id % 11 = 0;
insert into t (id, place, kind, tags) values (-1, 99999, 1, '[]');
table pages;
declare c cursor for select id, body from t order by place offset 2000;
delete from t where id % 2 = 0;
fetch 3 c;
rollback;
create sequence s;
select nextval('s') from t order by id offset 5 limit 1;

-- Stored arrays give their length and one item without a tree.
select n, (select tags -> n from t where id = 7), (select tags #>> array[n::text, 'k'] from t where id = 7) from generate_series(-5, 4) n;
select jsonb_array_length(tags), jsonb_typeof(tags), tags -> 0, tags ->> 1, tags -> 'k', tags #> '{x}', tags = '[]', tags = tags || '[]' from t where id = 7;

-- Long texts that are not ASCII.
create table texts as select piece, n, repeat(piece, n) as whole from unnest(array['é a', 'я', '日本', '😀x', U&'\FEFF\FFFF']) piece, unnest(array[300, 750, 9000, 140000]) n;
select count(*) from texts where whole = repeat(piece, n);
