-- print_strict_params: the error of INTO STRICT tells the values that the query was run with.
create table t (id int primary key, name text);
insert into t values (1, 'a'), (2, 'b');
create function find(wanted int, word text) returns int language plpgsql as $$
#print_strict_params on
declare n int; unused int := 5; begin select id into strict n from t where name is distinct from word and id > wanted; return n; end $$;
select find(5, 'it''s');
select find(0, null);
do $$ declare n int; k int := 7; begin select id into strict n from t where id = k; end $$;
set plpgsql.print_strict_params = on;
do $$ declare n int; k int := 7; begin select id into strict n from t where id = k; end $$;
do $$ declare n int; begin select id into strict n from t; end $$;
do $$ declare n int; k int := 0; begin update t set name = name where id > k returning id into n; end $$;
do $$ declare n int; r record; begin select 9 as id, true as b into r; select id into strict n from t where id = r.id and r.b; end $$;
do $$ declare n int; begin execute 'select id from t where id > $1 or name = $2' into strict n using 0, 'x'; end $$;
do $$ declare n int; begin execute 'select id from t where false' into strict n; end $$;
do $$
#print_strict_params off
declare n int; k int := 7; begin select id into strict n from t where id = k; end $$;
