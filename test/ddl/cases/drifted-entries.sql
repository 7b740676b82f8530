-- An index's expression gives another value than when the row was written.
set client_min_messages = error;
set enable_seqscan = off;
create function day(timestamptz) returns date immutable language plpgsql as 'begin return $1::date; end';
create table events (id int primary key, who int, at timestamptz);
create index on events (who desc, day(at));
set timezone = 'UTC';
insert into events select i, i % 500, '2020-01-01 23:00+00' from generate_series(1, 2600) i;
set timezone = 'Asia/Tokyo';
delete from events where id = 7;
update events set who = 8 where id = 507;
update events set at = at + '5 days' where id = 1007;
update events set id = -id where id = 1507;
insert into events values (2007, 0, now()) on conflict (id) do update set who = 9;
select id from events where who = 7 order by 1;
select count(*) from events where who = 7;
merge into events using (values (2507)) v (id) on events.id = v.id when matched then delete;
with gone as (delete from events where who = 7 returning id, who) select * from gone order by 1;
update events set who = who + 1000;
select count(*) from events where who < 1000;
select count(*) from events where who >= 1000;
-- Without a leading column, and by a foreign key's action.
create table visits (id int primary key, event int references events on delete cascade, at timestamptz);
create index on visits (event);
create index on visits (day(at));
insert into visits select id, id, at from events;
set timezone = 'UTC';
delete from events where id % 2 = 0;
select count(*) from visits where day(at) > '2000-01-01';
-- Texts of values.
create table spelled (id int primary key, k int, b bytea, f float8);
create index on spelled (k, (b::text), (f::text));
insert into spelled values (1, 1, 'a', 0.1::float8 + 0.2), (2, null, 'a', 1);
set bytea_output = escape;
set extra_float_digits = 0;
delete from spelled;
select id from spelled where k = 1;
select id from spelled where k is null;
-- The entry that is computed is another row's.
create function norm(text) returns text immutable language plpgsql as 'begin return $1; end';
create table mails (id int primary key, team int, mail text);
create unique index on mails (team, norm(mail));
insert into mails values (1, 1, 'ann'), (2, 1, 'Ann'), (3, 1, 'bad');
create or replace function norm(text) returns text immutable language plpgsql as $$ begin if $1 = 'bad' then raise 'bad'; end if; return lower($1); end $$;
update mails set team = 2 where id = 2;
delete from mails where id = 3;
select id from mails where team = 1;
insert into mails values (4, 1, 'ANN');
-- The condition has turned.
create table late (id int primary key, k int, at timestamptz);
create index on late (k) where day(at) = '2020-01-01';
insert into late values (1, 1, '2020-01-01 23:00+00'), (2, 1, '2019-12-31 23:00+00');
set timezone = 'Asia/Tokyo';
delete from late;
select id from late where k = 1 and day(at) = '2020-01-01';
-- A function of PostgreSQL's own that reads a setting.
create table named (k int, name text);
create index on named (k, quote_ident(name));
insert into named values (1, 'a');
set quote_all_identifiers = on;
delete from named;
select k from named where k = 1;
-- The condition keeps rows from a key that would refuse them.
create function is_flat(int[]) returns boolean immutable language plpgsql as 'begin return array_ndims($1) = 1; end';
create table guarded (id int primary key, a int[]);
create index on guarded (array_position(a, 1)) where is_flat(a);
create index on guarded (repeat('x', id)) where is_flat(a);
insert into guarded values (1, '{{1},{2}}'), (2000000000, '{{1},{2}}');
update guarded set a = '{{3}}';
delete from guarded;
-- A function has come to refuse with a code of its own.
create or replace function norm(text) returns text immutable language plpgsql as $$ begin raise sqlstate 'U0001'; end $$;
delete from mails;
select id from mails where team = 1;
