-- A hypothetical row and the group's rows are compared by the collation that they have together.
create table w (t text, i text collate "en-x-icu", c text collate "C");
insert into w values ('a', 'a', 'a'), ('B', 'B', 'B'), ('c', 'c', 'c');
select rank('a' collate "C") within group (order by t), rank('a' collate "en-x-icu") within group (order by t) from w;
select rank('a' collate "C") within group (order by i), rank('a') within group (order by i) from w;
select i, dense_rank(i) within group (order by 'B'::text) from w group by i order by i;
select cume_dist(1, 'a' collate "en-x-icu") within group (order by 1, t) from w;
select rank('a' collate "C") within group (order by t collate "en-x-icu") from w;
select min(t collate "C"), min(t collate "en-x-icu") from w;
