/**
 * A table that is only added to. Each record's hash covers the one before, so whoever knows the last hash can tell whether anything
 * was changed:
 *
 *     record_hash = SHA-256 of "previous_hash:seq:at_ms:flags:key:undoes:payload", the last three in hex; before the first come 64 zeros
 *
 * A record with a key is added once, however often it is sent. A tombstone (flags 2) names the key that it undoes, and keeps a record
 * of that key out that comes late.
 *
 * A table that is tracked adds a record for each change of a row. It does so at the commit: the lock on the tip is then the last one
 * that a transaction takes, and the records are in the order of the commits.
 */

/** MessagePack: a map with the one key `_change`, up to the length of its string. */
const CHANGE = Buffer.from('\x81\xa7_change\xdb', 'latin1')
const CHANGE_SQL = `decode('${CHANGE.toString('hex')}', 'hex')`

export const LEDGER_SCRIPT = `
IF to_regclass('alopex.ledger') IS NULL THEN
  CREATE TABLE alopex.ledger (
    seq bigint PRIMARY KEY,
    at_ms bigint NOT NULL,
    flags integer NOT NULL CHECK (flags BETWEEN 0 AND 255),
    key text UNIQUE CHECK (octet_length(key) BETWEEN 1 AND 1024),
    undoes text CHECK (undoes IS NULL OR (flags = 2 AND octet_length(undoes) BETWEEN 1 AND 1024)),
    payload bytea NOT NULL,
    previous_hash text NOT NULL,
    record_hash text NOT NULL UNIQUE
  );
  CREATE INDEX ledger_undoes ON alopex.ledger (undoes) WHERE undoes IS NOT NULL;
  CREATE OR REPLACE FUNCTION alopex.ledger_refuse() RETURNS trigger LANGUAGE plpgsql AS $f$
  BEGIN
    RAISE insufficient_privilege USING MESSAGE = 'the ledger is only added to', HINT = 'A tombstone undoes a record.';
  END $f$;
  CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON alopex.ledger EXECUTE FUNCTION alopex.ledger_refuse();
  CREATE VIEW alopex.ledger_current WITH (security_invoker) AS
    SELECT * FROM alopex.ledger kept WHERE flags <> 2 AND NOT EXISTS (SELECT FROM alopex.ledger WHERE ledger.undoes = kept.key);
END IF;

CREATE OR REPLACE FUNCTION alopex.ledger_hash(previous_hash text, seq bigint, at_ms bigint, flags integer, key text, undoes text, payload bytea)
RETURNS text LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT encode(sha256(convert_to(concat_ws(':', previous_hash, seq, at_ms, flags, encode(convert_to(coalesce(key, ''), 'UTF8'), 'hex'),
    encode(convert_to(coalesce(undoes, ''), 'UTF8'), 'hex'), encode(payload, 'hex')), 'UTF8')), 'hex')
$f$;

CREATE OR REPLACE FUNCTION alopex.ledger_append(payload bytea, flags integer DEFAULT 0, key text DEFAULT NULL, undoes text DEFAULT NULL)
RETURNS text LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  known record;
  place bigint;
  previous text;
  ms bigint;
  hash text;
BEGIN
  PERFORM pg_advisory_xact_lock(@lock@);
  SELECT l.payload, l.flags, l.undoes, l.record_hash INTO known FROM alopex.ledger l WHERE l.key = ledger_append.key;
  IF FOUND THEN
    IF known.payload = payload AND known.flags = flags AND known.undoes IS NOT DISTINCT FROM undoes THEN RETURN known.record_hash; END IF;
    RAISE unique_violation USING MESSAGE = format('another record has the key "%s"', key);
  END IF;
  IF EXISTS (SELECT FROM alopex.ledger l WHERE l.undoes = ledger_append.key) THEN
    RAISE unique_violation USING MESSAGE = format('the key "%s" has been undone', key);
  END IF;
  SELECT l.seq, l.record_hash INTO place, previous FROM alopex.ledger l ORDER BY l.seq DESC LIMIT 1;
  place := coalesce(place, 0) + 1;
  previous := coalesce(previous, repeat('0', 64));
  ms := floor(extract(epoch FROM clock_timestamp()) * 1000);
  hash := alopex.ledger_hash(previous, place, ms, flags, key, undoes, payload);
  BEGIN
    INSERT INTO alopex.ledger VALUES (place, ms, flags, key, undoes, payload, previous, hash);
  EXCEPTION WHEN unique_violation THEN
    RAISE serialization_failure USING MESSAGE = 'could not serialize access due to a concurrent record of the ledger';
  END;
  RETURN hash;
END $f$;

CREATE OR REPLACE FUNCTION alopex.ledger_change(payload bytea) RETURNS json LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT convert_from(substr(payload, ${CHANGE.length + 5}), 'UTF8')::json WHERE substr(payload, 1, ${CHANGE.length}) = ${CHANGE_SQL}
$f$;

CREATE OR REPLACE FUNCTION alopex.ledger_note(relation regclass, operation text, old json, new json) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  told bytea := convert_to(json_build_object('table', relation::text, 'op', operation, 'old', old, 'new', new, 'by', session_user)::text, 'UTF8');
BEGIN
  PERFORM alopex.ledger_append(${CHANGE_SQL} || int4send(length(told)) || told);
END $f$;

CREATE OR REPLACE FUNCTION alopex.ledger_tracking() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET extra_float_digits = 1 AS $f$
BEGIN
  PERFORM alopex.ledger_note(TG_RELID, lower(TG_OP), CASE WHEN TG_OP IN ('UPDATE', 'DELETE') THEN to_json(OLD) END,
    CASE WHEN TG_OP IN ('INSERT', 'UPDATE') THEN to_json(NEW) END);
  RETURN NULL;
END $f$;

CREATE OR REPLACE FUNCTION alopex.ledger_track(relation regclass) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET row_security = off SET extra_float_digits = 1 AS $f$
DECLARE
  noted bigint;
BEGIN
  IF relation = 'alopex.ledger'::regclass THEN RAISE wrong_object_type USING MESSAGE = 'the ledger cannot track itself'; END IF;
  IF (SELECT relkind FROM pg_class WHERE oid = relation) = 'p' THEN
    RAISE wrong_object_type USING MESSAGE = format('%s is a partitioned table', relation), HINT = 'Track its partitions.';
  END IF;
  IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = relation AND tgname = 'alopex_ledger') THEN
    IF (SELECT count(*) FROM pg_trigger WHERE tgrelid = relation AND tgname IN ('alopex_ledger', 'alopex_ledger_truncate') AND tgenabled IN ('O', 'A')) < 2 THEN
      RAISE WARNING 'some changes of % get no record: a trigger of the ledger is disabled or dropped', relation
        USING HINT = 'Drop the trigger alopex_ledger, and track the table again.';
    END IF;
    RETURN 0;
  END IF;
  EXECUTE format('CREATE CONSTRAINT TRIGGER alopex_ledger AFTER INSERT OR UPDATE OR DELETE ON %s INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION alopex.ledger_tracking()', relation);
  EXECUTE format('CREATE OR REPLACE TRIGGER alopex_ledger_truncate AFTER TRUNCATE ON %s EXECUTE FUNCTION alopex.ledger_tracking()', relation);
  IF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') THEN
    -- A node of an earlier release may run this.
    IF to_regprocedure('alopex_changed_since_snapshot(regclass)') IS NULL THEN
      RAISE WARNING 'changes that others have made to % since the snapshot of this transaction get no record', relation;
    ELSIF alopex_changed_since_snapshot(relation) THEN
      RAISE serialization_failure USING MESSAGE = format('could not serialize access due to a concurrent change of %s', relation),
        HINT = 'Begin to track a table at READ COMMITTED, or LOCK it before the first query.';
    END IF;
  END IF;
  EXECUTE format('SELECT count(alopex.ledger_note($1, $2, NULL, to_json(kept.*))) FROM ONLY %s kept', relation) INTO noted USING relation, 'insert';
  RETURN noted;
END $f$;

CREATE OR REPLACE FUNCTION alopex.ledger_verify(OUT records bigint, OUT tip text, OUT broken_at bigint)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT count(*), (SELECT record_hash FROM alopex.ledger ORDER BY seq DESC LIMIT 1), min(seq) FILTER (WHERE NOT is_whole) FROM (
    SELECT seq, seq = row_number() OVER chain AND previous_hash = lag(record_hash, 1, repeat('0', 64)) OVER chain
      AND record_hash = alopex.ledger_hash(previous_hash, seq, at_ms, flags, key, undoes, payload) AS is_whole
    FROM alopex.ledger WINDOW chain AS (ORDER BY seq)) checked
$f$;`
