/** What `alopex-cli replication` asks of a node: who is in the cluster, and who is to lead it. */

import pg from 'pg'
import { addressOf } from '../../server/cluster/members/contact.ts'
import { connectTo, isHere } from '../../server/connect.ts'
import { inMaintenanceDatabase } from '../../server/maintenance-database.ts'
import { SYNC_SCHEMA } from '../../sql/catalog/descriptors/sync-schema.ts'
import { freePortFrom } from '../free-port.ts'
import { printTable } from '../printing.ts'

const PROMOTED_TRIES = 600
/** A frozen node takes connections, and never answers. */
const GREETING_MS = 5000
const PATIENCE_MS = 15_000

export interface NodeRow {
  readonly name: string
  readonly address: string
  readonly role: string
  readonly state: string
  readonly votes: boolean
  readonly lag_bytes: number | null
  readonly lag_ms: number | null
  readonly last_contact_ms: number | null
}
export interface Status {
  readonly cluster: string
  readonly term: number
  readonly policy: string
  readonly nodes: readonly NodeRow[]
}

export async function connected<T>(connection: pg.ClientConfig, use: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = await opened(connection)
  try {
    return await use(client)
  } finally {
    await client.end().catch(() => {})
  }
}

/** Without a database: for matters of the whole server. */
export const opened = (connection: pg.ClientConfig): Promise<pg.Client> =>
  inMaintenanceDatabase(
    (database) => connectTo({ application_name: 'alopex-cli replication', ...connection, database }),
    connection.database,
  )

/** Of a node that another has named. */
export const nodeAt = (connection: pg.ClientConfig, address: string, waitMs = PATIENCE_MS): pg.ClientConfig => ({
  ...connection,
  ...addressOf(address),
  connectionTimeoutMillis: waitMs,
})

/** From the primary, where it can be reached: only it knows how far the others are. */
export async function replicationStatus(connection: pg.ClientConfig): Promise<Status> {
  const own = await connected(connection, readStatus)
  const primary = own.nodes.find(({ role }) => role === 'primary')
  if (primary === undefined) return own
  // Waiting for a silent primary takes so long that the first answer is out of date.
  return connected(
    { ...nodeAt(connection, primary.address, GREETING_MS), query_timeout: PATIENCE_MS },
    readStatus,
  ).catch(() => connected(connection, readStatus))
}

/** The same, of a server that is to get replicas: one on its own becomes a primary when it is asked for an invitation. */
export async function statusOfPrimary(connection: pg.ClientConfig): Promise<Status> {
  await connected(connection, async (client) => {
    const isAlone = async (): Promise<boolean> => (await client.query('select from alopex_replication')).rowCount === 0
    if (!(await isAlone())) return
    // It gives no token where only its own machine reaches it, and that is no error for its log.
    await client.query(
      "select set_config('log_min_messages', 'fatal', false) where has_parameter_privilege('log_min_messages', 'set')",
    )
    await client.query('select alopex_node_invite()').catch(async (error: unknown) => {
      if (await isAlone()) throw error
    })
  })
  return replicationStatus(connection)
}

export async function readStatus(client: pg.Client): Promise<Status> {
  const { rows } = await client.query<{ cluster: string; term: string; policy: string }>(
    'select * from alopex_replication',
  )
  const nodes = await client.query<NodeRow>(
    // A node of an earlier release has no lag_ms.
    `select name, address, role, state, votes, lag_bytes::float8, to_jsonb(node) -> 'lag_ms' as lag_ms, last_contact_ms::float8
       from alopex_nodes node order by role, name`,
  )
  if (rows[0] === undefined && nodes.rows.length > 0) {
    const peers = nodes.rows.map(({ name, address, state }) => [name, address, state])
    throw new Error(
      `the consistency is "ap": nothing is replicated, these nodes write apart and merge\n${printTable(peers)}`,
    )
  }
  if (rows[0] === undefined)
    throw new Error('this server is on its own: alopex-cli replication enable gives it replicas')
  return { ...rows[0], term: Number(rows[0].term), nodes: nodes.rows }
}

export { addressOf }

export function printStatus({ cluster, term, policy, nodes }: Status): string {
  const table = [
    ['NODE', 'ADDRESS', 'ROLE', 'STATE', 'LAG'],
    ...nodes.map(({ name, address, role, state, votes, lag_bytes: lag }) => [
      name,
      address,
      votes || role === 'primary' || role === 'read-replica' ? role : `${role} (no vote)`,
      state,
      lag === null ? '' : `${lag} bytes`,
    ]),
  ]
  return `cluster ${cluster}, term ${term}, ${policy}\n${printTable(table)}`
}

