/** Where a database keeps its subscriptions. The schema comes with the first one and goes with the last; only superusers can read it. */
export const SUBSCRIPTION_SCHEMA = 'alopex_subscription'
export const SUBSCRIPTION_TABLE = 'subscriptions'
export const SUBSCRIPTIONS = `${SUBSCRIPTION_SCHEMA}.${SUBSCRIPTION_TABLE}`

/** `tables`: [schema, name, the publisher's oid] of each; JSON's null until it has asked. `position`: up to where the publisher's log is applied; NULL until the rows are copied. */
export const SUBSCRIPTION_DEFINITIONS = `CREATE SCHEMA ${SUBSCRIPTION_SCHEMA};
CREATE TABLE ${SUBSCRIPTIONS} (
  name text PRIMARY KEY,
  enabled boolean NOT NULL,
  connection text NOT NULL,
  publications json NOT NULL,
  slot text,
  tables json NOT NULL,
  position pg_lsn,
  applied_at timestamptz,
  last_error text,
  revision uuid NOT NULL DEFAULT gen_random_uuid()
)`
