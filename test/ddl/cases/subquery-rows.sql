-- A subquery's whole row as a composite type.
create type pair as (a int, b text);
select s::pair from (select 1 a, 'x'::text b) s;
select s::pair from (select 1::bigint a, 'x'::varchar b) s;
select (s.*)::pair from (values (1,2)) s;
with s as (select 1, 'x') select (s::pair).b from s;
select s::pair from (select 1) s;
create table u(x int, y text); insert into u values (1,'a');
select u::pair from u;
select s::pair from (select * from u) s;
select s::pair from (select 1) o left join (select * from u) s on false;
select s::pair is null, s::pair::text from (select 1) o left join (select * from u) s on false;
select j::pair from (u join u v using (x,y)) j;
create function f(pair) returns int language sql as 'select $1.a';
select f(s) from (select * from u) s;
select (select s::pair) from (select * from u) s;
create view pairs as select s::pair as p from (select * from u) s;
select pg_get_viewdef('pairs'), * from pairs;
