-- Case counts beside the strength, in whichever order the two are written.
create collation case_first (provider = icu, locale = 'und-u-kc-ks-level1', deterministic = false);
create collation with_accents (provider = icu, locale = 'und-u-ks-level2-kc-true', deterministic = false);
create collation case_alone (provider = icu, locale = 'en-u-kc-true');
select 'a' = 'A' collate case_first, 'a' = 'á' collate case_first;
select 'a' = 'A' collate with_accents, 'a' = 'á' collate with_accents, 'A' < 'á' collate case_alone;
create table names (name text collate case_first unique);
insert into names values ('Jose'), ('jose');
select * from names where name = 'José';
