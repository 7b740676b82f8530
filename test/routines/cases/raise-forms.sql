-- RAISE without a message, and rare forms of the grammar.
do $$begin raise using hint='h'; end$$;
do $$begin raise notice using detail='h'; end$$;
do $$begin raise using errcode='unique_violation'; end$$;
do $$begin raise sqlstate '00000'; end$$;
do $$begin raise exception 'x' using errcode='00000'; exception when others then raise notice '%', sqlstate; end$$;
do $$declare x text; begin perform 1/0; exception when others then get stacked diagnostics x=pg_context; raise notice '%', x; end$$;
do $$<<b>> begin perform 1/0; exception when others then raise notice '%', b.sqlstate; end$$;
do $$declare x int:=0; begin raise notice '%', case when x=0 then 1 when false then 1/0 end; raise notice '%', coalesce(1,1/0); end$$;
do $$begin case 1 when 1 -- c
, 2 then raise notice 'y'; end case; case null when null then null; else raise notice 'e'; end case; end$$;
do $$declare r record; begin for i in 1..2 loop if i=1 then select 1 a into r; else select 1 a, 2 b into r; end if; case r.a when 1 then raise notice 'o'; end case; end loop; end$$;
do $$declare exception int; elsif int; begin exception:=1; raise notice '%', exception; end$$;
do $$declare constant int; begin end$$;
do $$declare x int; begin x=-1; x:=-x; x=+2; raise notice '%', x; end$$;
do $$#option dump
begin end$$;
do $$begin if 1 then raise notice 'a'; end if; if 'yes' then raise notice 'b'; end if; assert 1; end$$;
do $$begin execute 'do ''begin constructor; end'''; exception when syntax_error then raise notice 'refused'; end$$;
do $$begin raise notice '%', 1 -- c
; raise string_data_right_truncation; end$$;
do $$begin raise null_value_not_allowed; end$$;
do $$declare x int; begin select 1 into x limit 1; select into x 2; select into strict x -3; raise notice '%', x; end$$;
create table t(a int);
create function g() returns trigger language plpgsql as $$begin raise notice '% % %', tg_argv, tg_argv[0], old.a; new := row(5); return new; end$$;
create trigger g before insert on t for each row execute function g();
insert into t values (1) returning *;
create function sr(r record) returns text language plpgsql as $$begin return r.a; end$$;
select sr(t) from t;
select sr(q) from (select 2 a) q;
create function cfg() returns text language plpgsql set search_path=other as $$declare x ot; begin return 1; end$$;
create schema other;
create type other.ot as enum('a');
create function cfg2() returns text language plpgsql set search_path=other as $$declare x ot; begin return 1; end$$;
select cfg2();
