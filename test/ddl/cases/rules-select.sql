-- Actions of rules that change nothing themselves: SELECT, for its functions, and NOTIFY.
create table items (id int primary key, deleted bool default false);
create table seen (what text, id int);
create function see(what text, id int) returns int language sql as 'insert into seen values (what, id) returning id';
create rule keep as on delete to items do instead (update items set deleted = true where id = old.id; select see('kept', old.id));
create rule added as on insert to items where new.id > 1 do also select see('added', new.id);
create rule changed as on update to items do also select see('changed', new.id * 10 + old.id);
create rule told as on insert to items do also notify items, 'new';
create rule never as on insert to items where new.id > 1 do also notify items;
create rule wrong as on insert to items do also select nothing_there(new.id);
do $$ begin insert into items values (1), (2), (3); update items set id = 4 where id = 3; end $$;
drop rule changed on items;
do $$ begin delete from items where id < 3; delete from items where id = 9; end $$;
select * from items order by id;
select * from seen order by 1, 2;
drop function see;
alter function see rename to look;
create view front as select id from items;
create rule instead_of as on insert to front do instead select look('front', new.id);
do $$ begin insert into front select generate_series(7, 8); insert into items values (9); end $$;
select * from seen where id > 6 order by 1, 2;
-- An action that stands for the statement may have a WITH that writes.
create table entrance (id int);
create rule onward as on insert to entrance do instead with noted as (insert into seen values ('entered', 0)) insert into seen values ('through', new.id + 20);
insert into entrance values (1);
select * from seen where what in ('entered', 'through') order by 1;
