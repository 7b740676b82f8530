/**
 * The schema `alopex_sync`, which a database gets with its first table that syncs. It is plain SQL, so dumps and backups carry it.
 * Two triggers on a table are all that says that it syncs; they write the outbox in the transaction of the change, and the rest is the
 * work of a client (server/sync).
 *
 *     a table ──triggers──▶ outbox ──tick──▶ rows ◀──▶ peers
 *        ▲────────────────────────────────────┴──▶ conflicts, unapplied
 */
import { PAST_CASTS } from '../types/json-casts.ts'

export const SYNC_SCHEMA = 'alopex_sync'
export const SYNC_VERSION = 1
/** Its arguments: the table's name among peers, its Declaration as JSON, the columns of its key. */
export const SYNC_TRIGGER = 'alopex_sync'
/** Its TG_NAME for the delete and the insert of a row that goes to another partition: they are one row, whose counters count once. */
export const SYNC_MOVE = 'alopex_sync move'
/** The name among peers of the table of keys and values. */
export const STORE = 'alopex_sync.store'

export const POLICIES = ['last_write_wins', 'keep_local', 'keep_remote'] as const
export interface Declaration {
  readonly policy: (typeof POLICIES)[number]
  readonly counters: readonly string[]
  readonly sets: readonly string[]
  readonly except: readonly string[]
}
export const PLAIN: Declaration = { policy: 'last_write_wins', counters: [], sets: [], except: [] }

/** Values are printed and read in one way on every peer, whatever its sessions prefer. */
export const TEXT_FORMS: ReadonlyMap<string, string> = new Map([
  ['TimeZone', 'UTC'],
  ['DateStyle', 'ISO, MDY'],
  ['IntervalStyle', 'postgres'],
  ['extra_float_digits', '1'],
  ['bytea_output', 'hex'],
  ['lc_monetary', 'C'],
  ['array_nulls', 'on'],
  ['xmloption', 'content'],
  ['quote_all_identifiers', 'off'],
])

/** For SQL that notes rows, in which no function of a user's runs. */
export const NOTE_SETTINGS: ReadonlyMap<string, string> = new Map([...TEXT_FORMS, [PAST_CASTS, 'on']])

/** SQL for a value as its type prints it, past any cast to text. */
export const outputText = (value: string): string =>
  `CASE WHEN pg_catalog.num_nulls(${value}) OPERATOR(pg_catalog.=) 0 THEN pg_catalog.format('%s', ${value}) END`

/** `table` and `args` are SQL. ALWAYS: what is loaded in the role replica syncs too. */
export const syncTriggers = (table: string, args: string): string => `
CREATE OR REPLACE TRIGGER alopex_sync AFTER INSERT OR UPDATE OR DELETE ON ${table}
  FOR EACH ROW EXECUTE FUNCTION alopex_sync.note(${args});
CREATE OR REPLACE TRIGGER alopex_sync_truncate BEFORE TRUNCATE ON ${table}
  FOR EACH STATEMENT EXECUTE FUNCTION alopex_sync.note(${args});
ALTER TABLE ${table} ENABLE ALWAYS TRIGGER alopex_sync, ENABLE ALWAYS TRIGGER alopex_sync_truncate;`

/** Of `peers`; a client adds it to the table of an earlier release. */
export const PAIRS_COLUMN = "pairs text NOT NULL DEFAULT '[]'"

