/**
 * `SELECT alopex_enable('kv')` makes what a feature needs, in the schema alopex of this database. They are ordinary tables and
 * functions of whoever asks: nothing is there before, privileges and policies are given as ever, and a dump has all of it.
 * Asked again, it keeps the rows and brings the functions up to this release.
 */
import type { BuiltinFunction } from '../system-tables/function-view.ts'
import { GRAPH_SCRIPT } from './graph.ts'
import { KEY_VALUE_SCRIPT } from './key-value.ts'
import { LEDGER_SCRIPT } from './ledger.ts'
import { SAGAS_SCRIPT } from './sagas.ts'

export const OWN_SCHEMA = 'alopex'
/** A view, because a dump keeps that with any options. A schema alopex that a user has made has none, and stays on the path. */
export const OWN_SCHEMA_MARK = 'not_a_user_schema'

/** Of advisory locks that these routines take, the first key: "alop". The second: 1 enabling, 2 the ledger's tip. */
const LOCKS = 1_634_496_368

export const ENABLE: BuiltinFunction = {
  oid: 15_945,
  name: 'alopex_enable',
  arguments: [['feature', 'text']],
  plpgsql: `
DECLARE
  callers_path text := pg_catalog.current_setting('search_path');
  callers_level text := pg_catalog.current_setting('client_min_messages');
BEGIN
  PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
  PERFORM set_config('client_min_messages', 'warning', true);
  IF feature NOT IN ('kv', 'ledger', 'sagas', 'graph') THEN
    RAISE invalid_parameter_value USING MESSAGE = format('there is no feature "%s"', feature), HINT = 'There are kv, ledger, sagas and graph.';
  END IF;
  IF feature = 'sagas' AND current_setting('is_superuser') <> 'on' THEN
    RAISE insufficient_privilege USING MESSAGE = 'must be superuser to enable sagas', DETAIL = 'The server calls other servers for them.';
  END IF;
  PERFORM pg_advisory_xact_lock(${LOCKS}, 1);
  IF to_regnamespace('alopex') IS NULL THEN
    CREATE SCHEMA alopex;
    GRANT USAGE ON SCHEMA alopex TO PUBLIC;
    CREATE VIEW alopex.${OWN_SCHEMA_MARK} AS SELECT 'While this view is here, "$user" in search_path does not mean this schema.'::text AS note;
  END IF;
  IF feature = 'sagas' AND NOT (SELECT rolsuper FROM pg_roles JOIN pg_namespace n ON nspowner = pg_roles.oid WHERE nspname = 'alopex') THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'for sagas the schema alopex must belong to a superuser',
      HINT = 'ALTER SCHEMA alopex OWNER TO CURRENT_USER';
  END IF;
  IF feature = 'sagas' AND EXISTS (
    SELECT FROM (SELECT relnamespace, relname, relowner FROM pg_class UNION ALL SELECT pronamespace, proname, proowner FROM pg_proc) part (place, called, keeper)
    JOIN pg_roles r ON r.oid = keeper WHERE place = to_regnamespace('alopex')::oid AND called LIKE 'saga%' AND NOT r.rolsuper
  ) THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'all tables and functions alopex.saga… must belong to superusers',
      HINT = 'Drop those that another role has made.';
  END IF;
  IF feature = 'kv' THEN ${KEY_VALUE_SCRIPT}
  ELSIF feature = 'ledger' THEN ${LEDGER_SCRIPT.replace('@lock@', `${LOCKS}, 2`)}
  ELSIF feature = 'sagas' THEN ${SAGAS_SCRIPT}
  ELSE ${GRAPH_SCRIPT}
  END IF;
  PERFORM set_config('client_min_messages', callers_level, true);
  PERFORM set_config('search_path', callers_path, true);
END`,
}
