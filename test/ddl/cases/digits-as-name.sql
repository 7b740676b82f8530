create table "2024" (a int);
select x::regclass, to_regclass(x), x::varchar::regclass, '2024'::regclass::oid from (values ('2024'::text)) v (x);
