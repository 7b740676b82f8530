create table t (a int, b int);
insert into t select n, n from generate_series(1, 20) n;
create function b_of(int) returns int immutable language plpgsql as $$ begin return (select b from t where a = $1); end $$;
set enable_seqscan = off;
create index on t (a, b_of(a));
select * from t where a = 5 and b_of(a) = 5;
