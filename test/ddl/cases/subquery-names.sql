create function f() returns int return 1;
create table t as select array[1] a;
select (select * from f()), (select t.* from t), (table t), (values (1)), (select 1);
select (select * from t)::text, (select * from t)[1], (select (select * from f())), (select * from f() union select 1);
select case when false then 0 else (select * from f()) end, (select 1::int)::text;
select s.f from (select (select * from f())) s;
update t set a = a returning (select * from f());
