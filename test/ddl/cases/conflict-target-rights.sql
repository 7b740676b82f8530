-- ON CONFLICT needs SELECT on the columns that it names, not on those of the indexes that it finds.
create role upserter;
create table t(secret text, gone boolean, id int primary key, email text, n int);
create unique index on t(lower(email));
create unique index on t(n);
create unique index on t(n) where gone;
create view v as select id, email, secret, gone, n from t;
grant insert, select (id, email, n) on t, v to upserter;
set role upserter;
insert into v(id, email) values (1, 'a') on conflict (id) do nothing;
insert into v(id, email) values (2, 'A') on conflict (lower(email)) do nothing;
prepare put(int) as insert into t(id, n) values (3, 3) on conflict (n) where id > $1 do nothing;
execute put(0);
insert into t(id) values (4) on conflict (id) where secret = 'x' do nothing;
insert into v(id) values (4) on conflict (n) where gone do nothing;
reset role;
drop owned by upserter;
drop role upserter;
