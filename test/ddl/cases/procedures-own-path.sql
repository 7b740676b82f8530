-- The variables of a procedure have the types that its own search path finds.
create schema s;
create table s.t (amount numeric(10,2));
create table public.t (amount int);
create table s.u (a int);
create procedure s.p() language plpgsql set search_path = s as $$declare x t.amount%type := 1.75; begin insert into t values (x); end$$;
call s.p();
do $$begin call s.p(); end$$;
select * from s.t;
create procedure s.q(inout n int) language plpgsql security definer set search_path = s as $$declare r u%rowtype; v u; begin r.a := n; v := r; n := v.a + 1; end$$;
call s.q(1);
show search_path;
-- Comments on routines may be inserted.
insert into pg_catalog.pg_description (classoid, objoid, objsubid, description) select 'pg_proc'::regclass, oid, 0, 'of ' || proname from pg_proc where pronamespace = 's'::regnamespace;
select obj_description('s.p'::regproc, 'pg_proc'), obj_description('s.q'::regproc, 'pg_proc');
do $$begin insert into pg_catalog.pg_description values ('s.p'::regproc, 1255, 0, 'again'); exception when unique_violation then raise notice '%', sqlerrm; end$$;
comment on procedure s.p is null;
insert into pg_catalog.pg_description values ('s.p'::regproc, 1255, 0, 'again');
select obj_description('s.p'::regproc, 'pg_proc');
