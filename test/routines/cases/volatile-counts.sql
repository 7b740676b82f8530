-- How often volatile functions and subqueries run.
create sequence s;
create type trio as (x int, y int, z int);
create table d (id int primary key, a int, b int, c trio, e int[]);
insert into d values (1), (2);
-- The columns of SET (a, b) = (SELECT …) come from one run.
update d set (a, b) = (select x, x from (select nextval('s') + id * 0 x) z) returning a, b;
update d set (a, b) = (select nextval('s'), currval('s')) returning a, b;
update d set (b, a) = (select id, nextval('s')), (c.x, e[1]) = (select id, nextval('s')) returning id, a + e[1];
update d set (c.x, c.y, c.z) = (select n, n, n from (select nextval('s') + id * 0 n) z) returning c;
update d set c.x = nextval('s'), c.y = nextval('s'), c.z = nextval('s') returning c;
update d set (a, b) = (select nextval('s'), 1 where id = 1) returning a, b;
update d set (a, b) = (select id, id from d);
create table pool (code int primary key, pin int, used bool default false);
insert into pool select g, g * 100 from generate_series(1, 30) g;
create function take(i int, out code int, out pin int) language sql as 'update pool set used = true where code = (select min(code) from pool where not used) returning code, pin';
update d set (a, b) = (select * from take(id)) returning a, b;
insert into d values (1) on conflict (id) do update set (a, b) = (select * from take(d.id)) returning a, b;
merge into d using (values (1), (2)) s (i) on id = i when matched then update set (b, a) = (select * from take(i));
select a, b from d order by id;
create view plain as select id, b, a from d;
update plain set (a, b) = (select * from take(id)) where id = 1 returning a, b;
create view told as select id, a, b from d;
create function tell() returns trigger language plpgsql as 'begin return new; end';
create trigger tell instead of update on told for each row execute function tell();
update told set (a, b) = (select * from take(id)) where id = 1 returning a, b;
with changed as (update d set (a, b) = (select * from take(id)) where id = 2 returning a, b) select (select a + b from changed) from generate_series(1, 2);
prepare again as update d set (a, b) = (select * from take(id)) where id = 2 returning a, b;
execute again;
execute again;
select count(*) from pool where used;
-- A subquery does not run again because something after it in the row has waited.
alter sequence s restart;
create function slow(int) returns int language plpgsql as 'begin perform pg_sleep(0.01); return $1; end';
select (select nextval('s') + id * 0), slow(id), (select slow(id)) from d order by id;
select id in (select nextval('s') * 0 + id), exists (select where nextval('s') > id), slow(id) from d order by id;
select currval('s');
-- Equal calls are called each.
alter sequence s restart;
select sum(nextval('s')), sum(nextval('s')) from d;
select sum(nextval('s')) > 0 from d having sum(nextval('s')) > 0;
select currval('s');
select sum(nextval('s')) over () = sum(nextval('s')) over () from d;
select array_agg(gen_random_uuid()) = array_agg(gen_random_uuid()) from d;
alter sequence s restart;
select distinct nextval('s'), nextval('s') from d order by 1;
select nextval('s'), nextval('s') + 100 from d group by 1 order by 1;
select nextval('s'), nextval('s'), generate_series(1, 2);
alter sequence s restart;
select nextval('s') from d order by nextval('s');
select count(*) from (select random() x, random() y from generate_series(1, 9) order by 1) r where x = y;
-- OFFSET skips rows that have been computed.
alter sequence s restart;
select nextval('s') from generate_series(1, 9) offset 2 limit 2;
select g, nextval('s') from generate_series(1, 9) g order by g desc offset 2 limit 2;
select nextval('s') from d offset 2;
select id, nextval('s') from d order by id offset 1 for update;
select currval('s');
-- A set that is spread over columns runs once.
create table queue (id int, job text, tries int);
insert into queue values (1, 'a', 10), (2, 'b', 20), (3, 'c', 30);
create function pop() returns setof queue language sql as 'delete from queue where id = (select min(id) from queue) returning *';
select (pop()).*;
select count(*) from queue;
