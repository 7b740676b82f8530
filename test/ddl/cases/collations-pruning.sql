-- Partitions and indexes of terms know their own collation's order, and no other.
create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table words (k text collate "en-x-icu") partition by range (k);
create table words_1 partition of words for values from (minvalue) to ('m');
create table words_2 partition of words for values from ('m') to (maxvalue);
insert into words values ('a'), ('Z'), ('B'), ('z');
select * from words where k < 'a' collate "C" order by k;
select * from words where k = 'Z' collate "C";
create table keyed (k text) partition by range (k collate "en-x-icu");
create table keyed_1 partition of keyed for values from (minvalue) to ('m');
create table keyed_2 partition of keyed for values from ('m') to (maxvalue);
insert into keyed select * from words;
select * from keyed where k < 'a' collate "C" order by k collate "C";
create table regions (k text) partition by list (k);
create table regions_1 partition of regions for values in ('EU');
create table regions_2 partition of regions default;
insert into regions values ('EU');
select * from regions where k in ('eu' collate loose, 'x');
create extension btree_gin;
set enable_seqscan = off;
create table plain (k text collate "C", j text collate "en-x-icu");
create index on plain using brin (k);
create index on plain using gin (j collate "C");
insert into plain values ('Z', 'Z'), ('a', 'a');
select * from plain where k > 'm' collate "en-x-icu";
select * from plain where k = 'z' collate loose;
select * from plain where j > 'm';
-- A row from its text.
create function from_text() returns text language plpgsql as $$
declare z plain; r record; t text := '(c,d)';
begin z := '(a,b)'; r := z; z := t; return to_json(r)::text || z.k; end $$;
select from_text();
