-- A view's check is asked when the row is there, so a function can look it up.
create table d (id int primary key, tenant int);
insert into d values (1, 1);
create function mine(int) returns bool language sql as 'select exists (select from d where id = $1 and tenant = 1)';
create view v as select * from d where mine(id) with check option;
update v set tenant = 2;
insert into v values (2, 1), (3, 1);
insert into v values (4, 2);
insert into v values (1, 2);
insert into v values (1, 2) on conflict (id) do update set tenant = 2;
create view fresh as select * from d where not exists (select from d o where o.tenant = d.tenant) with check option;
insert into fresh values (5, 5), (6, 5);
-- An upsert does not get past a rule that forbids updates.
create rule never as on update to d do instead nothing;
insert into d values (1, 9) on conflict (id) do update set tenant = 9;
select * from d order by id;
