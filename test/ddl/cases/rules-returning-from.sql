-- Under an INSTEAD rule, RETURNING still sees the other items of FROM and USING.
create table t(id int primary key, v text);
insert into t values (1, 'a'), (2, 'b'), (3, 'c'), (4, 'd');
create table u(k int, w text);
insert into u values (1, 'one'), (2, 'two'), (3, 'three'), (4, 'four');
create table x(k int, n int);
insert into x values (1, 10), (5, 50);
create view tv as select id, upper(v) as big from t;
create rule upd as on update to tv do instead update t set v = new.big where id = old.id returning id, upper(v);
create rule del as on delete to tv do instead delete from t where id = old.id returning id, upper(v);
update tv set big = w from u where k = id and id = 1 returning *;
update tv set big = w from u where k = id and id = 2 returning u.*, tv.*;
update tv a set big = 'q' from u b where k = id and id = 2 returning w, b.k + a.id, to_json(b), (select w || big);
update tv set big = 'q' from u full join x using (k) where k = id and id = 1 returning *, x.*;
update tv set big = 'q' from u left join x on u.k = x.k where u.k = id and id = 2 returning *;
update tv set big = 'q' from (u join x using (k)) j, generate_series(7, 7) g where k = id returning j.*, g, *;
with c as (select 3 as id, 'new' as big) update tv set big = c.big from c where c.id = tv.id returning *;
with d as (update tv set big = 'r' from (values (3, 'z')) s(i, z) where i = id returning *) select * from d;
update tv set big = 's' from tv o where o.id = tv.id and o.id = 3 returning tv.big, o.big;
update tv set big = 's' from (select k, 1 / (k - 3) as bad from u) s where k = id and k = 3 returning id, k;
delete from tv using u where k = id and id = 4 returning *;
-- Through two rules.
create view tvv as select id, big from tv;
create rule upd as on update to tvv do instead update tv set big = new.big where id = old.id returning tv.*;
update tvv set big = w from u where k = id and id = 3 returning *;
-- The * of a rule does not mean the statement's rows.
create view tu as select * from t, u where k = id;
create rule upd as on update to tu do instead update t set v = new.v from u where id = old.id and k = id returning *;
update tu set v = 'e' where id = 2 returning *;
update tu set v = 'f' from x where x.k = id returning *;
select * from t order by id;
