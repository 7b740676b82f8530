-- A stored vector is searched in its bytes: whole words and prefixes of one another, in several scripts.
create table words as select row_number() over (order by a || b collate "C")::int n, a || b w from unnest('{a,b,é,ｚ,𝐀}'::text[]) a, unnest('{"",a,ab,é,ｚ,𝐀}'::text[]) b;
create table documents as select g, (select string_agg(w || ':' || n, ' ')::tsvector from words where hashint4(g * 100 + n) % 3 <> 0) v from generate_series(1, 12) g;
create table queries as select (a.w || x || o || b.w)::tsquery q from words a, words b, unnest('{"",:*}'::text[]) x, unnest('{&,|,<->,&!}'::text[]) o where (a.n + b.n) % 7 = 0;
create table pairs as select * from documents, queries;
select g, count(*) filter (where v @@ q), sum(round(ts_rank(v, q)::numeric, 4)), sum(round(ts_rank_cd(v, q)::numeric, 4)) from pairs group by g order by g;