/** Resolves when `to` leads, or without it any other node. The connection ends on the way: the old primary opens its database anew. */
export async function switchOver(connection: pg.ClientConfig, to: string | undefined): Promise<Status> {
  const before = await replicationStatus(connection)
  const primary = before.nodes.find(({ role }) => role === 'primary')
  if (primary === undefined) throw new Error('there is no primary to hand over')
  const at = nodeAt(connection, primary.address)
  await connected(at, (client) => client.query('select alopex_switchover($1)', [to ?? null])).catch(
    (error: unknown) => {
      if (error instanceof pg.DatabaseError && error.code !== '57P01') throw error
    },
  )
  // Without a primary each question takes seconds.
  const end = performance.now() + 60_000
  const impatient = { ...connection, connectionTimeoutMillis: PATIENCE_MS, query_timeout: PATIENCE_MS }
  for (let tries = 0; ; tries++) {
    const now = await replicationStatus(impatient).catch(() => undefined)
    const next = now?.nodes.find(({ state }) => state === 'leading')
    if (now !== undefined && next !== undefined && next.name !== primary.name) {
      if (to === undefined || next.name === to) return now
      throw new Error(`${to} did not take over: ${next.name} is the primary now`)
    }
    if (tries === 100 || performance.now() > end)
      throw new Error(
        next === undefined
          ? 'no primary answers: see alopex-cli replication status'
          : `${primary.name} is the primary still`,
      )
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}

/**
 * The command that joins another machine, asked of the primary; its token holds for an hour, and once. A primary that only its own
 * machine reaches takes nodes of that one, without a token.
 */
export async function addNode(
  connection: pg.ClientConfig,
  command = 'alopex-server --mode replica --primary',
): Promise<string> {
  const { nodes } = await statusOfPrimary(connection)
  const primary = nodes.find(({ role }) => role === 'primary')
  if (primary === undefined) throw new Error('there is no primary to join')
  const invite = (at: pg.ClientConfig) =>
    connected(at, (client) => client.query<{ token: string }>('select alopex_node_invite() as token'))
  const { host, port } = addressOf(primary.address)
  const { rows } = await invite(connection)
    .catch((error: unknown) => {
      // That was a replica.
      if ((error as pg.DatabaseError).code !== '25006') throw error
      return invite({ ...connection, host, port })
    })
    .catch((error: unknown) => {
      // Its nodes listen on their own machine alone.
      if ((error as pg.DatabaseError).code !== '55000' || !isHere(host)) throw error
      return { rows: [] }
    })
  if (rows[0] === undefined) return `${command} ${primary.address} --port ${await freePortFrom(port + 1)}`
  return `${command} ${primary.address} --host '*' --token ${rows[0].token}`
}

/**
 * The primary hands over where there is one. Where none can be reached or elected, `isForced` makes the node the primary all the
 * same; says what that may lose. Without a name: the node that is asked.
 */
export async function promote(
  connection: pg.ClientConfig,
  name: string | undefined,
  isForced: boolean,
): Promise<string> {
  // A replica names its primary for some seconds after that has fallen silent: asking the primary first outlasts them.
  await replicationStatus(connection)
  const { nodes } = await connected(connection, readStatus)
  const node = name === undefined ? undefined : nodes.find((each) => each.name === name)
  if (name !== undefined && node === undefined) throw new Error(`there is no node named "${name}"`)
  const at = node === undefined ? connection : nodeAt(connection, node.address)
  const primary = nodes.find(({ role, state }) => role === 'primary' && state === 'leading')
  if (primary !== undefined) {
    const self = node?.name ?? nodes.find(({ last_contact_ms: silence }) => silence === 0)?.name
    if (nodes.some((each) => each.name === self && each.role === 'primary')) return `"${self}" is the primary already.`
    await switchOver(connection, self)
    return `"${primary.name}" was the primary, and has handed over: nothing is lost by that`
  }
  const rows = await connected(at, (client) =>
    client.query<{ loss: string }>('select alopex_promote($1) as loss', [isForced]),
  )
  const { loss } = rows.rows[0]!
  for (let tries = 0; tries < PROMOTED_TRIES; tries++) {
    // It turns clients away while it changes its role.
    const asked = await connected(at, (client) =>
      client.query('select where not pg_catalog.pg_is_in_recovery()'),
    ).catch(() => undefined)
    if (asked?.rowCount === 1) return `${loss} The node is the primary now.`
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  throw new Error(`the node does not serve yet: see its log. ${loss}`)
}

export interface LostRow {
  readonly node: string
  readonly committed_at: string
  readonly database: string
  readonly relation: string
  readonly change: string
  readonly row: string | null
  readonly sql: string
}

/** Of every node, because each tells what it had answered itself; `silent`: those that could not be asked. */
export async function lostChanges(
  connection: pg.ClientConfig,
): Promise<{ readonly lost: readonly LostRow[]; readonly silent: readonly string[] }> {
  const { nodes } = await connected(connection, readStatus)
  const told: (readonly DatedRow[])[] = []
  const silent: string[] = []
  for (const { name, address, role } of nodes) {
    if (role === 'witness') continue
    const { rows } = await connected(nodeAt(connection, address), (client) =>
      client.query<DatedRow>(`select node, committed_at::text, database, relation, change, "row", sql,
        extract(epoch from committed_at)::float8 as seconds from alopex_lost`),
    ).catch((error: unknown) => {
      if (error instanceof pg.DatabaseError && error.code === '42501') throw error
      silent.push(name)
      return { rows: [] }
    })
    told.push(rows)
  }
  return { lost: eachOnce(told), silent }
}

type DatedRow = LostRow & { readonly seconds: number }

/** The old primary's replicas have lost the same commits, or the first of them: each moment is told by the node that has most of it. */
export function eachOnce(byNode: readonly (readonly DatedRow[])[]): readonly LostRow[] {
  const fullest = new Map<number, readonly LostRow[]>()
  for (const rows of byNode) {
    const moments = new Map<number, LostRow[]>()
    for (const { seconds, ...row } of rows) {
      if (!moments.has(seconds)) moments.set(seconds, [])
      moments.get(seconds)!.push(row)
    }
    for (const [seconds, own] of moments)
      if (own.length > (fullest.get(seconds)?.length ?? 0)) fullest.set(seconds, own)
  }
  return [...fullest].sort(([a], [b]) => a - b).flatMap(([, rows]) => rows)
}

/**
 * psql takes a name with = in it for a connection string, which may lead to another server, and ends a command with its line: what
 * is no plain name goes as a string of one's own, whose line ends single quotes can escape. Double quotes are taken off even there.
 */
function connectCommand(database: string): string {
  if (/^[\w.-]+$/.test(database)) return `\\connect "${database}"`
  const escaped = (text: string) => text.replace(/[\\']/g, '\\$&')
  const target = `"${`dbname='${escaped(database)}'`.replaceAll('"', '""')}"`
  return `\\connect -reuse-previous=on '${escaped(target).replaceAll('\n', '\\n').replaceAll('\r', '\\r')}'`
}

/** A script for psql, whose comments are the rows. */
export function printLost(lost: readonly LostRow[]): string {
  const commits: LostRow[][] = []
  const momentOf = (change: LostRow | undefined): string =>
    JSON.stringify([change?.node, change?.committed_at, change?.database])
  for (const [place, change] of lost.entries()) {
    if (momentOf(change) === momentOf(lost[place - 1])) commits.at(-1)!.push(change)
    else commits.push([change])
  }
  const lines: string[] = []
  let current = ''
  for (const commit of commits) {
    const { database } = commit[0]!
    // What is said of the whole server is said wherever psql is: no database is sure to be there.
    if (database !== '' && database !== current) lines.push(connectCommand((current = database)))
    lines.push(printCommit(commit))
  }
  return lines.join('\n')
}

/** All of it or nothing. What triggers and foreign keys did is among the rows, so they do not run again. */
function printCommit(commit: readonly LostRow[]): string {
  // Otherwise a table that has begun to sync since has to hear of its rows.
  const isNoted = commit.some(({ relation }) => relation.startsWith(`${SYNC_SCHEMA}.`))
  const lines = [
    'BEGIN',
    'SET LOCAL session_replication_role = replica; SET LOCAL alopex.replica_replays = on; SET CONSTRAINTS ALL DEFERRED;',
    'SET LOCAL plpgsql.check_asserts = on; SET LOCAL array_nulls = on; SET LOCAL xmloption = content;',
    // An earlier release has no such setting.
    `IF current_setting('alopex.replica_syncs', true) <> '' THEN SET LOCAL alopex.replica_syncs = ${isNoted ? 'off' : 'on'}; END IF;`,
  ]
  for (const { node, committed_at: at, change, relation, row, sql } of commit) {
    // A name may hold line ends, which end a comment.
    lines.push(`-- ${node}, ${at}: ${change} ${relation} ${row ?? ''}`.replace(/[\r\n]+/g, ' ').trimEnd(), sql)
    if (change === 'update' || change === 'delete') lines.push("ASSERT FOUND, 'the row has changed since';")
  }
  const body = lines.join('\n')
  let tag = '$lost$'
  for (let number = 1; body.includes(tag); number++) tag = `$lost${number}$`
  return `DO ${tag} #variable_conflict use_column\n${body}\nEND ${tag};`
}

export const removeNode = (connection: pg.ClientConfig, name: string): Promise<unknown> =>
  connected(connection, (client) => client.query('select alopex_node_remove($1)', [name]))
