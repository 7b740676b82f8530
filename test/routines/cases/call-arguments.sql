-- What needs a query around it cannot be an argument of CALL.
create procedure p(a bigint) language sql as 'select 1';
call p((select 1));
call p(a => (exists (select))::int);
call p(sum(1));
call p(row_number() over ());
call p(generate_series(1, 2));
do $$ begin call p((select 1)); end $$;
call p(abs(-1));
