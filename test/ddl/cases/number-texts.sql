select to_char(1e308::float8, '9V99'), to_char(1e38::float4, '9V99'), to_char(12.345::float4, '99V99');
select to_char(125, '9.9EEEE'), to_char(9999, '9.9EEEE'), to_char(9999::int8, '9.9EEEE'), to_char('-0'::float8, '9.9EEEE');
create function reads(given text, type text) returns boolean language plpgsql as $$ begin execute format('select %L::%s', given, type); return true; exception when data_exception then return false; end $$;
select type, reads('1' || repeat(' ', 500000) || '1', type), reads(repeat(' ', 500000) || 'x', type), reads(repeat('1', 500000) || 'x', type) from unnest('{int4,numeric,float8,bool,money}'::text[]) type;
select ' ( $ 1,000.5 ) '::money, E'\t 12 \n'::int;
