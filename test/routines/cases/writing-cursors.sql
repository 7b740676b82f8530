-- A cursor of PL/pgSQL over a statement that writes: the first FETCH runs all of it.
create table jobs (id int primary key, state text);
create function seen() returns trigger language plpgsql as $$ begin raise notice 'after %', new.id; return null; end $$;
create trigger seen after insert on jobs for each row execute function seen();
do $$ declare c refcursor; n int; first int := 1;
begin
  open c for insert into jobs select i, 'new' from generate_series(first, 3) i returning id;
  raise notice 'before: %', (select count(*) from jobs);
  fetch c into n;
  raise notice 'first: %, of %', n, (select count(*) from jobs);
  fetch c into n; fetch c into n; raise notice '% %', n, found;
  fetch c into n; raise notice '% %', n, found;
  close c;
end $$;
do $$ declare c refcursor; begin open c for delete from jobs returning id; close c; end $$;
do $$ declare c refcursor; begin open c for delete from jobs; end $$;
do $$ declare c refcursor; r record;
begin
  open c for execute 'with taken as (update jobs set state = $1 where id < 3 returning *) select * from taken order by id desc' using 'taken';
  fetch c into r; raise notice '%', r;
end $$;
do $$ declare c refcursor; n int;
begin
  open c for insert into jobs values (4), (1) returning id;
  fetch c into n;
exception when unique_violation then raise notice 'refused';
end $$;
create function take() returns refcursor language plpgsql as $$
declare c refcursor := 'taken'; begin open c for delete from jobs where id = 3 returning *; return c; end $$;
begin;
select take();
fetch all from taken;
commit;
select * from jobs order by id;
begin;
declare c cursor for with gone as (delete from jobs returning *) select * from gone;
rollback;
