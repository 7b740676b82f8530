-- Changes that would leave a definition saying what it does not do.
create view v as select 'a'::text collate "C" as a;
create view reader as select max(a) from v;
create or replace view v as select 'a'::text collate "POSIX" as a;
create or replace view v as select 'a'::text as a;
create or replace view v as select 'b'::text collate "C" as a;
create rule r as on insert to v do instead nothing;
alter rule r on v rename to "_RETURN";
create table t (a int, b int);
create rule r as on insert to t do also nothing;
alter rule r on t rename to "_RETURN";
alter table t add constraint whole check (t is not null);
create unique index whole_rows on t ((t));
create table checked (x int, like t including constraints);
create table indexed (x int, like t including indexes);
create table plain (x int, like t);
