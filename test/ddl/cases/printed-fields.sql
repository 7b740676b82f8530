create table t (gone int, later int, a int, b int);
alter table t drop gone;
create view v as select (t).b as x from t;
create policy p on t using ((t).b > 0);
create trigger g before update on t for each row when ((new).b > 0) execute function suppress_redundant_updates_trigger();
create view texts as select pg_get_viewdef('v'), qual, pg_get_triggerdef(oid) from pg_policies, pg_trigger where tgname = 'g';
table texts;
alter table t drop later;
table texts;
