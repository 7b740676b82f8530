-- ON CONFLICT through a partitioned table and through a view.
create table u (id int primary key, word text, seen int) partition by hash (id);
create table u0 (seen int, id int not null, word text);
alter table u attach partition u0 for values with (modulus 1, remainder 0);
create function hashed() returns trigger language plpgsql as $$ begin raise notice '%', tg_when; new.word = md5(new.word); return new; end $$;
create trigger b before update of word on u for each row execute function hashed();
create trigger a after update of word on u for each row execute function hashed();
insert into u values (1, 'stored', 0);
insert into u (id) values (1) on conflict (id) do update set seen = 1 returning *;
insert into u (id) values (1) on conflict (id) do update set word = 'new' returning *;
create view v as select * from u where seen < 5 with check option;
insert into v (id) values (1) on conflict (id) do update set seen = 2;
insert into v (id) values (1) on conflict do nothing;
do $$ begin insert into v (id) values (2) on conflict do nothing; exception when others then raise notice '%', sqlerrm; end $$;
do $$ begin insert into v (id) values (1) on conflict (id) do update set seen = 7; exception when others then raise notice '%', sqlerrm; end $$;
table u;
