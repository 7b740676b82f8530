-- A ctid that was just read leads to its row without a scan, whatever the key; one that is outdated leads to none.
create table u (id text primary key, v int);
insert into u select md5(g::text), g from generate_series(1, 20000) g;
create index on u (v);
analyze u;
begin;
create temp table before as select pg_stat_get_xact_tuples_returned('u'::regclass) as rows;
do $$ declare r record; begin
  for r in select ctid as place from u where v <= 20 for update loop update u set v = -v where ctid = r.place; end loop;
end $$;
delete from u where ctid = any (array(select ctid from u where v between 100 and 199 order by v limit 50));
select pg_stat_get_xact_tuples_returned('u'::regclass) - rows < 10000 from before;
create temp table places as select ctid as place from u where v in (300, 301, 302);
update u set id = 'moved' where v = 300;
delete from u where v = 301;
savepoint s;
update u set v = 0 where v = 302;
select v from u where ctid = any (array(table places));
rollback to s;
select v from u where ctid = any (array(table places));
commit;
select v from u where ctid = any (array(table places));
select count(*), sum(v) from u;
