/**
 * A table that is only added to. Each record's hash covers the one before, so whoever knows the last hash can tell whether anything
 * was changed:
 *
 *     record_hash = SHA-256 of "previous_hash:seq:at_ms:flags:key:undoes:payload", the last three in hex; before the first come 64 zeros
 *
 * A record with a key is added once, however often it is sent. A tombstone (flags 2) names the key that it undoes, and keeps a record
 * of that key out that comes late.
 */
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
  INSERT INTO alopex.ledger VALUES (place, ms, flags, key, undoes, payload, previous, hash);
  RETURN hash;
END $f$;

CREATE OR REPLACE FUNCTION alopex.ledger_verify(OUT records bigint, OUT tip text, OUT broken_at bigint)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT count(*), (SELECT record_hash FROM alopex.ledger ORDER BY seq DESC LIMIT 1), min(seq) FILTER (WHERE NOT is_whole) FROM (
    SELECT seq, seq = row_number() OVER chain AND previous_hash = lag(record_hash, 1, repeat('0', 64)) OVER chain
      AND record_hash = alopex.ledger_hash(previous_hash, seq, at_ms, flags, key, undoes, payload) AS is_whole
    FROM alopex.ledger WINDOW chain AS (ORDER BY seq)) checked
$f$;`
