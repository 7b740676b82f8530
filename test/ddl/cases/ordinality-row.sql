create table t (a int, b text);
insert into t values (1, 'a');
create function all_t() returns setof t language sql as 'select * from t';
select pg_typeof(x), to_json(x) from all_t() with ordinality x;
select (x).*, (x).ordinality from all_t() with ordinality x;
create table kept (r t);
insert into kept select x from all_t() with ordinality x;
select * from kept;
