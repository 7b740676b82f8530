-- A row that leaves a partition takes along generated values computed from its new columns, whatever moves it.
create table k (a int primary key);
create table p (a int references k on update cascade, g int) partition by range (a);
create table p1 (g int generated always as (a * 2) stored, a int);
alter table p attach partition p1 for values from (0) to (10);
create table p2 partition of p default;
insert into k values (1), (2), (3), (11), (12);
insert into p values (1), (2), (3);
update p set a = 11 where a = 1;
merge into p using (values (2)) s (x) on a = x when matched then update set a = 12;
update k set a = 13 where a = 3;
select * from p order by a;
-- One that its new partition's trigger turns away is gone, and is among the old rows.
create function refuse() returns trigger language plpgsql as $$ begin return null; end $$;
create function tell() returns trigger language plpgsql as $$ begin raise notice '% to %', array(select a from o), array(select a from n); return null; end $$;
create trigger refuse before insert on p1 for each row execute function refuse();
create trigger tell after update on p referencing old table o new table n execute function tell();
update p set a = 1 where a = 11;
select * from p order by a;
