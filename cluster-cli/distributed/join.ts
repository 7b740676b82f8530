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
import { addressOf, replicationStatus } from '../replication/replication.ts'

export async function joinArguments(seed: string, given: readonly string[]): Promise<readonly string[]> {
  const args = ['--mode', 'replica', '--primary', seed, ...given]
  const config = readConfig(args, process.env, '')
  if ('text' in config || config.primary === undefined || !isHere(config.primary.host)) return args
  // Like those that init makes.
  const name = basename(resolve(config.data))
  if (config.name === undefined && /^node\d+$/.test(name)) args.push('--name', name)
  const isPortGiven = config.port !== 5432 || given.some((word) => /(^|=|-p)5432$/.test(word))
  if (isPortGiven || process.env.ALOPEX_PORT === '5432') return args
  const port = readIdentity(resolve(config.data))?.clientPort ?? (await freePortAbove(config.primary))
  return [...args, '--port', `${port}`]
}

async function freePortAbove({ host, port: seed }: { readonly host: string; readonly port: number }): Promise<number> {
  // Where the seed cannot be asked, the server waits for it or says why not.
  const port = await sqlPortAt(host, seed).catch(() => 5432)
  const nodes = await replicationStatus({
    host,
    port,
    user: process.env.PGUSER ?? 'postgres',
  }).then(
    (status) => status.nodes,
    () => [],
  )
  const taken = new Set(nodes.map(({ address }) => addressOf(address).port))
  let free = await freePortFrom(port + 1)
  while (taken.has(free)) free = await freePortFrom(free + 1)
  return free
}
