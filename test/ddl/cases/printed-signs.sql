create table t (a int check (-(a + 1) < 0), b int);
select pg_get_constraintdef(oid, true) from pg_constraint where conrelid = 't'::regclass;
create view v as select -(a - b) as x, -(a * b) as y, -a + b as z, -(-a) as w from t;
select pg_get_viewdef('v', true);
