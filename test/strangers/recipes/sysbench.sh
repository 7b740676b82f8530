# One client with a seed does the same everywhere, so the tables must be the same after each workload. Four clients must keep the count.
bench() {
  sysbench --db-driver=pgsql --pgsql-host="$PGHOST" --pgsql-port="$PGPORT" --pgsql-user="$PGUSER" --pgsql-db="$PGDATABASE" \
    --tables=2 --table-size=3000 --rand-seed=7 --time=0 --events=200 --verbosity=2 "$@"
}
check prepare bench oltp_read_write prepare
# It fills the tables without the seed.
for table in sbtest1 sbtest2; do sql -c "update $table set k = id * 7 % 3000, c = md5(id::text), pad = id"; done
for name in oltp_{read_write,read_only,point_select,update_index,update_non_index,write_only,insert} select_random_{points,ranges}; do
  check $name bench $name run
  contents $name
done
check 'four clients' bench oltp_read_write --threads=4 run
answer counts sql -c 'select count(*) from sbtest1' -c 'select count(*) from sbtest2'
check oltp_delete bench oltp_delete run
check cleanup bench oltp_read_write cleanup
