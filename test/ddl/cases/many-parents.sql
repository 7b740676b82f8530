-- Many parents go at once, and their children have no index.
create table users(id bigint primary key, tenant text not null default 't', unique (tenant, id));
create table posts(id int primary key, author int references users on delete cascade, editor int references users on delete set null, answers int references posts on delete cascade);
create table likes(tenant varchar default 't', who bigint, post int references posts on delete cascade, foreign key (tenant, who) references users(tenant, id) on delete cascade) partition by hash (post);
create table likes_0 partition of likes for values with (modulus 2, remainder 0);
create table likes_1 partition of likes for values with (modulus 2, remainder 1);
create table bans(who bigint references users);
insert into users select generate_series(1, 40);
insert into posts select g, g % 30 + 1, nullif(g * 7 % 31, 0), case when g % 5 = 0 then g / 5 end from generate_series(1, 200) g;
insert into likes (who, post) select g * 3 % 30 + 1, g * 11 % 200 + 1 from generate_series(1, 500) g;
insert into bans values (40), (null);
create view left_over as select (select count(*) from users) as users, (select md5(string_agg(p::text, '' order by id)) from posts p) as posts, (select md5(string_agg(l::text, '' order by who, post)) from likes l) as likes;
delete from users where id > 30;
delete from users where id between 31 and 35;
table left_over;
delete from users where id <= 5;
table left_over;
-- A trigger gives a parent that has yet to have its turn another child.
create function adopt() returns trigger language plpgsql as $$ begin insert into waiting values (1000 + old.id, 9); return null; end $$;
create table waiting(id int primary key, u bigint references users on delete cascade deferrable initially deferred);
create trigger z after delete on users for each row when (old.id = 7) execute function adopt();
delete from users where id between 6 and 10;
select count(*) from waiting;
table left_over;
-- More children than are kept at once.
create table shelves(id int primary key);
create table books(shelf int references shelves on delete cascade);
insert into shelves select generate_series(1, 20);
insert into books select g % 20 + 1 from generate_series(1, 220000) g;
delete from shelves where id < 20;
select min(shelf), count(*) from books;
-- So does the condition of a trigger, in the midst of the action.
create table hosts(id int primary key);
create table guests(host int references hosts on delete cascade deferrable initially deferred);
insert into hosts select generate_series(1, 4);
insert into guests select id from hosts;
create function invite(host int) returns bool language plpgsql as $$ begin if host = 1 then insert into guests values (4); end if; return false; end $$;
create trigger w after delete on guests for each row when (invite(old.host)) execute function adopt();
delete from hosts;
select count(*) from guests;
