-- All that is made in pg_temp lasts until it is discarded.
create type pg_temp.e as enum('a');
create domain pg_temp.d int;
create temp table t(a pg_temp.e);
select 'a'::pg_temp.e;
create collation pg_temp.co from "C";
create operator pg_temp.+ (function=int4pl,leftarg=int,rightarg=int);
discard temp;
create collation pg_temp.co from "C";
create operator pg_temp.+ (function=int4pl,leftarg=int,rightarg=int);
