/**
 * Keys and values as a table, with functions that keep its rules: `ts` is the time of the write and grows with each one of a key,
 * a row past its time counts as not there, and a condition that fails is the error AX001. Values are json, not jsonb: they come
 * back as they were written. Writes with a time to live take away a few rows that have run out, so no worker is needed.
 *
 * In a distributed cluster the table is partitioned by the hash of the key, and `kv_place` gives each partition a range: keys that
 * are written in order do not all meet in one. That is a step of its own, because only a table that is committed can be cut.
 */
const TABLE = `alopex.kv (
  key text COLLATE "C" PRIMARY KEY CHECK (octet_length(key) BETWEEN 1 AND 1024),
  value json NOT NULL,
  ts bigint NOT NULL DEFAULT floor(extract(epoch FROM clock_timestamp()) * 1000),
  expires_at timestamptz
)`
const INDEX = 'kv_expires_at ON alopex.kv (expires_at) WHERE expires_at IS NOT NULL'
const SHARDS = "current_setting('alopex.kv_shards')::integer"

export const KEY_VALUE_SCRIPT = `
IF to_regclass('alopex.kv') IS NULL AND alopex_is_distributed() AND ${SHARDS} > 1 THEN
  CREATE TABLE ${TABLE} PARTITION BY HASH (key);
  -- Before the partitions: the index of each then lies behind its rows, in the same range.
  CREATE INDEX ${INDEX};
  FOR shard IN 0 .. ${SHARDS} - 1 LOOP
    EXECUTE format('CREATE TABLE alopex.kv_%s PARTITION OF alopex.kv FOR VALUES WITH (MODULUS %s, REMAINDER %1$s)', shard, ${SHARDS});
  END LOOP;
END IF;
CREATE TABLE IF NOT EXISTS ${TABLE};
CREATE INDEX IF NOT EXISTS ${INDEX};

CREATE OR REPLACE FUNCTION alopex.kv_place() RETURNS integer LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $f$
  SELECT count(*) FILTER (WHERE alopex_split(relid, ''::text))::integer FROM pg_partition_tree('alopex.kv')
  WHERE isleaf AND level > 0 AND alopex_is_distributed()
$f$;

CREATE OR REPLACE FUNCTION alopex.kv_get(key text) RETURNS TABLE (value json, ts bigint) LANGUAGE sql STABLE AS $f$
  SELECT kv.value, kv.ts FROM alopex.kv WHERE kv.key = $1 AND (kv.expires_at IS NULL OR kv.expires_at > pg_catalog.now())
$f$;

CREATE OR REPLACE FUNCTION alopex.kv_put(key text, value json, ttl interval DEFAULT NULL, if_ts bigint DEFAULT NULL) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
#variable_conflict use_column
DECLARE
  moment timestamptz := clock_timestamp();
  ms bigint := floor(extract(epoch FROM moment) * 1000);
  written bigint;
BEGIN
  IF ttl <= interval '0' THEN RAISE invalid_parameter_value USING MESSAGE = 'ttl must be more than 0'; END IF;
  IF if_ts <> 0 THEN
    UPDATE alopex.kv SET value = kv_put.value, ts = greatest(ms, kv.ts + 1), expires_at = moment + ttl
    WHERE kv.key = kv_put.key AND kv.ts = if_ts AND (kv.expires_at IS NULL OR kv.expires_at > moment) RETURNING kv.ts INTO written;
  ELSE
    INSERT INTO alopex.kv VALUES (kv_put.key, kv_put.value, ms, moment + ttl)
    ON CONFLICT (key) DO UPDATE SET value = excluded.value, ts = greatest(ms, kv.ts + 1), expires_at = excluded.expires_at
    WHERE if_ts IS NULL OR kv.expires_at <= moment RETURNING kv.ts INTO written;
  END IF;
  IF written IS NULL THEN
    RAISE SQLSTATE 'AX001' USING MESSAGE = CASE if_ts WHEN 0 THEN format('key "%s" is there already', kv_put.key)
      ELSE format('key "%s" does not have the ts %s', kv_put.key, if_ts) END;
  END IF;
  -- A peer may have written such a key anew, and would lose it.
  IF ttl IS NOT NULL AND has_table_privilege('alopex.kv', 'delete') AND alopex_consistency() = 'cp' THEN
    DELETE FROM alopex.kv WHERE kv.key = ANY (ARRAY(
      SELECT old.key FROM alopex.kv old WHERE old.expires_at <= moment ORDER BY old.expires_at LIMIT 8 FOR UPDATE SKIP LOCKED));
  END IF;
  RETURN written;
END $f$;

CREATE OR REPLACE FUNCTION alopex.kv_delete(key text, if_ts bigint DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  had bigint;
  ahead_ms numeric;
BEGIN
  DELETE FROM alopex.kv WHERE kv.key = kv_delete.key
  RETURNING CASE WHEN kv.expires_at IS NULL OR kv.expires_at > clock_timestamp() THEN kv.ts END INTO had;
  IF if_ts <> coalesce(had, 0) THEN
    RAISE SQLSTATE 'AX001' USING MESSAGE = format('key "%s" does not have the ts %s', key, if_ts);
  END IF;
  -- The key's next ts will be the clock's, which has to pass this one first.
  ahead_ms := had - extract(epoch FROM clock_timestamp()) * 1000 + 1;
  IF ahead_ms BETWEEN 0 AND 1000 THEN PERFORM pg_sleep(ceil(ahead_ms) / 1000); END IF;
  RETURN had IS NOT NULL;
END $f$;

CREATE OR REPLACE FUNCTION alopex.kv_scan(prefix text DEFAULT '', after text DEFAULT '', most integer DEFAULT 100)
RETURNS TABLE (key text, value json, ts bigint) LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  stem text := rtrim(coalesce(prefix, ''), chr(1114111));
  last integer := ascii(right(stem, 1));
  first text := greatest(prefix COLLATE "C", after, '');
  -- The first text that does not begin with the prefix; where there is none, one beyond every key.
  beyond text := CASE WHEN stem = '' THEN repeat(chr(1114111), 257)
    ELSE left(stem, -1) || chr(CASE last WHEN 55295 THEN 57344 ELSE last + 1 END) END;
BEGIN
  RETURN QUERY SELECT kv.key, kv.value, kv.ts FROM alopex.kv
  WHERE kv.key >= first AND kv.key < beyond AND kv.key <> coalesce(after, '') AND (kv.expires_at IS NULL OR kv.expires_at > now())
  ORDER BY kv.key LIMIT most;
END $f$;

CREATE OR REPLACE FUNCTION alopex.kv_require_quorum(nodes integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  there integer := greatest(1, (SELECT count(*) FROM alopex_nodes WHERE state IN ('leading', 'streaming', 'catching up')));
BEGIN
  IF nodes > 1 AND alopex_consistency() = 'ap' THEN
    RAISE feature_not_supported USING MESSAGE = 'a quorum with the consistency "ap" is not supported';
  END IF;
  IF there < nodes THEN
    RAISE SQLSTATE 'AX002' USING MESSAGE = format('the quorum is %s nodes, and %s can be reached', nodes, there);
  END IF;
  IF nodes <= 1 THEN RETURN; END IF;
  IF alopex_is_distributed() THEN
    PERFORM alopex_require_copies('alopex.kv', nodes);
  ELSIF pg_is_in_recovery() THEN
    RAISE read_only_sql_transaction USING MESSAGE = 'cannot write with a quorum in a read-only transaction';
  ELSE
    -- Fails before anything is written, where it would afterwards.
    PERFORM pg_current_wal_lsn();
  END IF;
END $f$;

CREATE OR REPLACE FUNCTION alopex.kv_await_quorum(nodes integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  deadline timestamptz := clock_timestamp() + current_setting('alopex.sync_timeout')::interval;
  wanted pg_lsn;
BEGIN
  IF nodes <= 1 THEN RETURN; END IF;
  IF alopex_is_distributed() THEN
    PERFORM alopex_await_copies('alopex.kv', nodes);
    RETURN;
  END IF;
  wanted := pg_current_wal_lsn();
  LOOP
    EXIT WHEN (SELECT count(*) FROM pg_stat_get_wal_senders() WHERE flush_lsn >= wanted) + 1 >= nodes;
    IF clock_timestamp() > deadline THEN
      RAISE SQLSTATE 'AX003' USING MESSAGE = format('the write is committed, but fewer than %s nodes have said that they have it', nodes);
    END IF;
    PERFORM pg_sleep(0.002);
  END LOOP;
END $f$;`
