-- A row is found whatever its length, also the first of that length.
create extension btree_gist;
create table booked (room int, during numrange, exclude using gist (room with =, during with &&));
insert into booked select i % 3, numrange(-i / 3 - 1, -i / 3) from generate_series(0, 299) i;
insert into booked select 1, numrange(5.0 ^ i, 2 * 5.0 ^ i) from generate_series(-12, 40, 4) i;
insert into booked select 1, numrange(1.5 * 5.0 ^ i, 1.5 * 5.0 ^ i, '[]') from generate_series(-12, 40) i on conflict do nothing;
insert into booked values (2, '[-50.5,-50.4)');
insert into booked values (3, '[-1000,1000)');
insert into booked values (3, '[7,8)');
create table apart (r int8range, exclude using gist (r with -|-));
insert into apart values ('[0,1000000)');
insert into apart values ('[-1,0)');
insert into apart values ('[1000000,1000100)');
