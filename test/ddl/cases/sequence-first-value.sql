create sequence s start 5;
select last_value = 5, last_value in (select 5::int8) from s;
alter sequence s restart 7;
select last_value = 7 from s;
begin;
create sequence fleeting;
select nextval('fleeting');
rollback;
select lastval();
