select 'a' ~ ('(a)' || (select string_agg(format('(\%s\%s)', i, i), '' order by i) from generate_series(1, 40) i));
select p, regexp_match('aab', p) from unnest(array['((){3}a){2}()', '(||a){2}(b)', '(a)(\y){0}()\3{2}\1', '()*^(a+?)(?:){2,}b']) p;
select 'a' ~ repeat('vxx.0.0-rc.4 (5b079d80c)', 260000);
