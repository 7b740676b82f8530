-- Transition tables of a partitioned table hold the rows of its partitions.
create table owner (id int primary key);
insert into owner values (1), (2);
create table p (k int primary key, v text, owner int default 1 references owner on delete cascade) partition by range (k);
create table p1 partition of p for values from (0) to (10);
create table p2 (owner int, v text, k int not null);
alter table p attach partition p2 for values from (10) to (20);
create function show() returns trigger language plpgsql as $$
begin
  if tg_op <> 'INSERT' then raise notice '% % old %', tg_op, tg_table_name, (select array_agg(o::text order by k) from o); end if;
  if tg_op <> 'DELETE' then raise notice '% % new %', tg_op, tg_table_name, (select array_agg(n::text order by k) from n); end if;
  return null;
end $$;
create trigger i after insert on p referencing new table n execute function show();
create trigger u after update on p referencing old table o new table n execute function show();
create trigger d after delete on p referencing old table o execute function show();
insert into p values (1, 'a'), (9, 'b'), (15, 'c');
insert into p1 values (5, 'direct', 2);
update p set k = k + 1;
insert into p values (16, 'again'), (3, 'new') on conflict (k) do update set v = excluded.v;
merge into p using (values (3), (4)) s (k) on p.k = s.k when matched then update set k = 1 when not matched then insert values (s.k);
delete from p where k in (1, 4, 16);
delete from owner where id = 2;
create table base (k int);
create table derived (more text) inherits (base);
insert into derived values (1, 'x');
create trigger u after update on base referencing old table o new table n execute function show();
update base set k = 2;
drop function show cascade;
-- Copies of a row trigger follow it.
create function mark() returns trigger language plpgsql as $$ begin new.v := new.v || tg_argv[0]; return new; end $$;
create trigger t before update on p for each row execute function mark('1');
create or replace trigger t before update on p for each row execute function mark('!');
create or replace trigger t before update on p1 for each row execute function mark('3');
update p set k = k where k = 2 returning v;
alter trigger t on p rename to marking;
alter table p disable trigger marking;
update p set k = k where k = 2 returning v;
alter table only p enable trigger marking;
select tgrelid::regclass::text, tgname, tgenabled from pg_trigger where not tgisinternal order by 1;
alter table p enable trigger user;
-- Checks see the row as the partition's triggers leave it.
create view calm as select * from p where v not like '%!' with check option;
update calm set v = 'x' where k = 10;
create role family_writer;
grant all on p to family_writer;
alter table p enable row level security;
create policy calm on p using (true) with check (v not like '%!');
set role family_writer;
update p set v = 'x' where k = 10;
update p set k = 7 where k = 10;
merge into p using (values (10)) s (k) on p.k = s.k when matched then update set v = 'x';
reset role;
drop owned by family_writer;
drop role family_writer;
