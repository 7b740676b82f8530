create table moment (at timestamp, zoned timestamptz, clock time);
insert into moment values ('2020-01-01 01:02:03.456789', null, '01:02:03.456789');
create function rewritten() returns event_trigger language plpgsql as $$begin raise notice 'rewritten'; end$$;
create event trigger rewrites on table_rewrite execute function rewritten();
alter table moment alter at type timestamp(6), alter zoned type timestamptz(6);
alter table moment alter clock type time(5);
alter table moment add n int not null default 5;
alter table moment add m int not null default null;
table moment;
