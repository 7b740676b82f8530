-- What climbs the ladder beside the workload: something of each kind that a store can hold.
create role clerk login password 'it''s secret';
create role auditors;
grant auditors to clerk;
create extension citext;
create extension pg_trgm;
create schema shop;
create type shop.mood as enum ('low', 'fair', 'high');
create type shop.size as (width numeric(5,1), unit text);
create domain shop.price as numeric(12,2) not null check (value >= 0);
create sequence shop.tickets start 500 increment 7;

create table shop.makers (id int generated always as identity primary key, name citext unique, boss int references shop.makers);
insert into shop.makers (name, boss) select 'Mäker ' || n, nullif(n / 2, 0) from generate_series(1, 30) n;

create table shop.things (
  id serial primary key, maker int not null references shop.makers on delete cascade, code uuid unique, name text collate "C",
  price shop.price, gross numeric generated always as (price * 1.19) stored, mood shop.mood, size shop.size, weight real, exact float8,
  small smallint, large bigint, sold boolean, born date, opens time, seen timestamptz, lasts interval, stay daterange, about jsonb, raw json,
  picture bytea, tags text[], grid int[], host inet, flags bit varying, cost money, spot point, words tsvector, initials char(3),
  ticket bigint default nextval('shop.tickets'), embedding vector(8), check (small <> 0));
insert into shop.things (maker, code, name, price, mood, size, weight, exact, small, large, sold, born, opens, seen, lasts, stay, about, raw,
    picture, tags, grid, host, flags, cost, spot, words, initials, embedding)
  select 1 + n % 30, md5(n::text)::uuid, E'thing\t"' || n || E'" \\ 🦊', n / 7.0, (enum_range(null::shop.mood))[1 + n % 4],
    row(n % 100 / 3.0, nullif('cm', case when n % 5 = 0 then 'cm' end))::shop.size, case when n % 97 = 0 then 'NaN' else n / 3.0::real end, 1e-300 / n,
    n, n * 4000000000000, nullif(n % 3, 2) = 0, case when n = 1 then 'infinity' else date '1999-12-31' + n end, time '00:00' + n * interval '61.5 s',
    timestamptz '2024-03-31 00:00+00' + n * interval '1 min', n * interval '1 mon -1 day 1.000001 s', daterange(date '2020-01-01', date '2020-01-01' + n % 9),
    jsonb_build_object('n', n, 'list', jsonb_build_array(n % 10, null, 'x')), ('{ "n" :  ' || n || ' }')::json,
    decode(repeat(md5(n::text), case when n % 500 = 0 then 9000 else 1 end), 'hex'), array['t' || n % 10, null, ''], array[[n, 1], [2, null]],
    inet '10.0.0.0' + n, n::bit(12), n::numeric::money, point(n, n / 3.0), to_tsvector('english', 'foxes jumping ' || n), 'a',
    (select array_agg(sin(n * k)) from generate_series(1, 8) k)::vector
  from generate_series(1, 1500) n;
alter table shop.things drop column initials, add column added text default 'later';
create index on shop.things (maker, price desc) include (name);
create index on shop.things (lower(name)) where sold;
create index on shop.things using gin (about);
create index on shop.things using gin (words);
create index on shop.things using gin (name gin_trgm_ops);
create index on shop.things using hnsw (embedding vector_cosine_ops) with (m = 8);
comment on table shop.things is 'what''s for sale';
comment on column shop.things.price is 'net';

create table shop.sales (thing int references shop.things deferrable, day date, amount int, primary key (day, thing)) partition by range (day);
create table shop.sales_early partition of shop.sales for values from (minvalue) to ('2024-06-01');
create table shop.sales_late partition of shop.sales default partition by list (thing);
create table shop.sales_late_first partition of shop.sales_late for values in (160, 161, 162);
create table shop.sales_late_rest partition of shop.sales_late default;
create table shop.log (what text, thing int);
create function shop.note() returns trigger language plpgsql as $$ begin insert into shop.log values (tg_op, new.thing); return new; end $$;
create trigger noted after insert on shop.sales for each row when (new.amount % 10 = 0) execute function shop.note();
insert into shop.sales select 1 + n % 1500, date '2024-01-01' + n % 211, n from generate_series(1, 3000) n;

create table shop.rooms (stay int4range, exclude using gist (stay with &&));
insert into shop.rooms values ('[1,5)'), ('[5,9)');
create table shop.notes (body text);
create table shop.urgent_notes (due date) inherits (shop.notes);
insert into shop.urgent_notes values ('now', '2025-01-01'), ('now', '2025-01-01');
create unlogged table shop.scratch as select generate_series(1, 5) as n;

create function shop.turnover(of_maker int) returns numeric language sql stable
  as 'select sum(amount * price) from shop.sales join shop.things on id = thing where maker = of_maker';
create procedure shop.sell(what int) language sql as $$ insert into shop.sales values (what, '2030-01-01', 10) $$;
create view shop.turnovers as select name, shop.turnover(id) from shop.makers where id <= 3;
create materialized view shop.moods as select mood, count(*) from shop.things group by mood;
create unique index on shop.moods (mood);

grant usage on schema shop to auditors;
grant select on shop.things to auditors;
grant update (price) on shop.things to clerk;
alter table shop.log owner to clerk;
alter table shop.things enable row level security;
create policy cheap on shop.things to clerk using (price < 10);
