/**
 * `alopex-cli replication enable`: as many replicas as wanted. Those of a primary that only its own machine reaches are started
 * here, as processes that outlive the command; for others, their machines' commands are printed.
 */

import { spawn } from 'node:child_process'
import { accessSync, constants, existsSync, openSync, readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type pg from 'pg'
import { readIdentity } from '../../server/cluster/members/identity.ts'
import { type Config, readConfig } from '../../server/config/config.ts'
import { isHere } from '../../server/connect.ts'
import { freePortFrom } from '../free-port.ts'
import { addNode, addressOf, connected, printStatus, type Status, statusOfPrimary } from './replication.ts'

const SERVER = fileURLToPath(new URL('../../server/bin/alopex-server.js', import.meta.url))
/** A large store takes its time to be copied; a process that ends is noticed at once. */
const LOOK_MS = 250
/** A member that has started is in touch with its primary by then. */
const JOINED_MS = 10_000
/** By the settings that show them: the files that say who gets in, and how. */
const ENTRANCE_VARIABLES = new Map([
  ['ssl_cert_file', 'ALOPEX_TLS_CERT'],
  ['ssl_key_file', 'ALOPEX_TLS_KEY'],
  ['ssl_ca_file', 'ALOPEX_TLS_CA'],
  ['hba_file', 'ALOPEX_HBA'],
])

export async function enableReplicas(
  connection: pg.ClientConfig,
  wanted: number,
  say: (line: string) => void,
): Promise<void> {
  const before = await statusOfPrimary(connection)
  const status = await withPrimary(connection, before, say)
  const { nodes } = status
  const primary = nodes.find(({ role }) => role === 'primary')
  if (primary === undefined) throw new Error(`there is no primary to follow\n${printStatus(status)}`)
  const missing = wanted - nodes.filter((node) => node !== primary && node.state !== 'unreachable').length
  if (missing <= 0 && status === before) say('there are enough already')
  let { host, port } = addressOf(primary.address)
  for (let count = 0; count < missing; count++) {
    if (isHere(host)) {
      port = await freePortFrom(port + 1)
      if (isOfStranger(`data-${port}`, status)) throw noReplicaIn(port)
      await startReplica(connection, primary.address, port, say)
    } else say(await addNode(connection))
  }
}

/** After a restart of the machine the server has no majority, until the replicas whose folders are here run again. */
async function withPrimary(connection: pg.ClientConfig, before: Status, say: (line: string) => void): Promise<Status> {
  let status = before
  const hasPrimary = (): boolean => status.nodes.some(({ role }) => role === 'primary')
  if (hasPrimary()) return status
  const present = status.nodes.find(({ last_contact_ms: silence }) => silence === 0)!
  for (const { name, address } of status.nodes) {
    const { host, port } = addressOf(address)
    const identity = readIdentity(`data-${port}`)
    const isItsFolder = identity?.cluster === status.cluster && identity.name === name
    if (isHere(host) && isItsFolder && (await freePortFrom(port)) === port)
      await startReplica(connection, present.address, port, say)
  }
  for (const began = performance.now(); !hasPrimary() && performance.now() - began < JOINED_MS;) {
    await sleep(LOOK_MS)
    status = await statusOfPrimary(connection)
  }
  return status
}

/** A folder knows its cluster, whatever `--primary` says: a server on that of another, or of a removed node, would answer with its rows. */
function isOfStranger(folder: string, { cluster, nodes }: Status): boolean {
  const identity = readIdentity(folder)
  if (identity === undefined) return false
  return identity.cluster !== cluster || (identity.name !== '' && !nodes.some(({ name }) => name === identity.name))
}

const noReplicaIn = (port: number): Error =>
  new Error(
    `./data-${port} is there already, and is no replica of this server: move it away, or run this in another folder`,
  )

/** A removed node's name may have gone to another since. */
async function hasJoined(connection: pg.ClientConfig, port: number): Promise<boolean> {
  for (const began = performance.now(); performance.now() - began < JOINED_MS;) {
    const { nodes } = await statusOfPrimary(connection)
    if (nodes.some(({ address, state }) => addressOf(address).port === port && state !== 'unreachable')) return true
    await sleep(LOOK_MS)
  }
  return false
}

/** After a failover the same clients have to get in, and no others. */
async function entranceOf(connection: pg.ClientConfig, say: (line: string) => void): Promise<NodeJS.ProcessEnv> {
  const { rows } = await connected(connection, (client) =>
    client.query<{ name: string; setting: string }>(
      "select name, setting from pg_settings where name = any ($1) and setting <> ''",
      [[...ENTRANCE_VARIABLES.keys()]],
    ),
  )
  try {
    for (const { setting } of rows) accessSync(setting, constants.R_OK)
  } catch (error) {
    say(`the replica gets neither the server's TLS nor its HBA file: ${(error as Error).message}`)
    return {}
  }
  return Object.fromEntries(rows.map(({ name, setting }) => [ENTRANCE_VARIABLES.get(name)!, setting]))
}

/** A replica reads the file and the environment that may be the primary's: what no two nodes can share is given to it anew. */
async function ownFlags(port: number): Promise<string[]> {
  const shared = readConfig(['--mode', 'replica', '--primary', 'localhost:1'], process.env, '') as Config
  const flags = ['--data', `data-${port}`]
  if (shared.name !== undefined) flags.push('--name', `${hostname()}:${port}`)
  const { metricsPort: metrics, httpPort: http, grpcPort: grpc, clusterPort: cluster } = shared
  const taken = new Set([port, metrics, http, grpc, cluster])
  for (const [name, wanted] of Object.entries({ metrics, http, grpc, cluster })) {
    if (typeof wanted !== 'number' || wanted === 0) continue
    let free = wanted
    while (taken.has(free)) free = await freePortFrom(free + 1)
    taken.add(free)
    flags.push(`--${name}-port`, String(free))
  }
  return flags
}

async function startReplica(
  connection: pg.ClientConfig,
  primary: string,
  port: number,
  say: (line: string) => void,
): Promise<void> {
  const entrance = await entranceOf(connection, say)
  const log = `data-${port}.log`
  const hadFolder = existsSync(`data-${port}`)
  const output = openSync(log, 'w')
  const args = [SERVER, '--mode', 'replica', '--primary', primary, '--port', String(port), ...(await ownFlags(port))]
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ['ignore', output, output],
    env: { ...entrance, ...process.env, PGUSER: connection.user },
  })
  let isOver = false
  child.once('exit', () => {
    isOver = true
  })
  while (!readFileSync(log, 'utf8').includes(' is ready on ')) {
    if (isOver)
      throw new Error(
        `the replica on port ${port} did not start: ${readFileSync(log, 'utf8').trim().split('\n').at(-1)}`,
      )
    await sleep(LOOK_MS)
  }
  if (hadFolder && !(await hasJoined(connection, port))) {
    child.kill()
    throw noReplicaIn(port)
  }
  child.unref()
  say(`a replica runs on port ${port}: process ${child.pid}, data in ./data-${port}, log in ./${log}`)
}
