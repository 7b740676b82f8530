-- Trigram indexes under a nondeterministic collation.
create extension pg_trgm;
create collation ai (provider = icu, deterministic = false, locale = 'und-u-ks-level1');
create table t(s text collate ai);
insert into t values ('Résumé'), ('resume'), ('resumes'), ('other');
create index i on t using gist (s gist_trgm_ops);
set enable_seqscan = off;
select s from t order by s <-> 'resum' limit 2;
drop index i;
create index on t using gin (s gin_trgm_ops);
select s from t where s % 'RESUM' order by s;
select s from t where s collate "C" like '%sume%' order by s;
