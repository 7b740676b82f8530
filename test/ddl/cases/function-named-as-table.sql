create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create function t(a int) returns bigint return (select count(*) from t where a = $1);
select t(2);
create function t(low int, high int) returns bigint return (select count(*) from t where a between low and t.high);
select t(2, 5);
create function f(a int) returns int[] return array(select distinct on ($1) generate_series(1, 3) as a);
select f(1);
