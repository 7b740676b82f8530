-- The rows at which CREATE INDEX CONCURRENTLY has failed can be mended or deleted.
create table t (a int, b int);
insert into t values (1, 0), (2, 0), (3, 1);
create index concurrently quotient on t ((a / b));
create index concurrently partial on t (a) where a / b > 0;
create index concurrently terms on t using gin ((array[a / b]));
delete from t where a = 1;
update t set b = 2 where a = 2;
reindex index concurrently quotient;
reindex index partial;
reindex index terms;
select indexrelid::regclass, indisvalid from pg_index where indrelid = 't'::regclass order by indexrelid::regclass::text;
set enable_seqscan = off;
select a from t where a / b = 1;
select a from t where array[a / b] @> '{1}';
