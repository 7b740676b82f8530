create extension pg_trgm;
create table words (word text);
insert into words values ('abc'), ('abd');
create index on words using gin (word gin_trgm_ops);
set enable_seqscan = off;
select word from words where word ~ 'abc\x110000';
select word from words where word ~ 'abd\U00110000|abc';
