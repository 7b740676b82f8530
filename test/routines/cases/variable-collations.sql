create table t (t text collate "tr-x-icu");
create function shout() returns trigger language plpgsql as $$ begin new.t = upper(new.t); return new; end $$;
create trigger early before insert on t for each row execute function shout();
insert into t values ('i') returning t;
do $$ declare a text collate "en-x-icu" := 'a'; b t.t%type := 'i'; begin raise notice '% % %', a < 'B', upper(b), (select upper(b)); end $$;
create function less(a text, b text) returns bool language plpgsql as $$ declare c text := a; begin return c < b; end $$;
select less('a' collate "en-x-icu", 'B'), less('a' collate "C", 'B');
do $$ declare a int collate "C"; begin end $$;
