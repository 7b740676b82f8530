-- Partitions are left out by keys that are expressions or domains.
create domain small as int check (value < 1000);
create table d (k small) partition by hash (k);
create table d0 partition of d for values with (modulus 2, remainder 0);
create table d1 partition of d for values with (modulus 2, remainder 1);
insert into d select generate_series(1, 9);
create table e (name text, at timestamp) partition by range (lower(name), (at::date));
create table e0 partition of e for values from ('a', minvalue) to ('a', '2020-01-02');
create table e1 partition of e for values from ('a', '2020-01-02') to ('m', maxvalue) partition by list (upper(name));
create table e10 partition of e1 for values in ('A', 'B');
create table e2 partition of e default;
insert into e values ('A', '2020-01-01 12:00'), ('a', '2020-01-02'), ('B', '2020-01-01'), ('Z', '2020-01-01'), (null, null);
create function read(query text, out tables text, out total bigint) language plpgsql as $$
declare line text;
begin
  for line in execute 'explain select from ' || query loop
    tables := concat_ws(' ', tables, substring(line from 'Scan on (\w+)'));
  end loop;
  execute 'select count(*) from ' || query into total;
end $$;
select * from read('d where k = 5');
select * from read('d where k in (1, 2)');
select total from read('d where k = 9000000000000000000');
select total from read('d where k = 5::small');
select * from read($$e where lower(name) = 'a' and at::date = '2020-01-01'$$);
select * from read($$e where lower(name) = 'b' and at::date = '2020-01-01'$$);
select * from read($$e where lower(name) > 'x'$$);
select * from read($$e where lower(name) is null$$);
select total from read($$e where name = 'A'$$);
select total from read($$e where lower(name) in ('a', 'z')$$);
select v, (select count(*) from e where lower(name) = v) from (values ('a'), ('b'), ('A')) s (v);
