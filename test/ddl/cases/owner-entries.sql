-- A new owner has what it was granted and what the old one had.
create role ann;
create role bob;
create table t(a int);
alter table t owner to ann;
revoke all on t from ann;
grant select on t to bob;
grant all on t to ann;
alter table t owner to bob;
select relacl from pg_class where relname='t';
drop table t;
drop role ann, bob;
