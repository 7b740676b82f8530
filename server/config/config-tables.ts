/**
 * Tables of the configuration file that speak of clusters:
 *
 *     [replication]  consistency_level     one, quorum, all: --replication async, semi-sync, sync
 *                    replication_factor    alopex.replication_factor: the nodes of a distributed cluster that hold each row
 *     [raft]         election_timeout_min, election_timeout_max, heartbeat_interval: milliseconds
 *     [sharding]     strategy, shard_count  how a distributed cluster lays out alopex.kv
 *                    auto_rebalance         alopex.balance: whether a new distributed cluster balances itself
 */
import { SERVER_TIMING, type Timing, ticksOf } from '../../replication/raft/timing.ts'
import type { ReplicationPolicy } from '../../sql/session/nodes/cluster.ts'
import { KV_SHARDS, KV_SHARDS_MAX, SHARDING } from '../../sql/session/settings/cluster.ts'

export const POLICY_OF_LEVEL: Readonly<Record<string, ReplicationPolicy>> = {
  one: 'async',
  quorum: 'semi-sync',
  all: 'sync',
}

/** What a value may be: one of these words, a whole number between two, or true and false. */
type Domain = readonly string[] | readonly [number, number] | 'boolean'

export const TABLES: Readonly<Record<string, Readonly<Record<string, Domain>>>> = {
  replication: { replication_factor: [1, 7], consistency_level: Object.keys(POLICY_OF_LEVEL) },
  raft: { election_timeout_min: [2, 600_000], election_timeout_max: [3, 600_000], heartbeat_interval: [1, 60_000] },
  sharding: { strategy: ['hash', 'range'], shard_count: [1, 65_536], auto_rebalance: 'boolean' },
}

/** undefined: it is right. */
export function errorOf(domain: Domain, value: unknown): string | undefined {
  if (domain === 'boolean') return typeof value === 'boolean' ? undefined : 'must be true or false'
  const [from, to] = domain
  if (typeof from === 'number') {
    const isIn = Number.isInteger(value) && from <= (value as number) && (value as number) <= (to as number)
    return isIn ? undefined : `must be a whole number from ${from} to ${to}`
  }
  return (domain as readonly unknown[]).includes(value) ? undefined : `must be one of ${domain.join(', ')}`
}

/** The settings that a table stands for, as far as it says something right of them. */
export function settingsOf(table: string, said: Readonly<Record<string, unknown>>): readonly [string, string][] {
  const right = (key: string): unknown => {
    const domain = TABLES[table]![key]
    return domain !== undefined && errorOf(domain, said[key]) === undefined ? said[key] : undefined
  }
  const values = {
    [KV_SHARDS]: shardsOf(right('strategy'), right('shard_count') as number | undefined),
    [SHARDING.balance]: right('auto_rebalance'),
    [SHARDING.replicas]: right('replication_factor'),
  }
  return Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]]))
}

function shardsOf(strategy: unknown, count: number | undefined): number | undefined {
  return strategy === 'range' ? 1 : count && Math.min(count, KV_SHARDS_MAX)
}

/** Throws RangeError where they do not fit each other. */
export function timingOf(raft: Readonly<Record<string, unknown>>): Timing {
  const timing: Timing = {
    electionMinMs: (raft.election_timeout_min as number | undefined) ?? SERVER_TIMING.electionMinMs,
    electionMaxMs: (raft.election_timeout_max as number | undefined) ?? SERVER_TIMING.electionMaxMs,
    heartbeatMs: (raft.heartbeat_interval as number | undefined) ?? SERVER_TIMING.heartbeatMs,
  }
  ticksOf(timing, Math.random)
  return timing
}
