create function inlined() returns setof record language sql stable as $$select 1.2345, 'abc'::varchar$$;
create function called() returns setof record language sql as $$select 1.2345, 'abc'::varchar$$;
select * from inlined() as (x numeric(4, 1), y varchar);
select * from inlined() as (x int, y char(5));
select * from inlined() as (x numeric, y varchar(2));
select * from called() as (x numeric(4, 1), y varchar);
select * from called() as (x numeric(4, 2), y varchar);
create table kept as select * from called() as (x numeric(4, 1), y varchar(3));
select * from kept;
