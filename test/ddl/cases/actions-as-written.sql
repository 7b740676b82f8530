create table t (id int, "do" int);
create table l (id int, d date);
create rule listed as on insert to t do also -- two of them
  (insert into l values (1); /* and; */ insert into l values ((2)););
create rule commented as on insert to t where new.do is null do -- besides
  also insert into l values (3);
create rule dumped as on insert to t do also insert into l select new.id, null::unknown;
create rule dated as on insert to t do also insert into l select 5, '2020-01-02'::unknown;
create rule single as on insert to t do (insert into l values (6));
create rule empty as on insert to t do (;);
insert into t values (4);
select * from l order by 1;
create rule united as on update to t do instead (select 1) union (select 2) order by 1;
create function deleted() returns void language plpgsql as $$ declare c cursor for select from l where id = 1 for update; begin
  for r in c loop delete from l where current /* row */ of c; end loop; end $$;
select deleted();
select count(*) from l;
