# The actions that ask the server and nothing else. One passes when it comes to a verdict, which depends on the machine.
pgbench -q -i -I dtGvpf
sql -c 'create table numbered (id serial primary key)' -c 'insert into numbered default values'
createdb --template "$PGDATABASE" twin
judge() {
  local said
  said=$(check_postgres --host "$PGHOST" --port "$PGPORT" --dbname "$PGDATABASE" --action "$@" 2>&1)
  echo "$said"
  [[ $said =~ ^POSTGRES_[A-Z_]+\ (OK|WARNING|CRITICAL) || $1 = dbstats && $said =~ ^backends: ]]
}
for action in autovac_freeze backends commitratio connection dbstats disabled_triggers hitratio locks prepared_txns sequence timesync txn_wraparound; do
  check $action judge $action
done
for action in bloat replication_slots database_size index_size indexes_size relation_size table_size total_relation_size; do check $action judge $action --warning 1GB; done
for action in last_analyze last_vacuum query_time txn_idle txn_time; do check $action judge $action --warning '1 hour'; done
for action in archive_ready wal_files; do check $action judge $action --warning 100; done
check version judge version --warning 15
check settings_checksum judge settings_checksum --warning 00000000000000000000000000000000
check same_schema judge same_schema --dbname twin
