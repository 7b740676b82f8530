/** What `alopex-cluster` asks of a node: the cluster's state, and a table's ranges. */
import type pg from 'pg'
import { printTable, size } from './printing.ts'
import { addressOf, connected, type NodeRow, readStatus, replicationStatus, switchOver } from './replication.ts'

export interface RangeRow {
  readonly range: number
  readonly start_key: string | null
  readonly end_key: string | null
  readonly leader: string | null
  readonly members: readonly string[]
  readonly rows: number | null
  readonly bytes: number
  readonly requests: number | null
}

export interface ClusterStatus {
  readonly cluster: string
  readonly ranges: number
  /** Ranges that lack one of their members now. */
  readonly under_replicated: number
  readonly nodes: readonly (Pick<NodeRow, 'name' | 'address' | 'state' | 'votes'> & {
    readonly ranges: number
    readonly leads: number
  })[]
}

const COPIES_MIN = 3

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
    const ranges = await readRanges(client)
    const isAway = (name: string): boolean =>
      !nodes.some((node) => node.name === name && (node.state === 'leading' || node.state === 'streaming'))
    return {
      cluster,
      ranges: ranges.length,
      under_replicated: ranges.filter(({ members }) => members.some(isAway)).length,
      nodes: nodes
        .map(({ name, address, state, votes }) => ({
          name,
          address,
          state,
          votes,
          ranges: ranges.filter(({ members }) => members.includes(name)).length,
          leads: ranges.filter(({ leader }) => leader === name).length,
        }))
        .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
    }
  })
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

/** The node hands over what it leads, and is a member no longer. */
export async function decommission(connection: pg.ClientConfig, name: string): Promise<void> {
  const { nodes } = await replicationStatus(connection)
  const leaving = nodes.find((node) => node.name === name)
  if (leaving === undefined) throw new Error(`there is no node "${name}": ${nodes.map((node) => node.name).join(', ')}`)
  const staying = nodes.filter(
    ({ name: other, role, state }) =>
      other !== name && (state === 'leading' || (role === 'replica' && state === 'streaming')),
  )
  if (staying.length < COPIES_MIN)
    throw new Error(
      `without ${name}, only ${staying.length} would have every range, and it takes ${COPIES_MIN} to survive the loss of one: let another join first`,
    )
  const now = leaving.role === 'primary' ? (await switchOver(connection, undefined)).nodes : nodes
  const leader = now.find(({ role }) => role === 'primary')!
  await connected({ ...connection, ...addressOf(leader.address) }, (client) =>
    client.query('select pg_catalog.alopex_node_remove($1)', [name]),
  )
}

export function printClusterStatus({ cluster, ranges, under_replicated: lacking, nodes }: ClusterStatus): string {
  const table = printTable([
    ['NODE', 'ADDRESS', 'STATE', 'RANGES', 'LEADS'],
    ...nodes.map(({ name, address, state, votes, ranges: held, leads }) => [
      name,
      address,
      votes ? state : `${state} (no vote)`,
      `${held}`,
      `${leads}`,
    ]),
  ])
  return `cluster ${cluster}: ${ranges} range${ranges === 1 ? '' : 's'}, ${lacking} under-replicated\n${table}`
}

export const printRanges = (ranges: readonly RangeRow[]): string =>
  printTable([
    ['RANGE', 'START', 'END', 'LEADER', 'MEMBERS', 'ROWS', 'SIZE', 'REQUESTS'],
    ...ranges.map(({ range, start_key: start, end_key: end, leader, members, rows, bytes, requests }) =>
      [range, start, end, leader, members.join(','), rows, size(bytes), requests].map((cell) => `${cell ?? ''}`),
    ),
  ])
