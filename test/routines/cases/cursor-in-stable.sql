create table t (id int primary key, n int);
insert into t values (1, 1), (2, 2), (3, 3);
create function total(query text) returns int stable language plpgsql as $$
declare rows refcursor; n int; total int = 0;
begin
  open rows for execute query;
  loop fetch rows into n; exit when not found; total = total + n; end loop;
  close rows;
  return total;
end $$;
create function grow() returns int language sql as $$update t set n = n + 10 returning 0$$;
select grow(), total('select n from t'), total('select a.n from t a join t b using (id)'), total('select 1') from t;
update t set n = total('select n from t') returning n;
create function opened(c refcursor) returns refcursor stable language plpgsql as $$begin open c for table t order by id; return c; end$$;
begin;
select opened('c');
delete from t;
fetch all c;
rollback;
do $$begin perform total('delete from t returning n'); exception when feature_not_supported then raise notice '%', sqlerrm; end$$;
do $$begin perform total('select n from t for update'); exception when feature_not_supported then raise notice '%', sqlerrm; end$$;
