/**
 * The only place that names a topology. A single node is one range with a log of one; a primary and its replicas keep the
 * range's log together; a distributed cluster keeps a log for each of its ranges:
 *
 *     engine (RocksDB) → log of one, range → kv → database → (serve.ts) listener
 *     engine (RocksDB) → Raft group, range → kv → database → (serve.ts) listener
 *     engine (RocksDB) → a Raft group for each range, router, range → kv → database → (serve.ts) listener
 */

import { existsSync, mkdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { isIPv6 } from 'node:net'
import { hostname, userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { type EmbeddedDatabase, openDatabase, prepareForQueries } from '../sql/embedded/database.ts'
import { registerForeignTables } from '../sql/foreign/foreign.ts'
import { parserReady } from '../sql/parser/parser.ts'
import { type Cluster, cutStore } from '../sql/session/nodes/cluster.ts'
import { isAlone } from '../sql/session/scheduler.ts'
import { type Layer, OF_MEANING, SessionSettings } from '../sql/session/settings/settings.ts'
import { sqlError } from '../sql/types/error.ts'
import { GraphPool } from '../sql/vector/graph/pool.ts'
import { openGraphs } from '../sql/vector/graphs.ts'
import type { Graphs } from '../sql/vector/index-graph.ts'
import { linkersOf } from '../sql/vector/settings.ts'
import { COLUMN_FAMILIES, EngineError } from '../storage/engine/engine.ts'
import { exchangeable } from '../storage/engine/exchangeable.ts'
import { checkDataFile, openRocksEngine, type RocksEngine } from '../storage/engine/rocksdb.ts'
import { systemClock } from '../storage/keys/clock.ts'
import { hasDirectory } from '../storage/kv/cuts.ts'
import type { Kv } from '../storage/kv/kv.ts'
import { openKv } from '../storage/kv/open-kv.ts'
import { openLocalLog } from '../storage/range/local-log.ts'
import { BackupMarks, MARKS_FILE } from './backup-marks.ts'
import type { ThreadLine } from './cluster/far/messages.ts'
import type { Contact } from './cluster/members/contact.ts'
import { readIdentity } from './cluster/members/identity.ts'
import { warnOfStrangePrimary } from './cluster/members/named-primary.ts'
import type { Node } from './cluster/node.ts'
import { foundAround, isClusterFolder, openClusterNode } from './cluster/open-node.ts'
import type { NodeOptions } from './cluster/options.ts'
import { type Shape, shapeOf } from './cluster/shapes/shape.ts'
import { Steering } from './cluster/shapes/steering.ts'
import { Switchboard } from './cluster/shapes/switchboard.ts'
import { checkUnclaimed } from './cluster/store/claim.ts'
import { leaveStoredLog } from './cluster/store/stored-log.ts'
import { type Config, ConfigError, hostsOf, isLoopback, StoreLockedError, systemFileOf } from './config/config.ts'
import type { ServerConfiguration } from './config/configuration.ts'
import { realPathOf } from './config/real-path.ts'
import { connectForeign } from './foreign-link.ts'
import { limitLog } from './limits/log-limit.ts'
import { memoryLeft } from './limits/memory.ts'
import type { Log } from './monitoring/log.ts'
import { watchLogFile } from './monitoring/log-file.ts'
import { PASSING, writingTeller } from './monitoring/writing.ts'
import { Bundle } from './pgwire/bundle.ts'
import { readTls, type Topology } from './serve.ts'
import { hasArrivals, hasStack, senderIdleMs, serveArrivals, useSpareCore } from './socket-pump.ts'
import { freeCoresMeter } from './threads/cores.ts'
import { hearThreadsNow, threadsHaveRest } from './threads/reports.ts'
import { workerThreads } from './threads/workers.ts'

export async function openTopology(said: Config, log: Log, configuration: ServerConfiguration): Promise<Topology> {
  const config = { ...said, data: realPathOf(said.data) }
  registerForeignTables(connectForeign)
  // It is warmed while the store opens.
  await parserReady
  const switchboard = new Switchboard((name) => new SessionSettings(configuration).show(name))
  const steering: Steering = new Steering({
    switchboard,
    log,
    isCareless: config.insecureListen,
    isNamed: config.name !== undefined,
    nodeOptions: () => nodeOptions(config, log, configuration, steering),
    openAlone: () => openSingleNode(config, log, configuration, steering),
  })
  if (config.threads > 1) useSpareCore(freeCoresMeter(senderIdleMs))
  // A folder remembers its cluster, whatever it is started with.
  const identity = readIdentity(config.data)
  steering.name = identity?.name
  let members: readonly Contact[] = identity?.apart?.members ?? []
  if (identity?.apart !== undefined) {
    try {
      await (await steering.helm()).resume(identity)
    } catch (error) {
      // A program may try again, and would find the store taken.
      if (config.isProgram === true && steering.isOpen) await steering.close(0)
      throw error
    }
  } else if (config.mode !== undefined || isClusterFolder(config.data)) {
    const node = await openMember(config, log, configuration, steering)
    steering.shape = shapeOf(node)
    members = node.contacts
    if (node.agreement.apart !== undefined) (await steering.helm()).part(node.agreement.apart)
  } else steering.shape = await steering.options.openAlone()
  if (identity === undefined && switchboard.trustedTables('alopex_sync', 'apart').length > 0)
    await (await steering.helm()).leavePeers()
  if (identity !== undefined && config.primary !== undefined)
    void warnOfStrangePrimary(steering.options.nodeOptions(), identity, members)
  steering.onTls = () => configuration.reload()
  const { consistency, consistencyNodes } = config
  if (consistency !== undefined)
    import('./cluster/shapes/first-consistency.ts')
      .then(({ setFirstConsistency }) => setFirstConsistency(steering, consistency, consistencyNodes))
      .catch((error: Error) => log.error(`the consistency could not be set to "${consistency}": ${error.message}`))
  return {
    database: switchboard,
    steering,
    get tls() {
      return steering.shape.tls
    },
    // Between two shapes the store may be closed.
    flush: async () => (steering.writes === 'none' ? undefined : await steering.shape.flush?.()),
    close: (graceMs) => steering.close(graceMs),
  }
}

/** Each has a context in the memory of every graph. */
const GRAPH_THREADS_MAX = 16

type OpenDatabase = (
  kv: Kv,
  cluster?: Cluster,
  openLine?: () => ThreadLine | undefined,
  foundCluster?: () => Promise<Cluster>,
) => Promise<EmbeddedDatabase>

function databaseOpener(
  config: Config,
  configuration: ServerConfiguration,
  path: string,
  steering: Steering,
): OpenDatabase {
  const { log } = steering.options
  const spillFolder = config.tempDir === undefined ? path : resolve(config.tempDir)
  return async (kv, cluster, openLine, foundCluster) => {
    // For the project's tests alone: every table is cut as it is written.
    const rangeRows = Number(process.env.ALOPEX_TEST_RANGE_ROWS ?? 0)
    if (rangeRows > 0 && (cluster === undefined || (cluster.distribution !== undefined && !cluster.isReplica)))
      (await import('../storage/kv/tiny-ranges.ts')).cutAsWritten(kv, rangeRows, () => cluster?.nodes().length ?? 0)
    return await openDatabase(kv, {
      osUser: systemUser(),
      settings: cluster?.isReplica === true ? ofReplica(configuration, cluster) : configuration,
      configuration,
      firstPassword: config.firstPassword,
      spillFolder,
      threads: config.threads === 1 ? undefined : workerThreads(config.threads - 1, { path, spillFolder }, openLine),
      log,
      arrivals: {
        waiting: () => Bundle.hasRest() || threadsHaveRest() || hasArrivals(),
        serve() {
          const isRoomy = hasStack()
          if (isRoomy === false) return
          Bundle.serveRest()
          serveArrivals()
          if (isRoomy === true) hearThreadsNow()
        },
      },
      vectorFolder: join(path, 'vector'),
      vectorGraphs: graphsOf(config, configuration),
      ...(cluster === undefined ? {} : { cluster }),
      foundCluster,
      steering,
      backups: {
        // Emptied at each start, so by a name that nobody gives to what they keep.
        folder: join(path, 'checkpoints.tmp'),
        store: readFileSync(join(path, 'IDENTITY'), 'utf8').trim(),
        marks: (steering.marks ??= new BackupMarks(join(path, MARKS_FILE), kv)),
        settings: systemFileOf(path),
        checkFile: checkDataFile,
      },
    })
  }
}

const graphsOf = ({ threads }: Config, configuration: ServerConfiguration, spare?: () => number): Graphs =>
  openGraphs(
    new GraphPool(Math.min(threads, GRAPH_THREADS_MAX), () => linkersOf(new SessionSettings(configuration))),
    spare,
  )

const ofReplica = (configuration: ServerConfiguration, cluster: Cluster): Iterable<Layer> => ({
  *[Symbol.iterator]() {
    yield* configuration
    if (cluster.distribution !== undefined) return
    yield* cluster.primarySettings
    yield ['in_hot_standby', 'on', { source: 'override' }]
  },
})

function openMember(config: Config, log: Log, configuration: ServerConfiguration, steering: Steering): Promise<Node> {
  const path = config.data
  const isReplica = config.mode !== undefined && config.mode !== 'primary' && config.mode !== 'cluster'
  if (isReplica && config.primary === undefined && !isClusterFolder(path))
    throw new ConfigError('a new replica wants to know its primary: --primary host:port')
  return openClusterNode(nodeOptions(config, log, configuration, steering))
}

function nodeOptions(config: Config, log: Log, configuration: ServerConfiguration, steering: Steering): NodeOptions {
  const path = config.data
  if (config.port === 0) throw new ConfigError('a node of a cluster wants a port that stays: --port')
  const known = config.isProgram === true ? readIdentity(path)?.clientPort : undefined
  const { network, host, port } = placeOf({ ...config, port: known ?? config.port })
  return {
    folder: path,
    name: config.name ?? `${hostname()}:${config.port}`,
    address: `${isIPv6(host) ? `[${host}]` : host}:${port}`,
    isProgram: config.isProgram === true,
    network,
    region: config.region,
    clusterPort: config.clusterPort,
    clientPorts: [config.port, config.httpPort, config.grpcPort, config.metricsPort].filter(
      (each) => typeof each === 'number',
    ),
    token: config.token,
    keys: config.tlsCa === undefined ? undefined : readTls(config),
    primary: config.mode === 'primary' ? undefined : config.primary,
    isForReads: config.mode === 'read-replica',
    isWitness: config.mode === 'witness',
    isDistributed: config.mode === 'cluster',
    replication: config.replication,
    timing: config.timing,
    log,
    openEngine: (folder = path) => openStore(folder, config, log),
    openDatabase: databaseOpener(config, configuration, path, steering),
    openGraphs: () => graphsOf(config, configuration, memoryLeft),
    switchboard: steering.options.switchboard,
    endpoint: () => steering.endpoint,
    part(apart) {
      // One that is still starting is seen to after that.
      if (steering.isOpen) void steering.helm().then((helm) => helm.part(apart))
    },
    setting: (name) => new SessionSettings(configuration).get(name),
    meaning() {
      const own = new SessionSettings(configuration)
      return Object.fromEntries(Array.from(OF_MEANING, (name) => [name, own.get(name)]))
    },
    settingsChanged: () => configuration.tellChanged(),
    takeCopiedSettings: () => configuration.takeCopied(),
    clusterTimeoutMs: () => new SessionSettings(configuration).number('alopex.cluster_timeout'),
    diskTimeoutMs: () => new SessionSettings(configuration).number('alopex.disk_timeout'),
    aloneTimeoutMs: () => new SessionSettings(configuration).number('alopex.alone_timeout'),
    replicaReadMs: () => new SessionSettings(configuration).number('alopex.max_replica_read'),
    syncTimeoutMs: () => new SessionSettings(configuration).number('alopex.sync_timeout'),
  }
}

/** Where others reach this node. What is to be reached from elsewhere is so for nodes and clients alike. */
function placeOf({ host, port, advertise }: Config): {
  readonly host: string
  readonly port: number
  readonly network: { readonly listen: string; readonly host: string } | undefined
} {
  const hosts = hostsOf(host)
  const own = hosts.find((each) => !isLoopback(each)) ?? hosts[0] ?? '127.0.0.1'
  const listen = ['*', '0.0.0.0', '::'].includes(own) ? '*' : own
  const at = advertise ?? { host: listen === '*' ? hostname() : own, port }
  return { ...at, network: advertise === undefined && isLoopback(own) ? undefined : { listen, host: at.host } }
}

async function openSingleNode(
  config: Config,
  log: Log,
  configuration: ServerConfiguration,
  steering: Steering,
): Promise<Shape> {
  const path = config.data
  let founding: Promise<Node> | undefined
  // A member of a cluster has other nodes to listen to.
  const engine = openStore(path, config, log, () => founding === undefined && isAlone())
  try {
    if (hasDirectory(engine)) (await import('./cluster/store/whole.ts')).checkWhole(engine, path)
    if (readIdentity(path) === undefined) await leaveStoredLog(engine)
    const store = exchangeable(engine)
    const kv = await openKv(store.engine, { clock: systemClock, openLog: openLocalLog(engine), memoryLeft })
    const { switchboard } = steering.options
    let node: Node | undefined
    let tls: Topology['tls']
    const found = async (): Promise<Node> => {
      if (steering.writes !== 'all') throw new ConfigError('nodes cannot be added while the consistency is "ap"')
      if (kv.cuts.isCut) throw cutStore()
      node = await foundAround(nodeOptions(config, log, configuration, steering), engine, { kv, database, store })
      tls = node.credentials
      // The listener takes the node's certificate.
      if (tls !== undefined) configuration.reload()
      return node
    }
    const failed = (error: unknown): never => {
      founding = undefined
      throw error instanceof ConfigError ? sqlError('55000', error.message) : error
    }
    const open = databaseOpener(config, configuration, path, steering)
    const foundOnce = (): Promise<Node> => (founding ??= found().catch(failed))
    const database: EmbeddedDatabase = await open(kv, undefined, () => node?.openLine(), foundOnce)
    let wasEmpty: boolean | undefined
    switchboard.current = database
    return {
      database: switchboard,
      get tls() {
        return tls
      },
      get node() {
        return node
      },
      found: foundOnce,
      isEmpty: () => wasEmpty ?? (founding === undefined && database.isEmpty()),
      flush: () => (node === undefined && !isBehind(engine) ? engine.flush() : Promise.resolve()),
      async close(graceMs) {
        await Promise.allSettled([founding])
        if (node !== undefined) return node.close(graceMs)
        await database.close(graceMs)
        if (steering.writes === 'none') wasEmpty = database.isEmpty()
        await kv.close()
        await engine.close()
      },
    }
  } catch (error) {
    await engine.close()
    throw error
  }
}

/** RocksDB holds a flush back from 20 on, until compactions have caught up: on a full disk, for ever. */
const NEW_FILES_MAX = 16

const isBehind = (engine: RocksEngine): boolean =>
  COLUMN_FAMILIES.some((family) => Number(engine.property(family, 'rocksdb.num-files-at-level0')) >= NEW_FILES_MAX)

/** In a container the process's uid may have no name: then only the superusers that are always there are made. */
function systemUser(): string {
  try {
    return userInfo().username
  } catch (error) {
    if ((error as { code?: string }).code !== 'ERR_SYSTEM_ERROR') throw error
    return 'alopex'
  }
}

/** With its parents. Node's own `recursive` never returns where the file system answers ENOENT to mkdir, as /proc does. */
function makeFolder(path: string): void {
  try {
    mkdirSync(path, 0o700)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EEXIST' && statSync(path).isDirectory()) return
    const parent = dirname(path)
    if (code !== 'ENOENT' || existsSync(parent)) throw error
    makeFolder(parent)
    mkdirSync(path, 0o700)
  }
}

/** shared_buffers: blocks of 8 KiB. */
function cacheBytes({ settings }: Config): number {
  return Number(new SessionSettings(settings).get('shared_buffers')) * 8192
}

function openStore(path: string, config: Config, log: Log, hasTime?: () => boolean): RocksEngine {
  try {
    makeFolder(path)
  } catch (error) {
    throw new ConfigError(`could not make the folder ${path}: ${(error as Error).message}`)
  }
  checkUnclaimed(path)
  try {
    // For the power-cut rig's control run alone: it must see commits lost, or it would not see them with fsync either.
    const unsafeNoSync = process.env.ALOPEX_UNSAFE_NO_SYNC === '1'
    const engine = openRocksEngine({
      path,
      owns: true,
      cacheBytes: cacheBytes(config),
      unsafeNoSync,
      hasTime,
      meanwhile: prepareForQueries,
      onWriting: writingTeller(path, log),
    })
    void watchLogFile(engine, realpathSync(path), log)
    void limitLog(engine, path, Number(new SessionSettings(config.settings).get('max_wal_size')), log)
    return engine
  } catch (error) {
    if (error instanceof EngineError && error.reason === 'locked') {
      throw new StoreLockedError(`the store in ${path} is open in another process`)
    }
    if (error instanceof EngineError)
      throw new ConfigError(`could not open the store in ${path}: ${PASSING[error.reason] ?? error.message}`)
    throw error
  }
}
