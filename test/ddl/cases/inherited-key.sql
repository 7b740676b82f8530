-- A primary key is not inherited, but the NOT NULL of its columns is.
create table parent (id int, b int, c int);
create table child (x int) inherits (parent);
create table grandchild () inherits (child);
insert into grandchild values (null, 1, 1, 1);
alter table parent add primary key (id);
delete from grandchild;
alter table only parent add primary key (c);
alter table parent drop constraint parent_pkey;
alter table parent add primary key (id);
insert into child values (null, 1, 1, 1);
alter table parent drop constraint parent_pkey;
create unique index by_b on parent (b);
alter table parent add primary key using index by_b;
alter table parent drop constraint by_b;
alter table parent add d int primary key;
select attrelid::regclass::text, attname, attnotnull from pg_attribute where attrelid in ('parent'::regclass, 'child'::regclass, 'grandchild'::regclass) and attnum > 0 order by 1, 2;