export const syncSchema = (): string => `
CREATE SCHEMA alopex_sync;

CREATE TABLE alopex_sync.node (
  version integer PRIMARY KEY,
  id text,
  writer text,
  home text,
  sequence bigint NOT NULL DEFAULT 0,
  retries bigint NOT NULL DEFAULT 0
);
INSERT INTO alopex_sync.node (version) VALUES (${SYNC_VERSION});

CREATE TABLE alopex_sync.tables (table_name text PRIMARY KEY, shape text NOT NULL);

CREATE TABLE alopex_sync.outbox (
  table_name text,
  key text,
  id bigserial,
  operation text NOT NULL,
  columns text[],
  found jsonb,
  written_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
  stage text NOT NULL DEFAULT 'new',
  PRIMARY KEY (table_name, key, id)
);
CREATE INDEX outbox_new ON alopex_sync.outbox (id) WHERE stage = 'new';

CREATE TABLE alopex_sync.rows (
  table_name text,
  key text,
  sequence bigint NOT NULL,
  bytes integer NOT NULL,
  source text,
  history text NOT NULL,
  shown text,
  PRIMARY KEY (table_name, key)
);
CREATE INDEX rows_in_order ON alopex_sync.rows (sequence);

CREATE TABLE alopex_sync.peers (
  id text PRIMARY KEY,
  host text,
  port integer,
  writer text,
  acknowledged bigint NOT NULL DEFAULT 0,
  sent bigint NOT NULL DEFAULT 0,
  attempts integer NOT NULL DEFAULT 0,
  due_at bigint NOT NULL DEFAULT 0,
  has_failed boolean NOT NULL DEFAULT false,
  ${PAIRS_COLUMN}
);

CREATE TABLE alopex_sync.unapplied (
  table_name text,
  key text,
  code text NOT NULL,
  message text NOT NULL,
  attempts integer NOT NULL,
  due_at bigint NOT NULL,
  has_failed boolean NOT NULL,
  PRIMARY KEY (table_name, key)
);

CREATE TABLE alopex_sync.conflicts (
  id text NOT NULL UNIQUE,
  table_name text,
  key text,
  write text,
  column_name text,
  kept text,
  kept_by text NOT NULL,
  kept_at timestamptz NOT NULL,
  lost text,
  lost_by text NOT NULL,
  lost_at timestamptz NOT NULL,
  decision text CHECK (decision IN ('kept', 'lost')),
  PRIMARY KEY (table_name, key, write)
);
CREATE INDEX conflicts_decided ON alopex_sync.conflicts (id) WHERE decision IS NOT NULL;

CREATE VIEW alopex_sync.status AS
WITH waiting AS (
  SELECT EXISTS (SELECT FROM alopex_sync.peers p WHERE r.sequence > p.acknowledged AND r.sequence <= p.sent) AS is_sent,
    EXISTS (SELECT FROM alopex_sync.peers p WHERE r.sequence > p.acknowledged AND r.sequence <= p.sent AND p.has_failed)
      OR EXISTS (SELECT FROM alopex_sync.unapplied u WHERE u.table_name = o.table_name AND u.key = o.key AND u.code = 'too_large') AS has_failed
  FROM alopex_sync.outbox o LEFT JOIN alopex_sync.rows r ON o.stage = 'recorded' AND r.table_name = o.table_name AND r.key = o.key
  WHERE o.stage <> 'acknowledged' AND o.operation <> 'check'
)
SELECT count(*) AS outbox,
  count(*) FILTER (WHERE NOT has_failed) AS queued,
  count(*) FILTER (WHERE is_sent AND NOT has_failed) AS in_flight,
  (SELECT count(*) FROM alopex_sync.outbox WHERE stage = 'acknowledged') AS acknowledged,
  count(*) FILTER (WHERE has_failed) + (SELECT count(*) FROM alopex_sync.unapplied u WHERE u.has_failed AND u.code <> 'too_large') AS failed,
  (SELECT retries FROM alopex_sync.node) AS retries
FROM waiting;

DO $$ BEGIN
  IF pg_catalog.to_regnamespace('public') IS NOT NULL THEN
    CREATE VIEW public.alopex_conflicts AS
    SELECT id, table_name, key, column_name, kept, kept_by, kept_at, lost, lost_by, lost_at, decision FROM alopex_sync.conflicts;
  END IF;
END $$;

${noteFunction()};
REVOKE ALL ON FUNCTION alopex_sync.note() FROM PUBLIC;

CREATE TABLE ${STORE} (key text PRIMARY KEY, value text NOT NULL);
${syncTriggers(STORE, `'${STORE}', '${JSON.stringify(PLAIN)}', 'key'`)}`

/** A client replaces that of an earlier release. */
export const noteFunction = (): string => `
CREATE OR REPLACE FUNCTION alopex_sync.note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
${[...NOTE_SETTINGS].map(([name, value]) => `SET ${name} = '${value}'`).join(' ')} AS $$${NOTE_SOURCE}$$`

/** The trigger's table is alopex.kv, or a partition of it. */
const IS_KV = "(TG_TABLE_SCHEMA = 'alopex' AND TG_TABLE_NAME ~ '^kv(_[0-9]+)?$')"

