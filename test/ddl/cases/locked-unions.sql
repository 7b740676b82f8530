-- A view over a set operation takes FOR UPDATE, and locks no row.
create table t(id int primary key); create table c(id int); insert into t values (1); insert into c values (2);
create view vu as select * from t union all select * from c;
create view vv as select * from t union select * from c;
create view vw as select * from (select * from t except select * from c) s;
select id from vu order by 1 for update;
select id from vv order by 1 for update;
select id from vw for update;
select * from vu join t using (id) for share of vu;
select * from (select * from vu) s order by 1 for update;
select * from (select * from t union all select * from c) s for update;
