-- A cast that is written as a call, and a call that is written as a field, hold on any search path.
create domain positive as int check (value > 0);
create type mood as enum ('ok');
create table t (a int, b int);
create table log (said text);
create function total(t) returns int return $1.a + $1.b;
insert into t values (1, 2);
create function f(given t) returns void begin atomic
  insert into log select concat_ws(' ', positive(a), mood('ok'), int8(b), t.total, public.t.total, total(given), to_json(x)) from t, (select u.total from t u) x; end;
create rule r as on update to t do also insert into log values (new.total || ' ' || positive(old.a));
set search_path = '';
select public.f((3, 4));
update public.t set a = 5;
reset search_path;
alter function total rename to summed;
alter domain positive rename to above_zero;
select f((3, 4));
update t set a = 6;
select * from log order by 1;
