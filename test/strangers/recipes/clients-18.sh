# Over the objects with which psql's commands are tested here. Commands that show sizes, or what a new server comes with, need only succeed.
PATH=$FILES/bin:$PATH
psql -X -q -f "$RECIPES/../../clients/psql/setup.sql" >/dev/null
answer 'a later protocol' sql -d max_protocol_version=3.2 -c 'select 1'
for command in d dt dv dm ds di df dn+ dT dD+ ddp dp dP dX dy dRp dRs+ des+ dl+ 'dx+ plpgsql' 'dO+ C' 'dAf btree int4' 'dconfig work_mem'; do
  answer "$command" sql -c "\\$command"
done
for command in l+ du drg dt+ di+ df+ dx dL; do check "$command" sql -c "\\$command"; done
for name in $(sql -c "select oid::regclass from pg_class where relnamespace = 'public'::regnamespace and relkind in ('r', 'p', 'v', 'm') and relname ~ '^[a-z_]+$' order by relname limit 30"); do
  answer "d+ $name" sql -c "\\d+ $name"
done
answer 'named statements and a pipeline' eval 'psql -X -At 2>&1' <<'SQL'
select $1::int + 1 \parse next
\bind_named next 4 \g
\close_prepared next
\bind_named next 4 \g
\startpipeline
select $1 \bind 1 \sendpipeline
select 1 / 0;
select 3;
\syncpipeline
select 4;
\flushrequest
\getresults
\endpipeline
\set FETCH_COUNT 2
select generate_series(1, 5);
SQL
answer schema schema
check 'a dump with statistics' pg_dump --statistics -f /dev/null
check pg_dumpall pg_dumpall -f all.sql
check 'pgbench -i' pgbench -i -q --partitions 3 --foreign-keys
check pgbench pgbench -t 50 -c 2 -M prepared
check 'vacuumdb --missing-stats-only' vacuumdb --analyze-only --missing-stats-only
check vacuumdb vacuumdb -j 2 -n public
check reindexdb reindexdb -j 2 -S public
