/** A folder becomes a node of a cluster, or is one already: a new cluster's first, a newcomer with a copy, or a member that is back. */

import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { VERSION } from '../../replication/transport/version.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { syncPath } from '../../storage/engine/sync-path.ts'
import { ConfigError } from '../config/config.ts'
import { UNFINISHED } from '../store-files.ts'
import { type Identity, readIdentity } from './members/identity.ts'
import { reservePort } from './members/port.ts'
import { Node } from './node.ts'
import type { NodeOptions } from './options.ts'
import type { Running } from './serving.ts'
import { checkUnclaimed, whileClaimed } from './store/claim.ts'
import { type Address, clientsAddress, copyAnew, isUnfinished, type Joined, joinCluster } from './store/copy.ts'
import { loadRangeGroups } from './store/stored-log.ts'

const COPY_TRIES = 5
const COPY_AGAIN_MS = 1000

export function isClusterFolder(folder: string): boolean {
  const identity = readIdentity(folder)
  return identity !== undefined && identity.isAlone !== true
}

const firstIdentity = (name: string): Identity => ({
  cluster: randomUUID(),
  id: 1,
  name,
  secret: randomBytes(32).toString('hex'),
  port: 0,
  addedAt: Date.now(),
})

export const newcomerOf = (
  { address, clusterPort, network, region, isForReads, isWitness }: NodeOptions,
  name: string,
) => ({
  name,
  address,
  port: clusterPort,
  version: VERSION,
  ...(network && { host: network.host }),
  ...(region && { region }),
  ...(isForReads && { isForReads: true as const }),
  ...(isWitness && { isWitness: true as const }),
})

/** A running server becomes the first node of a new cluster; its sessions go on. */
export async function foundAround(options: NodeOptions, engine: Engine, running: Running): Promise<Node> {
  const node = new Node(options, firstIdentity(readIdentity(options.folder)?.name ?? options.name), engine)
  await node.adopt(running)
  return node
}

export async function openClusterNode(options: NodeOptions): Promise<Node> {
  const { folder, token } = options
  const known = readIdentity(folder)
  if (known !== undefined) checkUnclaimed(folder)
  const name = known?.name ?? options.name
  // The last node of a cluster begins a new one, whatever it once joined as.
  const primary = known?.isAlone === true ? undefined : options.primary
  let identity = isClusterFolder(folder) ? readIdentity(folder) : undefined
  const isNew = identity === undefined
  let joined: Joined | undefined
  using held = new DisposableStack()
  if (identity === undefined && primary !== undefined) {
    if (existsSync(folder) && readdirSync(folder).some((entry) => entry !== 'lost+found'))
      throw new ConfigError(`${folder} holds something else: a new replica wants an empty folder`)
    const { port } = held.use(reservePort(options.clusterPort, options.clientPorts, options.network?.listen))
    const newcomer = { ...newcomerOf(options, name), port, takesSystem: true as const }
    try {
      joined = await joinCluster(primary, newcomer, folder, token ?? options.keys)
      identity = joined.identity
    } catch (error) {
      // It is a member already, and only its copy was broken off.
      identity = isUnfinished(folder) ? readIdentity(folder) : undefined
      if (identity === undefined) throw error
      options.log.warn(`${(error as Error).message}; trying again`)
    }
  }
  let isCopy = isNew && primary !== undefined
  if (isUnfinished(folder) && identity !== undefined && joined?.system === undefined) {
    const sources = [primary, identity.copiesFrom].filter((source) => source !== undefined)
    if (sources.length === 0)
      throw new ConfigError(
        `the copy of the primary in ${folder} is not whole: start this node with --mode replica --primary`,
      )
    const secret = Buffer.from(identity.secret, 'hex')
    await whileClaimed(folder, () => finishCopy(options, sources, secret))
    isCopy = true
  }
  if (isCopy) options.takeCopiedSettings()
  const engine = options.openEngine()
  let node: Node | undefined
  try {
    if (joined?.system !== undefined) {
      await (await loadRangeGroups()).beginWithSystem(engine, joined.system)
      await rm(join(folder, UNFINISHED))
      await syncPath(folder)
      options.log.info('this node begins with range 1, and copies the others as it is given them')
    }
    identity ??= firstIdentity(name)
    node = new Node(options, identity, engine)
    await node.start(isNew, isCopy, joined?.snapshot)
    return node
  } catch (error) {
    // A server ends now. A program may try again, and would find the store taken.
    if (options.isProgram) await (node === undefined ? engine.close() : node.close(0))
    throw error
  }
}

/** A change of the primary breaks a copy off: the next one gives the rest. */
async function finishCopy(
  { folder, network, log }: NodeOptions,
  [named, other]: readonly Address[],
  secret: Buffer,
): Promise<void> {
  for (let tries = 1; ; tries++) {
    const primary = await clientsAddress(named!).catch((error: unknown) =>
      other === undefined || isDeepStrictEqual(named, other) ? Promise.reject(error) : clientsAddress(other),
    )
    try {
      return await copyAnew(primary, folder, secret, network !== undefined)
    } catch (error) {
      if (!(error instanceof ConfigError) || tries === COPY_TRIES) throw error
      log.warn(`${error.message}; trying again`)
      await sleep(COPY_AGAIN_MS)
    }
  }
}
