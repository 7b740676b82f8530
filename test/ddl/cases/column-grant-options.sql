-- A grant option on a column cannot rest on one for the table: REVOKE … CASCADE on the table would miss it.
create role option_giver; create role option_taker;
create table u (a int);
grant usage on schema public to option_giver;
grant select on u to option_giver with grant option;
set role option_giver;
grant select (a) on u to option_taker with grant option;
reset role;
grant select (a) on u to option_giver with grant option;
set role option_giver;
grant select (a) on u to option_taker with grant option;
reset role;
revoke select on u from option_giver cascade;
select has_column_privilege('option_taker', 'u', 'a', 'select');
drop owned by option_giver, option_taker;
drop role option_giver, option_taker;
