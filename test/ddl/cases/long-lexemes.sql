create table t (v tsvector);
insert into t values (array_to_tsvector(array[repeat('a', 2047)]));
insert into t values (array_to_tsvector(array[repeat('a', 2048)]));
insert into t select array_to_tsvector(array_agg(repeat('a', 1000) || i)) from generate_series(1, 2000) i;
select v::text::tsvector @@ repeat('a', 2047)::tsquery from t;
