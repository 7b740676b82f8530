-- A record has the named type of the row that it was given.
create table t(a int, b text);
create table u(a int, b text);
create function takes(t) returns int return $1.a;
create function takes(u) returns int language sql as 'select -$1.a';
create function tg() returns trigger language plpgsql as $$declare r record; begin if tg_op='DELETE' then r:=old; else r:=new; end if; r.a:=r.a+1; perform takes(r); raise notice '% % %', takes(r), pg_typeof(r), (select takes(r)); return r; end$$;
create trigger tg before insert or delete on t for each row execute function tg();
create trigger tg before insert on u for each row execute function tg();
insert into t select generate_series(1,6),'x';
insert into u values (1,'y');
delete from t where a>2;
table t;
do $$declare r record; s record; v t[]; k refcursor; begin r:=(1,'a')::t; s:=r; v:=v||s; r:=jsonb_populate_record(r,'{"a":4}'); insert into u select r.*; open k for select takes(r); fetch k into s; create table made as select r; raise notice '% % %', r, v, s; end$$;
select (r).a from made;
drop table made;
do $$declare r record; s record; begin r:=(1,'a')::t; s:=(1,'a')::u; raise notice '% %', r=s, r is distinct from s; alter table t add c int; raise notice '%', r.b; end$$;
do $$declare r record; begin foreach r in array array[(1,'a')::u] loop raise notice '%', takes(r); end loop; r:=null; raise notice '%', r is null; end$$;
