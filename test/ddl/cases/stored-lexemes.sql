-- A stored tsvector is searched, ranked and stored again without making all its lexemes.
create table articles (id int primary key, views int, words tsvector);
insert into articles select g, 0, setweight(to_tsvector('simple', 'cat über' || g), 'A')
  || to_tsvector('simple', repeat('the cats sat on a catalog beside 猫 and a dog ', g)) from generate_series(1, 3) g;
insert into articles select 4, 0, strip(words) from articles where id = 1;
create index on articles using gin (words);
update articles set views = views + 1;
select id, words from articles where id in (1, 4) order by 1;
select id, words @@ 'cats <-> sat', words @@ 'über:*A & !dog:A', ts_rank(words, 'cat:* | 猫'), ts_rank_cd(words, 'cat & dog') from articles order by 1;
select id, ts_rank(words, 'no & never'), ts_rank_cd(words, '!no'), ts_rank(words, 'cat & dog', 9), ts_rank_cd(words, 'a', 18) from articles order by 1;
select id, count(*) from articles, unnest('{cat,ca,ca:*,dog,über1,über2,sat,猫}'::tsquery[]) q where q @@ words group by 1 order by 1;
update articles set id = id + 10;
select id from articles where words @@ 'über2';
select count(distinct words) from articles;
