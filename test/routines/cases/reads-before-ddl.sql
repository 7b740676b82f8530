create function make() returns void language plpgsql as $$begin create table a (x int); create table b (x int); insert into a values (1); end$$;
create function dropped(t regclass) returns bool language plpgsql as $$
begin execute format('drop table %s', t); perform pg_sleep(0.01); return true; end$$;
create table names as select unnest('{a,b}'::text[]) as name;
select make();
select dropped(name::regclass) from names;
select make();
select dropped(name::name::regclass) from names;
select make();
select name, case when to_regclass(name) is not null then dropped(to_regclass(name)) end from names;
select make();
select oid::regclass::text, format('%s', oid::regclass), pg_relation_size(oid) >= 0, has_table_privilege(oid, 'select'), dropped(oid) from pg_class where relname = 'a';
do $$declare name text = 'b'; done bool; begin done = dropped(name::regclass); raise notice '%', done; end$$;
create function switched() returns int language plpgsql as $$begin perform set_config('app.mode', 'new', false); perform pg_sleep(0.01); return 1; end$$;
set app.mode = 'old';
select current_setting('app.mode'), switched(), current_setting('app.mode') || '!';
create function made(name text) returns bool language plpgsql as $$
begin execute format('create table %I (x int)', name); perform pg_sleep(0.01); execute format('insert into %I values (1)', name); return true; end$$;
select case when not exists (select from pg_class where relname = name) then made(name) end from names;
select dropped(name::regclass) from names where name in (select relname from pg_class);
select count(*) from unnest('{a,b,a}'::text[]) name where case when to_regclass(name) is null then made(name) end;
table a union all table b;
do $$begin for i in 1..4 loop if to_regclass('c' || i % 2) is null and made('c' || i % 2) then raise notice '%', i; end if; end loop; end$$;
do $$declare n int = 0; begin while to_regclass('d') is null loop n = n + 1; perform made('d') where n = 3; end loop; raise notice '%', n; end$$;
select * from dropped('a'::text::regclass);
