create table t (a int, b text);
insert into t values (1, 'x'), (2, 'Y');
create view v as select t.a from t, t x;
create view w as select a from v;
create view of_view as select a from w for update skip locked;
create view of_subquery as select a from (select a from t) s order by a limit 1 for share;
create view of_none as select a from of_view;
select pg_get_viewdef('of_view'), pg_get_viewdef('of_subquery'), pg_get_viewdef('of_none');
