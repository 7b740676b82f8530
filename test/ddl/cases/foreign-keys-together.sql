-- Several foreign keys act on one row, one after the other.
create table users (id int primary key, boss int references users on update cascade);
create table tasks (id int primary key, made_by int references users on update cascade on delete set null,
  done_by int references users on update cascade on delete set null, seen_by int references users on update cascade on delete cascade);
insert into users values (1, 1), (2, 2), (3, null);
insert into tasks values (1, 1, 1, 1), (2, 2, 2, 3);
begin;
update users set id = 4 where id = 1;
update users set id = 5 where id = 4;
update tasks set id = id;
delete from users where id = 2;
commit;
select * from tasks order by id;
delete from users where id = 5;
table tasks;
-- A row that a trigger changes again is still checked.
create function renumber() returns trigger language plpgsql as $$ begin update tasks set id = -id where id > 5; return null; end $$;
create trigger renumber after insert on tasks for each row execute function renumber();
insert into tasks values (6, 3), (7, 99);
create table prices (n numeric(5, 2), c char(3), d jsonb, primary key (n, c, d));
create table offers (n numeric, c char(5), d jsonb, foreign key (n, c, d) references prices);
insert into offers values (1.50, 'a', '{"b": 1, "a": [1.0]}');
create table floats (f float8 primary key, g float8 references floats);
insert into floats values (1, 'NaN');
