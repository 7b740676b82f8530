-- Which conversions to text an index may hold.
create table t(a time, b timetz, i interval, x text, ts timestamp, tz timestamptz, m money);
create index on t((a::text));
create index on t((b::text));
create index on t((i::text));
create index on t((x::time));
create function f(a int, b float8 default random()) returns float8 immutable language plpgsql as $$begin return b; end$$;
insert into t(x) values ('1:00'),('2:00');
alter table t add r float8 default f(1);
select count(distinct r) from t;
create index on t((t is null));
create index on t((lpad(x,3)));
create index on t((ts + i));
create index on t((i + ts));
create index on t((x||1));
