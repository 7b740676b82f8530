# The queries that it sends to version 15, with the values that it begins with.
ask() {
  sed -E "s/\{duration_column\}/query_start/g; s/%\((dbname_filter)\)s/NULL/g; s/%\((skip_db_size|using_rds)\)s/false/g; s/%\(\w+\)s/0/g" \
    "$FILES/usr/lib/python3/dist-packages/pgactivity/queries/$1.sql" | sql
}
for name in disable_log_min_duration_{sample,statement} is_superuser reset_statement_timeout get_{version,data_directory,pga_inet_addresses} \
  get_{blocking_post_090600,waiting_post_090200,pg_activity_post_130000,server_info_post_110000,temporary_files_post_120000} \
  get_{replication_slots_post_140000,wal_senders_post_090100,wal_receivers_post_090600}; do
  check "$name" ask "$name"
done
