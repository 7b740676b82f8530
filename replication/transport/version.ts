/**
 * What nodes understand, by a number that grows whenever messages or entries come to say something that older nodes do not know:
 *
 *     1   the first
 *     2   leases (../log/leases.ts); signs of life on connections (mesh.ts)
 *     3   leaders that run ahead (../log/group.ts)
 *     4   loads (storage/range/load.ts); questions about other nodes' sessions; packs in GIN indexes; foreign and text search objects
 *     5   a group for each range (../ranges); a quorum of all; changes of shape (server/cluster/shapes)
 *     6   commits over several ranges in one step (storage/router/rounds.ts)
 *     7   ranges that only some nodes hold, or another node leads; reads and fragments on other nodes; a running cluster
 *         becomes a distributed one
 *     8   privileges on system catalogs, languages, tablespaces and parameters
 *     9   indexes of arrays and of trigrams by nondeterministic collations
 *     10  messages that overtake (mesh.ts); all sessions for another node in bundles (server/pgwire/bundle.ts)
 *     11  the second version of spellings in indexes by nondeterministic collations (sql/types/text/fold.ts)
 *
 * Fields that older nodes may do without need no new number. On a connection, what both know is used; in the log, and where all have
 * to play along, what every member knows.
 */
export const VERSION = 11
export const OVERTAKING_VERSION = 10
export const BUNDLES_VERSION = 10
export const PLACES_VERSION = 7
export const DISTRIBUTING_VERSION = 7
export const ROUNDS_VERSION = 6
/** Of what SQL makes and keeps in the catalog. */
export const CATALOG_VERSIONS = { objects: 4, 'system-grants': 8, 'loose-indexes': 9, 'second-folding': 11 } as const
export const QUORUM_VERSION = 5
export const SHAPES_VERSION = 5
export const LOADS_VERSION = 4
export const SESSIONS_VERSION = 4

/** A node of the first version did not say so. */
export const versionOf = ({ version = 1 }: { readonly version?: number | undefined }): number => version
