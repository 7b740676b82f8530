-- Equal strings are found in whichever hash partition they lie.
create collation ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table h (k text collate ci) partition by hash (k);
create table h0 partition of h for values with (modulus 3, remainder 0);
create table h1 partition of h for values with (modulus 3, remainder 1);
create table h2 partition of h for values with (modulus 3, remainder 2);
insert into h values ('abc'), ('Abc'), ('aBc'), ('abC'), ('ABC'), ('ABc'), ('x');
select count(*) from h where k = 'abc';
select count(*) from h where k in ('ABC', 'X');
select count(*) from h where k = (select 'aBC');
set enable_partitionwise_aggregate = on;
set enable_partitionwise_join = on;
select count(*) from h group by k order by 1;
select count(*) from h a join h b using (k);
create table plain (k text primary key) partition by hash (k);
alter table plain alter k type text collate ci;
create table listed (k text collate ci primary key) partition by list (k);
create table listed_a partition of listed for values in ('a');
insert into listed values ('a'), ('A');
