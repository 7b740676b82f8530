-- Names are equal as their collation says, and LIKE goes by bytes where columns dispute theirs.
create collation ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
create table w (n name, t text, i text collate "en-x-icu");
insert into w values ('B', 'a', 'a'), ('a', 'B', 'B');
select n = 'b' collate ci, n <> 'b'::text collate ci, t collate ci = 'b'::name from w;
select i like n::text || '%', i not like n::text from w;
select n < i from w;
