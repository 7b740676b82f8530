/**
 * `alopex-cluster join`: the arguments of the server that it becomes. Beside a cluster of this machine, port 5432 is taken, or kept
 * for a node that is stopped: a newcomer that was given no port takes a free one above the cluster's, and has it again when it is back.
 */
import { basename, resolve } from 'node:path'
import { readIdentity } from '../../server/cluster/members/identity.ts'
import { sqlPortAt } from '../../server/cluster/store/seed.ts'
import { readConfig } from '../../server/config/config.ts'
import { isHere } from '../../server/connect.ts'
import { freePortFrom } from '../free-port.ts'
import { addressOf, connected, replicationStatus } from '../replication/replication.ts'

const PATIENCE_MS = 2000

interface Seed {
  readonly host: string
  readonly port: number
  readonly user: string
}

export async function joinArguments(
  seed: string,
  given: readonly string[],
  warn: (line: string) => void,
): Promise<readonly string[]> {
  const args = ['--mode', 'replica', '--primary', seed, ...given]
  const config = readConfig(args, process.env, '')
  if ('text' in config || config.primary === undefined || !isHere(config.primary.host)) return args
  const { host, port: seedPort } = config.primary
  // Where the seed cannot be asked, the server waits for it or says why not.
  const seedAt = async (): Promise<Seed> => ({
    host,
    port: await sqlPortAt(host, seedPort).catch(() => 5432),
    user: process.env.PGUSER ?? 'postgres',
  })
  const known = readIdentity(resolve(config.data))
  if (known === undefined && (await isDistributed(await seedAt())) === false)
    warn(
      `${seed} is no distributed cluster: this node becomes its replica. If that was not meant, take it out again with alopex-cli replication remove`,
    )
  // Like those that init makes.
  const name = basename(resolve(config.data))
  if (config.name === undefined && /^node\d+$/.test(name)) args.push('--name', name)
  const isPortGiven = config.port !== 5432 || given.some((word) => /(^|=|-p)5432$/.test(word))
  if (isPortGiven || process.env.ALOPEX_PORT === '5432') return args
  const port = known?.clientPort ?? (await freePortAbove(await seedAt()))
  return [...args, '--port', `${port}`]
}

/** undefined: it cannot be asked. */
const isDistributed = (seed: Seed): Promise<boolean | undefined> =>
  connected({ ...seed, connectionTimeoutMillis: PATIENCE_MS, query_timeout: PATIENCE_MS }, (client) =>
    client.query<{ is: boolean }>('select alopex_is_distributed() as is'),
  ).then(
    ({ rows }) => rows[0]?.is,
    () => undefined,
  )

async function freePortAbove(seed: Seed): Promise<number> {
  const nodes = await replicationStatus(seed).then(
    (status) => status.nodes,
    () => [],
  )
  const taken = new Set(nodes.map(({ address }) => addressOf(address).port))
  let free = await freePortFrom(seed.port + 1)
  while (taken.has(free)) free = await freePortFrom(free + 1)
  return free
}
