/**
 * The storage parameters by which a table says where a distributed cluster is to keep it. Any server takes and keeps them.
 *
 *     ALTER TABLE t SET (alopex.replicas = 5, alopex.regions = 'eu,us')
 */
export const REPLICAS = 'alopex.replicas'
export const REGIONS = 'alopex.regions'
export const REPLICAS_USUAL = 3
/** As many as vote in a Raft group. */
export const REPLICAS_MAX = 7

export const isRegionName = (name: string): boolean => /^[\w.-]{1,63}$/.test(name)
export const REGION_NAMES = "A region's name has up to 63 letters, digits, dots, dashes and underscores."

export const regionsIn = (text: string): readonly string[] => [...new Set(text.split(',').map((name) => name.trim()))]