export const NOTE_SOURCE = `
DECLARE
  earlier jsonb;
  later jsonb;
  parts text[] := '{}';
  old_key text;
  new_key text;
  applying text;
  fields text;
  departure bigint;
  removal text := 'delete';
BEGIN
  IF TG_OP = 'TRUNCATE' THEN
    FOR i IN 2 .. TG_NARGS - 1 LOOP parts := parts || format('to_jsonb(%I) #>> ''{}''', TG_ARGV[i]); END LOOP;
    EXECUTE format('INSERT INTO alopex_sync.outbox (table_name, key, operation) SELECT %L, to_jsonb(ARRAY[%s])::text, ''delete'' FROM ONLY %I.%I',
      TG_ARGV[0], array_to_string(parts, ', '), TG_TABLE_SCHEMA, TG_TABLE_NAME);
    RETURN NULL;
  END IF;
  BEGIN
    IF TG_OP <> 'INSERT' THEN earlier := to_jsonb(OLD); END IF;
    IF TG_OP <> 'DELETE' THEN later := to_jsonb(NEW); END IF;
  EXCEPTION WHEN data_exception THEN
    -- json takes what jsonb does not, such as the character zero. Then all but the key is compared as text.
    SELECT string_agg(format(CASE WHEN attname = ANY (TG_ARGV[2:]) THEN '($1).%I'
        ELSE 'CASE WHEN num_nulls(($1).%I) = 0 THEN format(''%%s'', ($1).%1$I) END AS %1$I' END, attname), ', ')
      INTO fields FROM pg_attribute WHERE attrelid = TG_RELID AND attnum > 0 AND NOT attisdropped;
    fields := format('SELECT to_jsonb("the row".*) FROM (SELECT %s) AS "the row"', fields);
    IF TG_OP <> 'INSERT' THEN EXECUTE fields INTO earlier USING OLD; END IF;
    IF TG_OP <> 'DELETE' THEN EXECUTE fields INTO later USING NEW; END IF;
  END;
  IF TG_OP <> 'INSERT' THEN
    FOR i IN 2 .. TG_NARGS - 1 LOOP parts := parts || (earlier ->> TG_ARGV[i]); END LOOP;
    old_key := to_jsonb(parts)::text;
  END IF;
  IF TG_OP <> 'DELETE' THEN
    parts := '{}';
    FOR i IN 2 .. TG_NARGS - 1 LOOP parts := parts || (later ->> TG_ARGV[i]); END LOOP;
    new_key := to_jsonb(parts)::text;
  END IF;
  -- A client names the row that it writes for a peer. What that does to other rows must not take their data away.
  IF current_setting('session_replication_role') = 'replica' THEN
    applying := current_setting('alopex_sync.applying', true);
    IF substr(applying, 2) = TG_ARGV[0] || coalesce(new_key, old_key) THEN RETURN NULL; END IF;
    IF TG_OP <> 'INSERT' AND (applying LIKE '-%' OR (applying LIKE '+%' AND old_key IS DISTINCT FROM new_key)) THEN
      RAISE foreign_key_violation USING MESSAGE = format('row %s of table "%s" still depends on it', coalesce(old_key, new_key), TG_ARGV[0]);
    END IF;
    -- The action of a foreign key is no new write: it would undo what the peer has done to this row since.
    IF TG_OP = 'UPDATE' AND applying LIKE '+%' AND pg_trigger_depth() = 1 THEN
      INSERT INTO alopex_sync.outbox (table_name, key, operation) VALUES (TG_ARGV[0], new_key, 'check');
      RETURN NULL;
    END IF;
  END IF;
  -- Keys and values merge as whole rows: a value must not get another write's time to live.
  IF old_key = new_key THEN
    INSERT INTO alopex_sync.outbox (table_name, key, operation, columns)
    SELECT TG_ARGV[0], new_key, 'update', array_agg(f.key) FROM jsonb_each(later) f
    WHERE f.value <> earlier -> f.key OR TG_ARGV[0] = '${STORE}' OR ${IS_KV};
    RETURN NULL;
  END IF;
  -- A key that has run out is not there. Its removal only frees the room: a peer may have put it again.
  IF TG_OP = 'DELETE' AND ${IS_KV} AND earlier ? 'expires_at' THEN
    IF pg_typeof(OLD.expires_at) = 'timestamptz'::regtype THEN
      IF (earlier ->> 'expires_at')::timestamptz <= clock_timestamp() THEN removal := 'expire'; END IF;
    END IF;
  END IF;
  IF old_key <> new_key THEN
    INSERT INTO alopex_sync.outbox (table_name, key, operation, columns)
    VALUES (TG_ARGV[0], old_key, 'delete', ARRAY[new_key]), (TG_ARGV[0], new_key, 'insert', ARRAY[old_key]);
  ELSIF TG_NAME = '${SYNC_MOVE}' AND TG_OP = 'DELETE' THEN
    INSERT INTO alopex_sync.outbox (table_name, key, operation) VALUES (TG_ARGV[0], old_key, removal) RETURNING id INTO departure;
    PERFORM set_config('alopex_sync.left_' || pg_trigger_depth(), ARRAY[old_key, TG_ARGV[0], departure::text]::text, true);
  ELSIF TG_NAME = '${SYNC_MOVE}' THEN
    -- Each of the two entries names the other's key and table.
    parts := nullif(current_setting('alopex_sync.left_' || pg_trigger_depth(), true), '');
    departure := parts[3];
    UPDATE alopex_sync.outbox SET columns = ARRAY[new_key, TG_ARGV[0]]
      WHERE table_name = parts[2] AND key = parts[1] AND id = departure AND operation = 'delete';
    INSERT INTO alopex_sync.outbox (table_name, key, operation, columns) VALUES (TG_ARGV[0], new_key, 'insert', CASE WHEN FOUND THEN parts[1:2] END);
  ELSIF old_key IS NOT NULL THEN
    INSERT INTO alopex_sync.outbox (table_name, key, operation) VALUES (TG_ARGV[0], old_key, removal);
  ELSE
    INSERT INTO alopex_sync.outbox (table_name, key, operation) VALUES (TG_ARGV[0], new_key, 'insert');
  END IF;
  RETURN NULL;
END `
