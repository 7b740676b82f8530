-- tsvector_update_trigger reads any type that is a text.
create domain body text;
create table t(a body, v tsvector);
create trigger g before insert on t for each row execute function tsvector_update_trigger(v,'pg_catalog.simple',a);
insert into t values ('a b') returning *;
create extension citext;
create table u(a citext, v tsvector);
create trigger g before insert on u for each row execute function tsvector_update_trigger(v,'pg_catalog.simple',a);
insert into u values ('a b') returning *;
