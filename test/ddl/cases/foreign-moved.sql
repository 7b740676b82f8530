-- A foreign table is altered without asking its server.
create foreign data wrapper w;
create server s foreign data wrapper w;
create foreign table f(a int) server s;
create schema o;
alter foreign table f set schema o;
alter foreign table o.f rename a to b;
alter foreign table o.f alter b set not null;
alter foreign table o.f add check(b>0);
alter foreign table o.f alter b type bigint;
alter foreign table o.f add c int not null;
alter foreign table o.f alter c type date;
alter foreign table o.f add d float8 default random();
alter foreign table o.f alter d type int;
create domain dm int;
alter foreign table o.f add e dm;
alter domain dm set not null;
