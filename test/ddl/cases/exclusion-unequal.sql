-- <> is looked up on both sides of a value, so that many equal rows do not each read all the others.
create extension btree_gist;
create table e (account int, currency text, exclude using gist (account with =, currency with <>));
insert into e select 1, 'EUR' from generate_series(1, 3000);
insert into e values (1, 'EU');
insert into e values (1, 'EURO');
insert into e values (1, '');
insert into e values (1, null), (2, repeat('x', 300)), (2, repeat('x', 300)), (3, '');
insert into e values (2, repeat('x', 301)), (3, 'a') on conflict do nothing;
create table n (a numeric, exclude using gist (a with <>));
insert into n values (1.0), (1.00);
insert into n values (1.001), (10), (-1), (0), ('NaN'), ('Infinity') on conflict do nothing;
set enable_seqscan = off;
select count(*) from e where currency <> 'EUR';
