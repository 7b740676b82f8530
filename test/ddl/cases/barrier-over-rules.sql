-- A security barrier holds where the table beneath it has rules.
create table t(id int primary key, own text, v text);
insert into t values (1, 'ann', '1'), (2, 'bob', 'secret');
create table members(own text);
insert into members values ('ann');
create table log(id int);
create rule u as on update to t do also insert into log values (new.id);
create rule d as on delete to t do instead insert into log values (-old.id);
create view listed with (security_barrier) as select * from t where own in (select own from members);
create view counted with (security_barrier) as select * from t where (select count(*) from members m where m.own = t.own) > 0;
create view above as select * from counted where v::int > 0;
update listed set id = id where v::int = 1 returning *;
update counted set id = id where id = 2 and v::int = 1;
update counted set id = id from (values (1), (2)) s(k) where id = k and v::int = k;
update above set id = id;
update counted set id = id where 'yes';
delete from listed where v::int = 1;
delete from above where id = 1 or v::int = 2;
select id, count(*) from log group by id order by id;
