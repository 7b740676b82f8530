/** What `alopex-cluster` asks of a node: the cluster's state, and a table's ranges. */
import type pg from 'pg'
import { printTable, size } from '../printing.ts'
import { connected, type NodeRow, readStatus } from '../replication/replication.ts'

export interface RangeRow {
  readonly range: number
  readonly start_key: string | null
  readonly end_key: string | null
  readonly leader: string | null
  readonly members: readonly string[]
  readonly rows: number | null
  readonly bytes: number | null
  readonly requests: number | null
}

/** Of a distributed cluster; null in any other, and on nodes of earlier releases. */
interface Share {
  readonly region: string | null
  readonly draining: boolean | null
  readonly bytes: number | null
  /** Requests a second of the ranges that it leads, and how long their writes wait. */
  readonly load: number | null
  readonly latency_ms: number | null
}

interface MoveRow {
  readonly kind: string
  readonly range: number
  readonly action: string
  readonly reason: string
}

export interface ClusterStatus {
  readonly cluster: string
  /** host:port of the node that has answered. */
  readonly asked: string
  readonly ranges: number
  /** Ranges that lack one of their members now. */
  readonly under_replicated: number
  readonly without_leader: number
  /** Both null where the cluster cannot balance itself. */
  readonly balancing: boolean | null
  readonly balanced: boolean | null
  readonly nodes: readonly (Pick<NodeRow, 'name' | 'address' | 'state' | 'votes' | 'lag_ms'> &
    Share & { readonly ranges: number; readonly leads: number })[]
  /** The jobs that run. */
  readonly moves: readonly MoveRow[]
}

/** Without a table: all of the store. */
export async function readRanges(client: pg.Client, table?: string): Promise<readonly RangeRow[]> {
  const { rows } = await client.query<RangeRow>(
    `select range::float8, start_key, end_key, leader, members, rows::float8, bytes::float8, requests::float8
       from pg_catalog.alopex_ranges(${table === undefined ? '' : '$1::pg_catalog.regclass'})`,
    table === undefined ? [] : [table],
  )
  return rows
}

export function clusterStatus(connection: pg.ClientConfig): Promise<ClusterStatus> {
  return connected(connection, async (client) => {
    const { cluster, nodes } = await readStatus(client)
    // Before the ranges: a move that ends in between must not look like one that will never be made.
    const { state: sharding, shares, moves } = await readSharding(client)
    const ranges = await readRanges(client)
    const isAway = (name: string): boolean =>
      !nodes.some((node) => node.name === name && (node.state === 'leading' || node.state === 'streaming'))
    return {
      cluster,
      asked: `${client.host}:${client.port}`,
      ranges: ranges.length,
      under_replicated: sharding?.under_replicated ?? ranges.filter(({ members }) => members.some(isAway)).length,
      without_leader: ranges.filter(({ leader }) => leader === null).length,
      balancing: sharding?.balancing ?? null,
      balanced: sharding?.balanced ?? null,
      nodes: nodes
        .map(({ name, address, state, votes, lag_ms }) => ({
          ...{ name, address, state, votes, lag_ms, ...NO_SHARE },
          ...shares?.find((share) => share.name === name),
          ranges: ranges.filter(({ members }) => members.includes(name)).length,
          leads: ranges.filter(({ leader }) => leader === name).length,
        }))
        .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
      moves: moves ?? [],
    }
  })
}

const NO_SHARE: Share = { region: null, draining: null, bytes: null, load: null, latency_ms: null }

interface ShardingRow {
  readonly state?: Pick<ClusterStatus, 'under_replicated' | 'balancing' | 'balanced'> | null
  readonly shares?: readonly (Share & { readonly name: string })[] | null
  readonly moves?: readonly MoveRow[] | null
}

async function readSharding(client: pg.Client): Promise<ShardingRow> {
  const known = await client.query("select where pg_catalog.to_regclass('pg_catalog.alopex_sharding') is not null")
  if (known.rowCount === 0) return {}
  const { rows } = await client.query<ShardingRow>(
    `select (select to_json(s) from pg_catalog.alopex_sharding s) as state,
       (select json_agg(n) from (select name, region, draining, bytes, load, latency_ms from pg_catalog.alopex_nodes) n) as shares,
       (select json_agg(j) from (select kind, range, action, reason from pg_catalog.alopex_jobs where state = 'running') j) as moves`,
  )
  return rows[0]!
}

/** False: a range begins there already. */
export async function splitTable(client: pg.Client, table: string, key: readonly string[]): Promise<boolean> {
  const columns = key.map((_, place) => `$${place + 2}::text`).join(', ')
  const { rows } = await client.query<{ made: boolean }>(
    `select pg_catalog.alopex_split($1::pg_catalog.regclass, ${columns}) as made`,
    [table, ...key],
  )
  return rows[0]!.made
}

export function printClusterStatus(status: ClusterStatus): string {
  const {
    cluster,
    ranges,
    under_replicated: lacking,
    without_leader: unled,
    balancing,
    balanced,
    nodes,
    moves,
  } = status
  const table = [
    ['NODE', 'ADDRESS', 'REGION', 'STATE', 'RANGES', 'LEADS', 'SIZE', 'LOAD', 'LATENCY', 'LAG'],
    ...nodes.map((node) => [
      node.name,
      node.address,
      node.region ?? '',
      node.draining ? `${node.state}, draining` : node.votes ? node.state : `${node.state} (no vote)`,
      `${node.ranges}`,
      `${node.leads}`,
      node.bytes === null ? '' : size(node.bytes),
      node.load === null ? '' : `${Math.round(node.load)}/s`,
      node.latency_ms === null ? '' : `${node.latency_ms.toFixed(1)} ms`,
      node.lag_ms === null ? '' : `${node.lag_ms} ms`,
    ]),
  ]
  const hasRegions = nodes.some(({ region }) => region !== null)
  const words = [
    `${ranges} range${ranges === 1 ? '' : 's'}`,
    `${lacking} under-replicated`,
    ...(unled > 0 ? [`${unled} without a leader`] : []),
    ...(balancing === null ? [] : [balancing ? (balanced ? 'balanced' : 'not balanced yet') : 'sharding is off']),
  ]
  const jobs = moves.map(({ kind, range, action, reason }) => [kind, `${range}`, action, reason])
  return [
    `cluster ${cluster}: ${words.join(', ')}`,
    printTable(hasRegions ? table : table.map((row) => row.toSpliced(2, 1))),
    ...(jobs.length > 0 ? ['', printTable([['JOB', 'RANGE', 'ACTION', 'REASON'], ...jobs])] : []),
    `asked ${status.asked}`,
  ].join('\n')
}

export const printRanges = (ranges: readonly RangeRow[]): string =>
  printTable([
    ['RANGE', 'START', 'END', 'LEADER', 'MEMBERS', 'ROWS', 'SIZE', 'REQUESTS'],
    ...ranges.map(({ range, start_key: start, end_key: end, leader, members, rows, bytes, requests }) =>
      [range, start, end, leader, members.join(','), rows, bytes === null ? '' : size(bytes), requests].map(
        (cell) => `${cell ?? ''}`,
      ),
    ),
  ])
