/**
 * `alopex-cluster join`: the arguments of the server that it becomes. Beside a cluster of this machine, port 5432 is taken, or kept
 * for a node that is stopped: a newcomer that was given no port takes a free one above the cluster's, and has it again when it is back.
 */
import { basename, resolve } from 'node:path'
import { readIdentity } from '../../server/cluster/members/identity.ts'
import type { Address } from '../../server/cluster/store/copy.ts'
import { sqlPortAt } from '../../server/cluster/store/seed.ts'
import { readConfig } from '../../server/config/config.ts'
import { isHere } from '../../server/connect.ts'
import { freePortFrom } from '../free-port.ts'
import { addressOf, connected, replicationStatus } from '../replication/replication.ts'

const PATIENCE_MS = 2000

const user = (): string => process.env.PGUSER ?? 'postgres'

export async function joinArguments(
  seed: string,
  given: readonly string[],
  warn: (line: string) => void,
): Promise<readonly string[]> {
  const args = ['--mode', 'replica', '--primary', seed, ...given]
  const config = readConfig(args, process.env, '')
  if ('text' in config || config.primary === undefined || !isHere(config.primary.host)) return args
  const { primary } = config
  const known = readIdentity(resolve(config.data))
  if (known === undefined && (await isDistributed(primary)) === false)
    warn(
      `${seed} is no distributed cluster: this node becomes its replica. If that was not meant, take it out again with alopex-cli replication remove`,
    )
  // Like those that init makes.
  const name = basename(resolve(config.data))
  if (config.name === undefined && /^node\d+$/.test(name)) args.push('--name', name)
  const isPortGiven = config.port !== 5432 || given.some((word) => /(^|=|-p)5432$/.test(word))
  if (isPortGiven || process.env.ALOPEX_PORT === '5432') return args
  const port = known?.clientPort ?? (await freePortAbove(primary))
  return [...args, '--port', `${port}`]
}

/** undefined: it cannot be asked, and the server will wait for it or say why not. */
async function isDistributed({ host, port: seed }: Address): Promise<boolean | undefined> {
  const patience = { connectionTimeoutMillis: PATIENCE_MS, query_timeout: PATIENCE_MS }
  const ask = (port: number) =>
    connected({ host, port, user: user(), ...patience }, (client) =>
      client.query<{ is: boolean }>('select alopex_is_distributed() as is'),
    )
  return await sqlPortAt(host, seed)
    .then(ask)
    .then(
      ({ rows }) => rows[0]?.is,
      () => undefined,
    )
}

async function freePortAbove({ host, port: seed }: Address): Promise<number> {
  // Where the seed cannot be asked, the server waits for it or says why not.
  const port = await sqlPortAt(host, seed).catch(() => 5432)
  const nodes = await replicationStatus({ host, port, user: user() }).then(
    (status) => status.nodes,
    () => [],
  )
  const taken = new Set(nodes.map(({ address }) => addressOf(address).port))
  let free = await freePortFrom(port + 1)
  while (taken.has(free)) free = await freePortFrom(free + 1)
  return free
}
