-- Conditions give the same rows however they are spelled, and their guards hold.
create table o (id int primary key, x int, v text);
insert into o values (1, 1, '1'), (2, 2, 'x'), (3, null, null), (4, 4, '4');
select id from o t0 join o t1 using (id) join o t2 using (id) join o t3 using (id) join o t4 using (id) join o t5 using (id) join o t6 using (id)
  join o t7 using (id) join o t8 using (id) join o t9 using (id) join o t10 using (id) join o t11 using (id) join o t12 using (id)
  join o t13 using (id) join o t14 using (id) join o t15 using (id) join o t16 using (id) join o t17 using (id) join o t18 using (id)
  join o t19 using (id) join o t20 using (id) join o t21 using (id) join o t22 using (id) join o t23 using (id) join o t24 using (id)
  join o t25 using (id) join o t26 using (id) join o t27 using (id) join o t28 using (id) join o t29 using (id) join o t30 using (id)
  where (t0.x = 1 and t30.x > 0) or (t0.x = 1 and t29.x > 1);
select a.id, b.id from o a full join o b on (a.x = b.x and a.id = 1) or (a.x = b.x and b.id = 2) order by 1, 2;
select a.id, b.id from o a full join o b on not a.x <> b.x order by 1, 2;
select id from o where not (x = null or id = 1) order by 1;
select id from o where not (x <> 1 and x = null) order by 1;
select id from o where not (x not in (1, null)) order by 1;
select id from o where not (x = any ('{}')) order by 1;
select id from o where not (id, x) is null and not (id, x) is not null order by 1;
select id from o where not (v = 'x' or v::int > 1) order by 1;
select id from o a where exists (select from o where x = a.id) = false order by 1;
create table p as select 1 as id union select 4;
select o.id, p.id from o left join p on (o.id = p.id and v::int = 1) or (o.id = p.id and v::int = p.id) where x <> 2 order by 1;
select o.id from o left join p on p.id = o.id + 2 where p.id is null and (select count(*) from p where id = o.x) > 0 order by 1;
select o.id, p.id from o left join p on p.id = o.id and p.id not in (select x from o) order by 1;
select o.id, p.id from o left join p on (o.x = 1 and p.id = 4) or (o.x = 2 and p.id = 1) where (o.id = 1 and p.id = 4) or o.id = 3 order by 1;
