create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table t (a text collate loose);
insert into t values ('a'), ('A');
create unique index by_bytes on t (a collate "C");
alter table t add primary key using index by_bytes;
delete from t;
create unique index by_column on t (a);
alter table t add primary key using index by_column;
