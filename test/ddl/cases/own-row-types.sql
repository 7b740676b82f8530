set client_min_messages = warning;
-- A column that goes to partitions or children must not hold the row type of any of them.
create table p(id int, v text) partition by range(id);
create table p1 partition of p for values from (0) to (10);
create table p2 partition of p default partition by range(id);
create table p21 partition of p2 default;
insert into p values (1), (20);
create domain d as p21;
create type c as (r p1);
alter table p add prev p1;
alter table p add prev p2;
alter table p add prev p21[];
alter table p add prev d;
alter table p add prev c;
alter table p alter v type p1 using null;
table p;

create table a(id int, v text);
create table b() inherits (a);
create table bb() inherits (b);
alter table a add x b;
alter table a add x bb;
alter table a alter v type b using null;
create table sibling() inherits (a);
alter table b add x sibling;
alter table a add y b;
table bb;

create type shape as (id int);
create table typed of shape;
create table below() inherits (typed);
alter type shape add attribute x typed cascade;
alter type shape add attribute x below cascade;

-- ATTACH and INHERIT add no columns, so they close no circle.
create table loose(id int);
create table holder(id int, x loose);
alter table loose inherit holder;
create table parted(id int, x loose) partition by range(id);
alter table parted attach partition loose default;
