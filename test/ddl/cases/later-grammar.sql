-- A parameter where a constant has to be written out is a syntax error, and changes nothing.
prepare cast_to_days as select $1::interval day, cast($1 as interval hour);
execute cast_to_days('3 days 4 hours');
begin;
create role later_grammar login password 'old$1';
savepoint s;
do $$ begin execute 'alter role later_grammar password $1' using 'new'; end $$;
rollback to s;
alter role later_grammar /* $2 é */ encrypted password $1;
rollback to s;
select rolpassword is null from pg_authid where rolname = 'later_grammar';
rollback;
create role later_grammar password $1;
do $$ begin execute 'notify c, $1' using 'x'; end $$;
notify c, $12;
notify c$1, '$1';
notify c, $x$ $1 $x$;
set local app.tenant = $1;
set role $1;
set time zone $1;
-- A body that is printed from its queries would be without these.
create function tell() returns void language sql begin atomic notify c, 'x'; end;
create function tell() returns int language sql begin atomic alter role postgres login; select 1; end;
-- What a later version can alter of a constraint does not make it immediate.
create table p (id int primary key);
create table g (a int constraint k references p deferrable initially deferred);
alter table g alter constraint k no inherit;
select condeferrable, condeferred from pg_constraint where conname = 'k';
alter table g alter constraint k;
select condeferrable, condeferred from pg_constraint where conname = 'k';
-- A domain is printed by its base type's functions.
create type mood as enum ('a');
create domain d_moods as mood[];
create domain d_mood as mood;
create domain d_row as p;
create domain d_ints as int[];
create domain d_range as int4range;
create domain d_ranges as int4multirange;
create domain d_number as numeric;
create domain d_oids as oidvector;
select typname, typoutput, typsend from pg_type where typname like 'd\_%' order by 1;
-- An error in a kept expression has no place in the statement.
create table u (f int check (f in (0, 1)));
alter table u alter f type bool using f::bool;
