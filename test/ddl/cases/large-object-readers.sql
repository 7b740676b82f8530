-- A descriptor that only reads keeps the object as it was when it was opened.
select lo_from_bytea(77777, 'abc');
begin;
select lo_put(77777, 3, 'd');
select lo_open(77777, 262144);
select lo_open(77777, 393216);
select lo_put(77777, 0, 'vwxyz');
select loread(0, 10), loread(1, 10), lo_lseek(0, 0, 2);
select lo_truncate(1, 1);
select lo_lseek(0, 0, 0), loread(0, 10), lo_get(77777);
rollback;
-- So an object can be appended to itself.
do $$ declare source int := lo_open(77777, 262144); target int := lo_open(77777, 131072); begin perform lo_lseek(target, 0, 2); for i in 1..10 loop perform lowrite(target, loread(source, 2)); end loop; end $$;
select lo_get(77777);
select lo_unlink(77777);
