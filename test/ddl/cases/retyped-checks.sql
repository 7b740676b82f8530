create domain even as int;
create function fits(int) returns bool immutable return true;
create function fits(n even) returns bool immutable return n % 2 = 0;
create table t (a int check (fits(a)));
insert into t values (1);
alter table t alter a type even;
update t set a = 2;
alter table t alter a type even;
