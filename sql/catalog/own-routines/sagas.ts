/**
 * Sagas as rows. `saga_start` only writes one down; once that is committed the server carries it out (server/sagas), and notes
 * every step here before and after it is taken.
 *
 * A step without a token comes from the server's own address, which its target may trust. So it is sent as the server's own only with
 * a voucher: a hash of all that it says, in a table that no privilege lets a lesser role write.
 */
export const SAGAS_SCRIPT = `
CREATE TABLE IF NOT EXISTS alopex.sagas (
  id text PRIMARY KEY,
  number bigint GENERATED ALWAYS AS IDENTITY UNIQUE,
  -- Part of its records' keys: ids of different coordinators may be the same.
  run uuid NOT NULL DEFAULT gen_random_uuid(),
  idempotency_key text UNIQUE CHECK (octet_length(idempotency_key) BETWEEN 1 AND 1024),
  steps_hash bytea NOT NULL,
  coordinator_agent_id text,
  state text NOT NULL DEFAULT 'pending' CHECK (state IN ('pending', 'executing', 'committed', 'compensating', 'compensated', 'failed')),
  created_at_ms bigint NOT NULL DEFAULT floor(extract(epoch FROM clock_timestamp()) * 1000),
  completed_at_ms bigint
);
CREATE INDEX IF NOT EXISTS sagas_unfinished ON alopex.sagas (number) WHERE completed_at_ms IS NULL;
CREATE TABLE IF NOT EXISTS alopex.saga_steps (
  saga_id text REFERENCES alopex.sagas ON DELETE CASCADE,
  step_id integer,
  target_agent_url text NOT NULL,
  database text,
  token text,
  payload bytea,
  document json,
  flags integer NOT NULL,
  status text NOT NULL DEFAULT 'pending' CHECK (status IN ('pending', 'applied', 'failed', 'compensated')),
  -- Its target may have it.
  is_sent boolean NOT NULL DEFAULT false,
  record_hash text,
  compensation_hash text,
  error text,
  PRIMARY KEY (saga_id, step_id)
);
IF to_regclass('alopex.saga_vouchers') IS NULL THEN
  CREATE TABLE alopex.saga_vouchers (
    saga_id text REFERENCES alopex.sagas ON DELETE CASCADE,
    -- The check holds for roles with BYPASSRLS too.
    hash bytea CONSTRAINT by_a_superuser CHECK (current_setting('is_superuser') = 'on'),
    PRIMARY KEY (saga_id, hash)
  );
  ALTER TABLE alopex.saga_vouchers ENABLE ROW LEVEL SECURITY;
  CREATE POLICY only_read ON alopex.saga_vouchers FOR SELECT USING (true);
  GRANT SELECT ON alopex.saga_vouchers TO PUBLIC;
END IF;

CREATE OR REPLACE FUNCTION alopex.saga_voucher(run uuid, step_id integer, url text, database text, payload bytea, document json, flags integer)
RETURNS bytea LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT sha256(convert_to(json_build_array($1, $2, $3, $4, encode($5, 'hex'), $6::text, $7)::text, 'UTF8'))
$f$;

-- What the server sends. A function, so that nothing that has run in the session before can change what its names mean.
CREATE OR REPLACE FUNCTION alopex.saga_plan(id text, run uuid) RETURNS SETOF json LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT to_json(step) FROM (
    SELECT step_id, target_agent_url AS url, database, token, translate(encode(payload, 'base64'), chr(10), '') AS payload, document,
      flags, status, is_sent, compensation_hash, EXISTS (SELECT FROM alopex.saga_vouchers v WHERE v.saga_id = $1
        AND v.hash = alopex.saga_voucher($2, s.step_id, s.target_agent_url, s.database, s.payload, s.document, s.flags)) AS is_vouched
    FROM alopex.saga_steps s WHERE s.saga_id = $1) step ORDER BY step.step_id
$f$;

CREATE OR REPLACE FUNCTION alopex.saga_start(steps json, idempotency_key text DEFAULT NULL, coordinator text DEFAULT NULL) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
DECLARE
  hash bytea := sha256(convert_to(steps::text, 'UTF8'));
  made text;
  known record;
  step json;
  place integer := 0;
  wrong text;
BEGIN
  IF json_typeof(steps) IS DISTINCT FROM 'array' OR json_array_length(steps) NOT BETWEEN 1 AND 100 THEN
    RAISE invalid_parameter_value USING MESSAGE = 'steps must be a list of 1 to 100 steps';
  END IF;
  WHILE made IS NULL LOOP
    SELECT s.id, s.steps_hash INTO known FROM alopex.sagas s WHERE s.idempotency_key = saga_start.idempotency_key;
    IF FOUND THEN
      IF known.steps_hash = hash THEN RETURN known.id; END IF;
      RAISE unique_violation USING MESSAGE = 'a saga with other steps has this idempotency key';
    END IF;
    INSERT INTO alopex.sagas AS s (id, idempotency_key, steps_hash, coordinator_agent_id)
    VALUES (left(gen_random_uuid()::text, 8), saga_start.idempotency_key, hash, coordinator) ON CONFLICT DO NOTHING RETURNING s.id INTO made;
  END LOOP;
  FOR step IN SELECT json_array_elements(steps) LOOP
    wrong := CASE
      WHEN json_typeof(step) <> 'object' THEN 'it must be an object'
      WHEN coalesce(step ->> 'target_agent_url', '') !~ '^https?://([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\])(:[0-9]{1,5})?/?$'
        THEN 'target_agent_url must be like http://host:7475'
      WHEN (step ->> 'payload_b64' IS NULL) = (step -> 'payload' IS NULL) THEN 'it must have either payload_b64 or payload'
      WHEN coalesce(octet_length(rtrim(step ->> 'payload_b64', '=')) * 3::bigint / 4, octet_length((step -> 'payload')::text)) > 1048576
        THEN 'its payload has more than 1 MB'
      WHEN coalesce((step ->> 'flags')::integer, 0) NOT BETWEEN 0 AND 255 THEN 'flags must be from 0 to 255'
      WHEN step ->> 'token' !~ '^[A-Za-z0-9._-]+$' THEN 'token is not one of alopex-cli token create'
      ELSE (SELECT format('there is no field "%s"', name) FROM json_object_keys(step) name
        WHERE name NOT IN ('target_agent_url', 'payload_b64', 'payload', 'flags', 'token', 'database') LIMIT 1) END;
    IF wrong IS NOT NULL THEN RAISE invalid_parameter_value USING MESSAGE = format('step %s: %s', place, wrong); END IF;
    INSERT INTO alopex.saga_steps (saga_id, step_id, target_agent_url, database, token, payload, document, flags)
    VALUES (made, place, step ->> 'target_agent_url', step ->> 'database', step ->> 'token', decode(step ->> 'payload_b64', 'base64'),
      step -> 'payload', coalesce((step ->> 'flags')::integer, 0));
    place := place + 1;
  END LOOP;
  IF current_setting('is_superuser') = 'on' AND (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    INSERT INTO alopex.saga_vouchers
    SELECT made, alopex.saga_voucher(g.run, s.step_id, s.target_agent_url, s.database, s.payload, s.document, s.flags)
    FROM alopex.sagas g JOIN alopex.saga_steps s ON s.saga_id = g.id WHERE g.id = made;
  END IF;
  RETURN made;
END $f$;

CREATE OR REPLACE FUNCTION alopex.saga(id text) RETURNS json LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $f$
  SELECT json_strip_nulls(json_build_object('id', s.id, 'coordinator_agent_id', s.coordinator_agent_id, 'state', s.state,
    'created_at_ms', s.created_at_ms, 'completed_at_ms', s.completed_at_ms, 'steps', (
      SELECT json_agg(json_build_object('step_id', step_id::text, 'target_agent_url', target_agent_url, 'status', status,
        'record_hash', record_hash, 'compensation_hash', compensation_hash, 'error', error) ORDER BY step_id)
      FROM alopex.saga_steps WHERE saga_id = s.id)))
  FROM alopex.sagas s WHERE s.id = $1
$f$;

CREATE OR REPLACE FUNCTION alopex.saga_retry(id text) RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $f$
BEGIN
  UPDATE alopex.sagas s SET state = 'compensating', completed_at_ms = NULL WHERE s.id = saga_retry.id AND s.state = 'failed';
  IF NOT FOUND THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = format('there is no saga "%s" that has failed', id);
  END IF;
END $f$;`
