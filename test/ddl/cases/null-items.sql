select aclexplode(array[null]::aclitem[]);
select array[null]::aclitem[] @> makeaclitem(0, 10, 'SELECT', false);
select * from pg_options_to_table(array['b', null, 'a']);
