create table t (id int primary key, price numeric(5, 2));
insert into t values (1, 1), (2, 2);
do $$ declare n int := 5; r record; begin
  select 7 as k into r;
  create temp table made as select n, r.k, id from t where id < n;
end $$;
table made;
create function keep(n int) returns void language sql as 'create table kept as select n';
select keep(3);
create procedure put(x int) language sql as 'insert into kept values (x)';
create procedure pass(y int) language sql as 'call put(y)';
call pass(4);
table kept;
create function price_of(wanted t.id%type) returns setof public.t.price%type language sql as 'select price from t where id = wanted';
select price_of(2);
create function wrong(t.none%type) returns int language sql as 'select 1';
do $$ declare c refcursor; r record; begin
  open c for select * from t where id = 2;
  fetch c into r;
  update t set price = 9 where current of c;
end $$;
table t;
create function rounded() returns t language sql as 'select 1, 1.2345';
create function whole() returns t language sql as 'select row(1, 2.5)';
select rounded(), whole();
create function unnamed(out a int, out text) language sql as $$ select 1, 'x' $$;
select * from unnamed();
create function mistyped(out int, out numeric) language sql as 'select (1, 2)';
do $$ begin perform * from mistyped(); exception when others then raise notice '%', sqlstate; end $$;
create view grouped as select id, price from t group by id;
alter table t drop constraint t_pkey;
-- An expression that pauses in a call draws its numbers once.
create sequence drawn;
create function pausing() returns int language plpgsql as $$ begin create table paused (); drop table paused; return 0; end $$;
select nextval('drawn') + pausing() from t;
