-- ON CONFLICT into partitions: each row asks the indexes of its own.
create table p (a int primary key, b text, c int default 7) partition by range (a);
create table p1 partition of p for values from (1) to (10);
create table p2 (c int, x int, a int not null, b text);
alter table p2 drop column x;
alter table p attach partition p2 for values from (10) to (20);
create table p3 partition of p for values from (20) to (40) partition by range (a);
create table p31 partition of p3 for values from (20) to (30);
insert into p values (1,'a'),(11,'b'),(21,'c');
insert into p values (1,'x'),(2,'x'),(11,'y'),(12,'y'),(21,'z'),(22,'z') on conflict do nothing returning *, tableoid::regclass;
insert into p values (1,'x'),(2,'x'),(11,'y'),(12,'y'),(21,'z'),(22,'z') on conflict (a) do nothing returning *;
insert into p values (1,'x'),(3,'x'),(11,'y'),(13,'y'),(21,'z'),(23,'z') on conflict (a) do update set b = p.b || excluded.b, c = excluded.c + 1 where p.a <> 21 returning *, tableoid::regclass, p;
insert into p as q values (11,'y') on conflict on constraint p_pkey do update set b = q.b || excluded.b returning q.*;
insert into p as q values (11,'y') on conflict on constraint p2_pkey do update set b = q.b || excluded.b returning q.*;
insert into p values (1,'x') on conflict (a) do update set a = 11;
insert into p values (1,'x') on conflict (a) do update set a = 5 returning *;
insert into p values (22,'x') on conflict (a) do update set a = 35 returning *;
insert into p values (22,'x'),(22,'y') on conflict (a) do update set b = 35 returning *;
insert into p values (35,'x') on conflict (a) do update set b = 35 returning *;
insert into p values (50,'x') on conflict do nothing returning *;
insert into p3 values (22,'x') on conflict do nothing returning *;
insert into p3 values (22,'x'),(1,'y') on conflict do nothing returning *;
insert into p31 values (22,'x') on conflict (a) do update set b = 'direct' returning *;
insert into p values (1,'x') on conflict (b) do nothing;
select tableoid::regclass, * from p order by a;
create unique index p1b on p1 (b);
insert into p values (9,'x') on conflict (b) do nothing;
insert into p values (9,'x') on conflict do nothing returning *;
insert into p values (8,'x') on conflict do nothing returning *;
insert into p values (8,'x') on conflict(a) do nothing returning *;
explain (costs off) insert into p values (1,'x') on conflict (a) do update set b = 'x' where p.b <> 'x';
-- triggers
create function tell() returns trigger language plpgsql as $$ begin raise notice '% % % % %', tg_op, tg_when, tg_level, tg_table_name, case when tg_level = 'ROW' then to_jsonb(new)::text end; return coalesce(new, old); end $$;
create trigger r1 before update or delete or insert on p for each row execute function tell();
create trigger r2 after update or delete or insert on p for each row execute function tell();
create trigger s before update or insert on p for each statement execute function tell();
create trigger s2 after update or insert on p for each statement execute function tell();
insert into p values (1,'t'),(6,'t'),(11,'t'),(16,'t') on conflict (a) do update set b = 'new' || excluded.b;
insert into p values (1,'t'),(7,'t') on conflict (a) do nothing;
-- expression and partial arbiters
create table e (a int, b text, d date) partition by list (a);
create table e1 partition of e for values in (1);
create table e2 partition of e for values in (2);
create unique index e_low on e (a, lower(b));
insert into e values (1,'A'),(2,'B');
insert into e values (1,'a','2020-01-01'),(2,'b','2020-01-02') on conflict (a, lower(b)) do update set d = excluded.d returning *;
insert into e values (1,'a','2020-01-01'),(2,'c','2020-01-02') on conflict (a, lower(b)) where b is not null do nothing returning *;
-- bulk
insert into p select i, 'bulk' from generate_series(1, 29) i on conflict (a) do update set c = p.c + 1;
select tableoid::regclass, count(*), sum(c) from p group by 1 order by 1;
-- view with check option over it
create view v as select a, b from p where a < 25 with check option;
insert into v values (3, 'view') on conflict (a) do update set b = excluded.b returning *;
insert into v values (4, 'view') on conflict (a) do update set a = 29;
-- generated columns, checks
create table g (a int primary key, b int, s int generated always as (b * 2) stored, check (b < 100)) partition by hash (a);
create table g0 partition of g for values with (modulus 2, remainder 0);
create table g1 partition of g for values with (modulus 2, remainder 1);
insert into g values (1, 1), (2, 2), (3, 3);
insert into g values (1, 5), (2, 6), (4, 7) on conflict (a) do update set b = excluded.b returning *;
insert into g values (1, 5) on conflict (a) do update set b = 100 returning *;
insert into g values (1, 0), (2, 0), (3, 0) on conflict (a) do update set b = right(g.tableoid::regclass::text, 1)::int returning *;
insert into g values (1, 0), (2, 0), (3, 0) on conflict (a) do update set b = 9 where g.tableoid = 'g1'::regclass and g.xmin::text <> '0' returning *;
