-- A value that is converted to a key which another row has found is not that key.
create table days (d date primary key);
create table moments (t timestamp references days);
insert into days values ('2020-01-01');
insert into moments values ('2020-01-01'), ('2020-01-01 12:00');
-- A function behind one row takes the key of the next.
create table t (id int primary key, s text unique);
create function takes(i int) returns bool language plpgsql as $$begin if i = 1 then insert into t values (2, 'taken'); end if; return true; end$$;
create view checked as select * from t where takes(id) with check option;
insert into checked values (1, 'a'), (2, 'b');
create function nothing() returns trigger language plpgsql as $$begin return new; end$$;
create trigger behind after insert on t for each row when (takes(new.id)) execute function nothing();
insert into t values (1, 'a'), (2, 'b');
create trigger ahead before insert on t for each row execute function nothing();
insert into t values (1, 'a'), (2, 'b');
-- A cascade hands on the value, whatever its text is.
create domain ratio as float8 check (value < 1);
create table p (t timestamptz(3) unique, u timestamp(0) unique, f float8 unique, i interval(1) unique);
create table c (t timestamptz(3) references p (t) on update cascade, u timestamp(0) references p (u) on update cascade, f ratio references p (f) on update cascade, i interval(1) references p (i) on update cascade);
insert into p values ('2020-01-01 00:00+00', '2020-01-01', 0, '1 day'), ('2020-01-05 03:30+00', null, null, null);
insert into c select * from p where f = 0;
set timezone = 'Asia/Kolkata';
set datestyle = 'SQL, YMD';
set extra_float_digits = 0;
update p set t = '2020-01-05 00:00+00', u = '2020-03-04', f = 1 / 3::float8, i = '-1 day 2.5 s' where f = 0;
do $$begin update p set f = 2 where f > 0; exception when check_violation then raise notice '%', sqlerrm; end$$;
reset all;
select t = '2020-01-05 00:00+00', u, f, i from c;
-- Triggers whose names come before those of foreign keys.
create table parent (id int primary key);
create table child (parent int references parent on delete cascade);
create function counts() returns trigger language plpgsql as $$begin raise notice '% sees %', tg_name, (select count(*) from child); return null; end$$;
create trigger "Archive" after delete on parent for each row execute function counts();
create trigger later after delete on parent for each row execute function counts();
create function adopts() returns trigger language plpgsql as $$begin insert into parent values (new.parent) on conflict do nothing; return null; end$$;
create trigger "Adopt" after insert or update on child for each row execute function adopts();
insert into child values (1), (2);
update child set parent = 3 where parent = 2;
delete from parent where id <> 2;
-- A parent that was found for an earlier batch goes.
create table one (id int primary key);
create table many (id int, one int references one on delete cascade);
insert into one values (1);
create function empties() returns trigger language plpgsql as $$begin if new.id = 0 then delete from one; end if; return new; end$$;
create trigger empties before insert on many for each row execute function empties();
insert into many select g, 1 from generate_series(1024, 0, -1) g;
-- NaN is a key like any other.
create table floats (k float8 primary key);
create table refers (k float8 references floats deferrable initially deferred);
insert into refers values ('NaN');
insert into floats values ('NaN');
insert into refers values ('NaN');
delete from floats;
select array_position('{1,NaN}'::float8[], 'NaN'), array_remove('{1,NaN,-0}'::float4[], 'NaN'), array_replace('{NaN,-0}'::float8[], 0::float8, 2::float8);
-- An index tells the two zeros apart.
create table zeros (id int primary key, f float8);
create unique index on zeros ((f::text));
insert into zeros values (1, 0);
update zeros set f = -f;
insert into zeros values (2, '-0');
insert into zeros values (3, 0);
-- A cascade between partitions is not bound by the statement's view or policy.
create role mover;
create table tree (k int, id int, p int, owner text, primary key (k, id), foreign key (k, p) references tree on update cascade) partition by list (k);
create table tree1 partition of tree for values in (1);
create table tree2 partition of tree for values in (2);
insert into tree values (1, 1, null, 'mover'), (1, 2, 1, 'other');
alter table tree enable row level security;
create policy own on tree using (owner = current_user);
create view top as select * from tree where id = 1 with check option;
update top set k = 2;
-- A policy's function changes the row that MERGE is about to change.
create table merged (id int primary key, n int unique);
insert into merged values (1, 0);
create function changes(i int) returns bool language sql security definer as $$update merged set n = 100 where id = i; select true$$;
alter table merged enable row level security;
create policy reads on merged for select using (true);
create policy updates on merged for update using (changes(id)) with check (true);
create policy deletes on merged for delete using (changes(id));
grant all on tree, merged to mover;
set role mover;
update tree set k = 1 where id = 1;
merge into merged using (values (1)) s (i) on id = i when matched then update set n = n;
merge into merged using (values (1)) s (i) on id = i when matched then delete;
reset role;
select * from tree order by id;
drop owned by mover;
drop role mover;
