create aggregate last_word(text) (sfunc = text_larger, stype = text);
create function earlier(a text, b text) returns text strict language plpgsql as $$ begin return least(a, b); end $$;
create aggregate first_word(text) (sfunc = earlier, stype = text);
select last_word(x), last_word(x collate "en-x-icu"), first_word(x), first_word(x collate "en-x-icu") from (values ('a'), ('B')) t(x);
create function with_start(anyarray, anyrange) returns anyarray language sql as 'select $1 || lower($2)';
create aggregate starts(anyrange) (sfunc = with_start, stype = anyarray, initcond = '{}');
select starts(int4range(x, 9)) from generate_series(1, 3) x;
