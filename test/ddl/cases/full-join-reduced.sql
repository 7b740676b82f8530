-- A later join that rejects one side's NULLs makes a left or right join of a full one, which then takes any condition.
create table t as select generate_series(1, 3) as id;
select * from t a full join t b on a.id < b.id join t c on c.id = a.id order by 1, 2;
select * from t a full join t b on a.id < b.id, t c where c.id = b.id order by 1, 2;
select * from t a full join t b on a.id = b.id + 1 join t c on c.id = coalesce(a.id, 1) order by 1, 2;
select * from t a full join t b on a.id = b.id + 1 left join t c on c.id = a.id order by 1, 2;
select id, b.id from t a full join (select id + 1 as id from t) b using (id) join t c (n) on n = a.id order by 1;
