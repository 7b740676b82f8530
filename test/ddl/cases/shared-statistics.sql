-- Monitors read these times into fields that cannot be null.
select stats_reset <= now() from pg_stat_bgwriter;
select stats_reset <= now() from pg_stat_archiver;
select stats_reset <= now() from pg_stat_wal;
select bool_and(stats_reset is not null) from pg_stat_slru;
create table before as select stats_reset from pg_stat_wal;
select pg_stat_reset_shared('wal');
select w.stats_reset > b.stats_reset from pg_stat_wal w, before b;
