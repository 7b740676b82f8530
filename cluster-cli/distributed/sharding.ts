/** Where a distributed cluster's ranges lie: turning its balancing on and off, moving a range, and emptying a node. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from 'commander'
import pg from 'pg'
import { connected, nodeAt, replicationStatus, switchOver } from '../replication/replication.ts'
import { type ClusterStatus, clusterStatus, printClusterStatus, readRanges } from './ranges.ts'

const COPIES_MIN = 3
const LOOK_MS = 250
/** For so long a cluster may be without a coordinator while a node drains. */
const PATIENCE_MS = 60_000

/** `alopex-cli sharding`. */
export function addSharding<Server>(
  program: Command,
  connecting: (command: Command) => Command,
  connectionOf: (server: Server) => pg.ClientConfig,
): void {
  const sharding = program
    .command('sharding')
    .description('Whether a distributed cluster balances its ranges by itself.')
  const command = (name: string, description: string, work: (at: pg.ClientConfig) => Promise<string>): void =>
    void connecting(sharding.command(name))
      .description(description)
      .action(async (server: Server) => {
        await connected(connectionOf(server), requireDistributed)
        process.stdout.write(`${await work(connectionOf(server))}\n`)
      })
  const set = (value: 'on' | 'off', said: string) => async (at: pg.ClientConfig) => {
    await connected(at, (client) => client.query(`alter system set alopex.balance = ${value}`))
    return said
  }
  command(
    'enable',
    'Ranges are split, merged and moved from now on.',
    set(
      'on',
      'sharding is on: ranges are split, merged and spread over the nodes. alopex-cli sharding status follows it',
    ),
  )
  command(
    'disable',
    'Ranges stay where they are.',
    set('off', 'sharding is off: ranges stay as they are, but for those of nodes that die or drain'),
  )
  command('status', 'The nodes, their ranges, and what is being moved.', async (at) =>
    printClusterStatus(await clusterStatus(at)),
  )
}

async function requireDistributed(client: pg.Client): Promise<void> {
  const { rows } = await client.query<{ is: boolean }>('select pg_catalog.alopex_is_distributed() as is')
  if (!rows[0]!.is)
    throw new Error(
      `this server is no node of a distributed cluster. To make one of it, while it runs:\n  alopex-cluster init --from ${client.host.startsWith('/') ? 'localhost' : client.host}:${client.port}`,
    )
}

/** One node, or all that are to hold it. Resolves when it is there. */
export async function moveRange(client: pg.Client, range: number, nodes: readonly string[]): Promise<string> {
  const [to, type] = nodes.length === 1 ? [nodes[0], 'text'] : [nodes, 'text[]']
  await client.query(`select pg_catalog.alopex_move($1::int8, $2::${type})`, [range, to])
  const { leader, members } = (await readRanges(client)).find((each) => each.range === range)!
  const where = `range ${range} is on ${members.join(', ')}, and ${leader} leads it`
  if (leader !== nodes[0]) throw new Error(`${nodes[0]} has not taken the lead: ${where}`)
  return where
}

export async function undrain(client: pg.Client, name: string): Promise<string> {
  const { rows } = await client.query<{ was: boolean }>('select pg_catalog.alopex_undrain($1) as was', [name])
  return rows[0]!.was ? `${name} takes ranges again` : `${name} was not draining`
}

/** Resolves when the node has handed over all that others can take, with the number of ranges that it keeps. */
export async function drain(connection: pg.ClientConfig, name: string, tell: (line: string) => void): Promise<number> {
  await connected(connection, (client) => client.query('select pg_catalog.alopex_drain($1)', [name]))
  let told: string | undefined
  for (let answeredAt = performance.now(); ; await sleep(LOOK_MS)) {
    const status = await clusterStatus(connection).catch((error: unknown) => {
      // A coordinator that drains hands over, and sessions end with that.
      const isPassing = !(error instanceof pg.DatabaseError) || /^(?:57P|08)/.test(error.code ?? '')
      if (!isPassing || performance.now() - answeredAt > PATIENCE_MS) throw error
    })
    if (status === undefined) continue
    answeredAt = performance.now()
    const node = status.nodes.find((each) => each.name === name)
    if (node?.draining !== true) throw new Error(`${name} does not drain any more`)
    const isStuck = status.balanced === true || (node.leads === 0 && takersIn(status, name) < COPIES_MIN)
    if (node.ranges === 0 || (isStuck && status.moves.length === 0)) return node.ranges
    const away = status.nodes.filter(({ state }) => state === 'unreachable').map((each) => each.name)
    const hindrance = away.length === 0 ? '' : `; steps that need ${away.join(' or ')} wait: out of reach`
    const line = `${name} has ${node.ranges} to hand over${hindrance}`
    if (line !== told) tell(line)
    told = line
  }
}

const takersIn = ({ nodes }: ClusterStatus, leaving: string): number =>
  nodes.filter(({ name, state, draining }) => name !== leaving && !draining && state !== 'unreachable').length

/** The node hands over its ranges and what it leads, and is a member no longer. Gives the cluster's id. */
export async function decommission(connection: pg.ClientConfig, name: string, tell: (line: string) => void) {
  const status = await clusterStatus(connection)
  const { nodes } = await replicationStatus(connection)
  if (!nodes.some((node) => node.name === name))
    throw new Error(`there is no node "${name}": ${nodes.map((node) => node.name).join(', ')}`)
  const isAlike = status.nodes.every(({ ranges, leads }) => ranges === status.ranges && [0, ranges].includes(leads))
  // Where all nodes have everything, and are to keep it, there is nothing to hand over.
  const handsOver = status.balancing !== null && (status.balancing || !isAlike)
  const isWhole = ({ role, state }: (typeof nodes)[number]): boolean =>
    state === 'leading' || (role === 'replica' && state === 'streaming')
  const staying = handsOver
    ? takersIn(status, name)
    : nodes.filter((node) => node.name !== name && isWhole(node)).length
  if (staying < COPIES_MIN)
    throw new Error(
      `without ${name}, only ${staying} would have every range, and it takes ${COPIES_MIN} to survive the loss of one: let another join first`,
    )
  const kept = handsOver ? await drain(connection, name, tell) : 0
  if (kept > 0) throw new Error(`${name} still has ${kept} that no other node can take now: it goes on draining`)
  let leader = (await replicationStatus(connection)).nodes.find(({ role }) => role === 'primary')
  if (leader?.name === name)
    leader = (await switchOver(connection, undefined)).nodes.find(({ role }) => role === 'primary')
  if (leader === undefined) throw new Error('no node leads the cluster now: try again')
  await connected(nodeAt(connection, leader.address), (client) =>
    client.query('select pg_catalog.alopex_node_remove($1)', [name]),
  )
  return status.cluster
}
