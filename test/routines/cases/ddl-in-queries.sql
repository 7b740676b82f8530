create table p (a int) partition by list (a);
create function make(i int) returns int language plpgsql as $$
begin
  execute format('create table p%s partition of p for values in (%s)', i, i);
  insert into p values (i);
  return i;
end $$;
create table l as select make(i) i from generate_series(1, 2) i;
select count(make(i + 10)), sum(make(i + 20)) filter (where i > 1) from l;
select make(i + 30) from l group by 1 order by 1;
select i, sum(make(i + 40)) over (order by i) from l;
values (make(50)), (51), (make(52));
select i from l where make(i + 60) > 0 order by make(i + 70);
select count(make(80)) from l;
create function fire() returns trigger language plpgsql as $$ begin perform make(new.i + tg_argv[0]::int); return new; end $$;
create trigger early before insert on l for each row execute function fire(100);
create constraint trigger checked after insert on l for each row execute function fire(200);
explain (analyze, costs off, timing off, summary off) insert into l values (3), (4);
select array_agg(a order by a) from p;
