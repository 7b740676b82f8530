create table t (a int, b int, active bool, deleted bool);
create unique index on t (a) where active = true;
create unique index on t (b) where not deleted;
insert into t values (1, 1, true, false);
insert into t values (1, 2, true, false) on conflict (a) where active do nothing;
insert into t values (2, 1, true, false) on conflict (b) where deleted = false do nothing;
insert into t values (2, 1, true, false) on conflict (b) where deleted = true do nothing;
