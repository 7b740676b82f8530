-- A dump makes functions before the text search configurations that their settings name.
set check_function_bodies = off;
create function stemmed() returns tsvector language sql set default_text_search_config = 'public.later' as $$ select to_tsvector('cats') $$;
select stemmed();
create text search configuration later (copy = simple);
select stemmed();
