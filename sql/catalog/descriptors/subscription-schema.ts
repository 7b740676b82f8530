/** Where a database keeps its subscriptions. The schema comes with the first one and goes with the last; only superusers can read it. */
export const SUBSCRIPTION_SCHEMA = 'alopex_subscription'
export const SUBSCRIPTION_TABLE = 'subscriptions'
export const SUBSCRIPTIONS = `${SUBSCRIPTION_SCHEMA}.${SUBSCRIPTION_TABLE}`

/** A table that a refresh has added, and whose rows are still to come. */
export const UNCOPIED = 'uncopied'
/** `since`: the position in the publisher's log from which its changes count, or UNCOPIED. Without one they all do, and the first copy brings its rows. */
export type FollowedTable = readonly [schema: string, name: string, publishersOid: number, since?: string]

/** One that is renamed at the publisher is known by its oid: left out, its changes would be lost. */
export const findFollowed = (
  tables: readonly FollowedTable[],
  there: { readonly schema: string; readonly name: string; readonly oid: number },
): FollowedTable | undefined =>
  tables.find(([schema, name]) => schema === there.schema && name === there.name) ??
  tables.find(([, , oid]) => oid === there.oid)

/** The tables here, in the order of `tables`. By them a refresh tells one that was made anew. NULL after a dump; earlier releases had no such column. */
export const TARGETS = 'targets oid[]'

/** `tables`: a FollowedTable for each; JSON's null until it has asked. `position`: up to where the publisher's log is applied; NULL until the rows are copied. */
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
  revision uuid NOT NULL DEFAULT gen_random_uuid(),
  ${TARGETS}
)`

/** A `last_error` that stays until ENABLE: the publisher's log soon grows past the position again, and then nothing shows it. */
export const WENT_BACK =
  "the publisher's log has gone back, as after a restore, and its next changes would be passed over: make the subscription anew"
