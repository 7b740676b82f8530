/**
 * The life of a server process: open what is behind the socket, listen, say so in one line, stop when told to.
 *
 *     SIGTERM, SIGINT   accept no more, let running statements finish (10 s), write the log out, close the store, exit 0; a second one exits at once
 *     SIGHUP            read the configuration, HBA and TLS files again
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { Database } from '../sql/session/session.ts'
import { SessionSettings } from '../sql/session/settings/settings.ts'
import { zoneRules } from '../sql/types/datetime/zones.ts'
import { defaultRules, HbaError, type HbaRule, parseHba } from './auth/hba.ts'
import type { Steering } from './cluster/shapes/steering.ts'
import { type Config, ConfigError, hostsOf } from './config/config.ts'
import { ServerConfiguration } from './config/configuration.ts'
import { realPathOf } from './config/real-path.ts'
import {
  clientsMax,
  doorSocketsMax,
  lookAround,
  type Surroundings,
  warnOfAccess,
  warnOfSettings,
  warnOfSurroundings,
  warnOfVariables,
} from './config/warnings.ts'
import { openDoors } from './doors/doors.ts'
import { listenAll, listenForMetrics } from './listening/addresses.ts'
import { createListener, type ListenAddress, type Listener } from './listening/listener.ts'
import { type Host, receiveVisitors, takeOver } from './listening/visitors.ts'
import { beginLinesWith, createLog, type Log } from './monitoring/log.ts'
import type { TlsFiles } from './pgwire/tls-channel.ts'
import { watchSubscriptions } from './transfer/changes/watch.ts'

/** How long running statements have to finish. */
const GRACE_MS = 10_000

/** From the signal to the end of the process, at most: supervisors kill after 30 s or more (systemd 90). */
const STOP_MS = 25_000

/** What is behind the socket. */
export interface Topology {
  /** Writes out what only the store's log holds, so that the next start has nothing to replay. */
  readonly flush?: () => Promise<void>
  readonly database: Database
  /** For clients, where the user has given no certificate. */
  readonly tls?: TlsFiles | undefined
  readonly steering?: Steering
  close(graceMs: number): Promise<void>
}
export type OpenTopology = (config: Config, log: Log, configuration: ServerConfiguration) => Promise<Topology>

/** Resolves once the server is ready. Throws ConfigError for what the user can put right; the caller prints it. */
export async function serve(config: Config, version: string, open: OpenTopology): Promise<void> {
  const log = createLog(config.logLevel)
  const configuration = new ServerConfiguration(config, log)
  const setPrefix = (): void => beginLinesWith(new SessionSettings(configuration).get('log_line_prefix'))
  setPrefix()
  configuration.follow(setPrefix)
  const runs = handleSignals(configuration, log)
  const hba = readHba(config)
  const tls = readTls(config)
  warnOfOldZones(log)
  const topology = await takeOver(resolve(config.data), log, () => open(config, log, configuration))
  const around = existsSync(config.data) ? lookAround(config.data) : undefined
  let listener: Listener
  let addresses: readonly ListenAddress[]
  let doors: readonly string[]
  try {
    const connectionsMax = around === undefined ? undefined : clientsMax(around.openFilesMax)
    const { database } = topology
    listener = withTls(config, () => createListener({ database, log, hba, tls: tls ?? topology.tls, connectionsMax }))
    addresses = await listenAll(listener, config, topology.database)
    const tcp = addresses.find((address) => 'port' in address)
    if (tcp !== undefined && config.port === 0) configuration.listens(tcp.port)
    await listenForMetrics(config, topology.database, log)
    const socketsMax = doorSocketsMax(around?.openFilesMax ?? Number.POSITIVE_INFINITY)
    doors = await openDoors({
      config,
      version,
      database,
      listener,
      log,
      addresses,
      socketsMax,
      steering: topology.steering,
    })
  } catch (error) {
    await topology.close(0)
    throw error
  }
  configuration.files = {
    'the HBA rules': (next) => listener.takeRules(readHba({ ...next, hba: config.hba })),
    'the TLS certificates'(next) {
      const tls = readTls(next)
      withTls(next, () => listener.takeKeys(tls ?? topology.tls))
    },
  }
  runs({ listener, topology, visitors: receiveVisitors(realPathOf(config.data), topology.database, log) })
  watchSubscriptions(topology.database, log)
  warn(config, topology.database, hba, around, log)
  process.stdout.on('error', (error) => log.warn(`could not write to standard output: ${error.message}`))
  process.stdout.write(`${readyLine(config, version, addresses, doors)}\n`)
}

function warn(
  config: Config,
  database: Database,
  rules: readonly HbaRule[],
  around: Surroundings | undefined,
  log: Log,
): void {
  const connectionsMax = Number.parseInt(database.setting('max_connections'), 10)
  const warnings = [
    ...warnOfVariables(process.env),
    ...warnOfSettings(config),
    ...warnOfAccess({ config, rules, superusers: database.superusers(), uid: process.getuid?.() }),
    ...(around === undefined ? [] : warnOfSurroundings(around, connectionsMax)),
  ]
  for (const warning of warnings) log.warn(warning)
}

