create function spin() returns int language plpgsql as $$ begin loop end loop; end $$;
set statement_timeout = 500;
do $$ begin loop end loop; exception when query_canceled then perform pg_sleep(0.01); raise notice '%', sqlerrm; end $$;
do $$ begin perform spin(); exception when query_canceled then raise notice '%', sqlerrm; end $$;
do $$ begin perform pg_sleep(20); exception when query_canceled then raise notice '%', sqlerrm; end $$;
