-- What a failed CREATE INDEX CONCURRENTLY has left does not keep a primary key from coming or going.
create table t(id int, a int, b int);
insert into t values (1, 1, 0), (2, 1, 1), (3, 2, 2);
create unique index concurrently twice on t(a);
create index concurrently by_zero on t((1 / b));
create unique index whole on t(b);
alter table t add primary key (id);
select indexrelid::regclass::text, indisvalid from pg_index where indrelid = 't'::regclass order by 1;
insert into t values (4, 4, 2);
alter table t drop constraint t_pkey;
alter table t add primary key (b);
alter table t alter id type bigint;
delete from t where id = 1;
update t set a = 5 where id = 3;
reindex index twice;
reindex index by_zero;
insert into t values (6, 1, 6);
select indexrelid::regclass::text, indisvalid from pg_index where indrelid = 't'::regclass order by 1;
select * from t order by id;
