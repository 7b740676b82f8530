-- A key with a NULL in any column lies in the default partition, also where the ranges leave no gap.
create table p (a int, b int, c int) partition by range (a, b, c);
create table p1 partition of p for values from (minvalue, minvalue, minvalue) to (2, 2, minvalue);
create table p2 partition of p for values from (2, 2, minvalue) to (3, 1, 2);
create table p3 partition of p for values from (3, 1, 2) to (maxvalue, maxvalue, maxvalue);
create table other partition of p default;
create table plain as select * from unnest('{1,2,3,null}'::int[]) a, unnest('{1,2,3,null}'::int[]) b, unnest('{1,2,3,null}'::int[]) c;
insert into p table plain;
create function counted(name text, condition text) returns int language plpgsql as $$ declare n int; begin execute format('select count(*) from %I where %s', name, condition) into n; return n; end $$;
with tests (test) as (values ('= 2'), ('< 3'), ('>= 2'), ('in (1, 3)'), ('is null'), ('is not null'), ('* 0 is distinct from 1')),
  conditions as (select format('a %s and b %s and c %s', a.test, b.test, c.test) as condition from tests a, tests b, tests c)
select count(*), string_agg(condition, '; ') filter (where counted('p', condition) <> counted('plain', condition)) from conditions;
select a, (select count(*) from p where p.a = g.a) from generate_series(1, 3) g (a);
update p set c = c where a = 1;
delete from p where a = 2 and b = 3;
select count(*) from p;
