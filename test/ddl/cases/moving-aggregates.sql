-- Frames whose start moves use MSFUNC and MINVFUNC. The states here tell which calls were made.
create table readings (id int, part int, v text);
insert into readings values (1, 1, null), (2, 1, 'a'), (3, 1, 'b'), (4, 1, null), (5, 1, null), (6, 1, 'c'), (7, 1, 'stuck'), (8, 1, 'd'), (9, 1, 'e'), (10, 2, 'f'), (11, 2, 'g');
create function plain(text, text) returns text language sql as $$ select concat($1, '*', $2) $$;
create function put(text, text) returns text language sql as $$ select concat($1, '+', $2) $$;
create function take(text, text) returns text language sql as $$ select concat($1, '-', $2) where $2 is distinct from 'stuck' $$;
create function put_strict(text, text) returns text strict language sql as $$ select put($1, $2) $$;
create function take_strict(text, text) returns text strict language sql as $$ select take($1, $2) $$;
create aggregate calls(text) (stype = text, sfunc = plain, initcond = 'i', mstype = text, msfunc = put, minvfunc = take, minitcond = 'm', mfinalfunc = upper);
create aggregate strict_calls(text) (stype = text, sfunc = plain, initcond = 'i', finalfunc = upper, mstype = text, msfunc = put_strict, minvfunc = take_strict);
select id, calls(v) over w, strict_calls(v) over w from readings window w as (partition by part order by id rows 1 preceding) order by id;
select id, calls(v) over w, strict_calls(v) filter (where id <> 3) over w from readings window w as (partition by part order by id rows between current row and unbounded following) order by id;
select id, calls(v) over (order by id rows 2 preceding exclude current row) from readings order by id;
select id, calls(v) over (order by id), calls(case when random() < 2 then v end) over (order by id rows 1 preceding) from readings order by id;
-- Of built-in functions.
create aggregate total(int) (stype = int8, sfunc = int4_sum, mstype = int8[], msfunc = int4_avg_accum, minvfunc = int4_avg_accum_inv, mfinalfunc = int2int4_sum, minitcond = '{0,0}');
create aggregate total(int2) (stype = int8, sfunc = int2_sum, mstype = int8[], msfunc = int2_avg_accum, minvfunc = int2_avg_accum_inv, mfinalfunc = int2int4_sum, minitcond = '{0,0}');
create aggregate tally(*) (stype = int8, sfunc = int8inc, initcond = '0', mstype = int8, msfunc = int8inc, minvfunc = int8dec, minitcond = '0');
select total(id) over w, total(id::int2) over w from readings window w as (order by id rows 2 preceding) order by id;
select tally(*) over w from readings window w as (order by id rows 2 preceding) order by id;
select min(x) over (order by i rows 1 preceding) from (values (1, 1.0), (2, 1.00)) v (i, x);
select max(n), min(i), max(f), min(a), octet_length(max(c)) from (values (1.0, interval '1 day', 0::float8, array[1.0], 'a'::bpchar), (1.00, '24 hours', '-0', array[1.00], 'a  ')) v (n, i, f, a, c);
