-- Letters that take their sound from a neighbour.
create collation ja2 (provider = icu, locale = 'ja-u-ks-level2', deterministic = false);
create collation ja1 (provider = icu, locale = 'ja-u-ks-level1', deterministic = false);
create collation hu2 (provider = icu, locale = 'hu-u-ks-level2', deterministic = false);
create collation en1 (provider = icu, locale = 'en-u-ks-level1', deterministic = false);
create table w (a text collate ja2 unique, b text collate ja1 unique, c text collate hu2 unique, d text collate en1 unique);
insert into w values ('カー', 'コーヒー', 'asszony', 'col·la'), (null, 'ささき', null, 'น้ำ');
insert into w (a) values ('カア');
insert into w (b) values ('こおひい');
insert into w (b) values ('さゝき');
insert into w (c) values ('aszszony');
insert into w (d) values ('colla');
insert into w (d) values ('น้ํา');
insert into w values ('カイ', 'こひ', 'aszony', 'co·la');
set enable_seqscan = off;
select a from w where a = 'かあ';
select b from w where b = 'サヽキ';
select c from w where c = 'ASZSZONY';
select d from w where d = 'COLLA';
