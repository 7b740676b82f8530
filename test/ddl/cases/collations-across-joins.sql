create collation ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table a as select 'fox' collate ci k;
create table b as select 'FOX' collate ci k;
set app.name = 'fox';
select * from a join (select distinct k from b) s on a.k = s.k where a.k = any (array[current_setting('app.name') collate "C"]);
