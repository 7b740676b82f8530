create function moment() returns timestamptz language sql as $$ select 'now'::timestamptz $$;
create function moments() returns setof timestamptz stable language sql as $$ select 'now'::timestamptz $$;
create function made() returns timestamptz return 'now'::timestamptz;
create table first_call as select made();
select moment() = now(), m = now() from moments() m;
select count(*) from pg_sleep(0.01);
select moment() = now(), m = now() from moments() m;
select made() = made from first_call;
