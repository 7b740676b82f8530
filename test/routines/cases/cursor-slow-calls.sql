create table t as select generate_series(1, 5) as id;
create function slow(n int) returns int stable language plpgsql as $$begin perform pg_sleep(0.03); return n; end$$;
begin;
declare c cursor for select slow(id) from t;
fetch c;
fetch c;
fetch c;
fetch all c;
commit;
