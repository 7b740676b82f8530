-- Constants in definitions are printed in the session's styles. Rails reads an interval's default so.
create table terms (span interval default '3 years', since date default '2020-02-01' check (since > '2001-02-03'), mark bytea default 'ab');
create table readings (at timestamptz) partition by range (at);
create table readings_may partition of readings for values from ('2024-05-01 00:00+00') to ('2024-06-01 00:00+00');
create view lately as select span from terms where since > '2019-12-31';
create index recent on terms (span) where since > '2019-12-31';
set intervalstyle = iso_8601;
set datestyle = 'German';
set timezone = 'Asia/Tokyo';
set bytea_output = escape;
select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = 'terms'::regclass order by adnum;
select column_default from information_schema.columns where table_name = 'terms' order by ordinal_position;
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'terms'::regclass;
select pg_get_expr(relpartbound, oid) from pg_class where relname = 'readings_may';
select pg_get_viewdef('lately'), pg_get_indexdef('recent'::regclass);
alter table terms alter since type timestamp;
reset all;
select pg_get_expr(adbin, adrelid) from pg_attrdef where adrelid = 'terms'::regclass order by adnum;
