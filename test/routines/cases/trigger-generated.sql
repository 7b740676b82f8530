create table t (a int, g int generated always as (a * 2) stored);
create function tell() returns trigger language plpgsql as $$ begin raise notice '% %', old, new; return new; end $$;
create trigger early before insert or update on t for each row execute function tell();
insert into t values (1);
update t set a = 2 returning *;