/** Governments change their clocks several times a year; what came with Node.js learns of it only with a new Node.js. */
function warnOfOldZones(log: Log): void {
  const { folder, release } = zoneRules()
  if (folder !== undefined) return
  log.warn(
    `no time zone files found (package tzdata, or TZDIR): using those of Node.js, release ${release ?? 'unknown'}`,
  )
}

/** OpenSSL does not say which file it means. */
function withTls<T>({ tlsCert, tlsKey, tlsCa }: Config, use: () => T): T {
  try {
    return use()
  } catch (error) {
    throw new ConfigError(
      `could not use the TLS certificate ${tlsCert} and the key ${tlsKey}${tlsCa === undefined ? '' : ` with ${tlsCa}`}: ${(error as Error).message}`,
    )
  }
}

function readHba(config: Config): readonly HbaRule[] {
  if (config.hba === undefined) return defaultRules(config.insecureListen)
  try {
    const rules = parseHba(readFileSync(config.hba, 'utf8'), config.hba)
    // Such as one that is being written: nobody could connect.
    if (rules.length === 0) throw new HbaError(`${config.hba} contains no entries`)
    return rules
  } catch (error) {
    if (error instanceof HbaError) throw new ConfigError(error.message)
    throw new ConfigError(`could not read ${config.hba}: ${(error as Error).message}`)
  }
}

export function readTls(config: Config): TlsFiles | undefined {
  if (config.tlsCert === undefined || config.tlsKey === undefined) return undefined
  try {
    const authorities = config.tlsCa === undefined ? undefined : readFileSync(config.tlsCa)
    return { certificate: readFileSync(config.tlsCert), key: readFileSync(config.tlsKey), authorities }
  } catch (error) {
    throw new ConfigError(`could not read the TLS certificates or key: ${(error as Error).message}`)
  }
}

function readyLine(
  config: Config,
  version: string,
  addresses: readonly ListenAddress[],
  doors: readonly string[],
): string {
  const printed = addresses.map((address) =>
    'path' in address
      ? address.path
      : `${address.host.includes(':') ? `[${address.host}]` : address.host}:${address.port}`,
  )
  return `Alopex ${version} is ready on ${[printed.join(', '), ...doors].join('; ')}. Connect with: psql ${wayTo(config, addresses[0]!)} -U alopex -d alopex`
}

function wayTo({ host, port }: Config, first: ListenAddress): string {
  if ('path' in first) return `-h ${dirname(first.path)} -p ${port}`
  const named = hostsOf(host)[0]!
  return `-h ${['*', '0.0.0.0', '::'].includes(named) ? 'localhost' : named} -p ${first.port}`
}

interface Running {
  readonly listener: Listener
  readonly topology: Topology
  readonly visitors: Host
}

/** From the first moment on: a container's first process does not even end by SIGTERM where nothing handles it. */
function handleSignals(configuration: ServerConfiguration, log: Log): (running: Running) => void {
  let running: Running | undefined
  let stopping = false
  // The files are read before the store opens, which may take long.
  let isReloadDue = false
  const stop = (signal: string): void => {
    if (stopping) {
      log.warn(`${signal} again: stopping at once`)
      process.exit(1)
    }
    stopping = true
    log.info(`${signal}: stopping`)
    if (running === undefined) process.exit(0)
    const { listener, topology, visitors } = running
    // Whatever hangs: an operator's stop is one. Nothing is lost, commits are on the disk. A thread that hangs would also hold up exit().
    setTimeout(() => {
      log.fatal(`the store could not be closed in ${STOP_MS / 1000} s: stopping without`)
      process.kill(process.pid, 'SIGKILL')
    }, STOP_MS).unref()
    Promise.all([listener.close(GRACE_MS), visitors.close(GRACE_MS)])
      .then(() =>
        topology.flush?.().catch((error: Error) => log.warn(`the next start will replay the log: ${error.message}`)),
      )
      .then(() => topology.close(0))
      .then(
        () => process.exit(0),
        (error: unknown) => {
          log.fatal({ err: error }, 'could not close the store in good order')
          process.exit(1)
        },
      )
  }
  process.on('SIGTERM', stop)
  process.on('SIGINT', stop)
  process.on('SIGHUP', () => {
    if (running === undefined) isReloadDue = true
    else configuration.reload()
  })
  // Node.js would open its debugger, which asks no user of the machine who they are.
  process.on('SIGUSR1', () => log.info('SIGUSR1 is ignored'))
  const die = (error: unknown): void => {
    log.fatal({ err: error }, 'the server stops because of an error that nothing handled')
    process.exit(1)
  }
  process.on('uncaughtException', die)
  // Somebody's statement has left a promise behind: its session hears of the error by other ways, or not at all; the others go on.
  process.on('unhandledRejection', (error) =>
    log.error({ err: error }, 'a promise was rejected that nobody waited for'),
  )
  return (started) => {
    running = started
    if (isReloadDue) configuration.reload()
  }
}
