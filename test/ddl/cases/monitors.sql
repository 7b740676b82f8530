-- What monitoring tools ask of an idle server's folders, and who may ask.
select count(*), coalesce(sum(size), 0) from pg_tablespace t, lateral pg_ls_tmpdir(t.oid) where spcname <> 'pg_global';
select * from pg_ls_tmpdir();
select count(*) from pg_ls_archive_statusdir() where name like '%.ready';
select count(*) from pg_ls_waldir() where size < 0;
create role onlooker;
set role onlooker;
select * from pg_ls_waldir();
reset role;
grant pg_monitor to onlooker;
set role onlooker;
select * from pg_ls_tmpdir();
reset role;
drop role onlooker;
