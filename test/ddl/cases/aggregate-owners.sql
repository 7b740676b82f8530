-- Only its owner replaces an aggregate.
create role ann;
grant all on schema public to ann;
create aggregate total(int)(sfunc=int4pl,stype=int);
set role ann;
create or replace aggregate total(int)(sfunc=int4mi,stype=int);
reset role;
select total(x) from generate_series(1,3) x;
drop owned by ann;
drop role ann;
create aggregate acc(int)(sfunc=array_append,stype=int[],initcond='{}');
create function fin(anyarray) returns anyelement language sql as 'select $1[1]';
create function stp(anyarray, anyelement) returns anyarray language sql as 'select $1||$2';
create aggregate fst(anyelement)(sfunc=stp,stype=anyarray,finalfunc=fin);
select fst(1.5), acc(1);
