/**
 * What the server was told: flags over environment (ALOPEX_…) over ALTER SYSTEM over the configuration file over defaults. Every
 * option is one row of OPTIONS and has the same name in all of them; settings of the SQL level (`-c name=value`) are a table apart.
 *
 *     --log-level debug        ALOPEX_LOG_LEVEL=debug        log-level = "debug"        # alopex.toml
 *     -c work_mem=64MB                                       [settings]
 *                                                            work_mem = "64MB"
 */
import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join, resolve } from 'node:path'
import { Command, CommanderError, Option } from 'commander'
import { parse as parseToml, TomlError } from 'smol-toml'
import type { Timing } from '../../replication/raft/timing.ts'
import { isRegionName, REGION_NAMES } from '../../sql/catalog/descriptors/placement-options.ts'
import type { ReplicationPolicy } from '../../sql/session/nodes/cluster.ts'
import { AGREED_PARAMETER } from '../../sql/session/settings/cluster.ts'
import type { Place } from '../../sql/session/settings/settings.ts'
import { LOG_LEVELS, type LogLevel } from '../monitoring/log.ts'
import { AUTO_THREADS_MAX, autoThreads, THREADS_MAX } from '../threads/cores.ts'
import { errorOf, POLICY_OF_LEVEL, settingsOf, TABLES, timingOf } from './config-tables.ts'

/** Told wrongly: a line for the user about each mistake, exit code 1. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}

/** Reads one thing; a mistake is noted, and the others are read all the same. */
type Attempt = <T>(read: () => T) => T | undefined

const noting =
  (mistakes: string[]): Attempt =>
  (read) => {
    try {
      return read()
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      mistakes.push(error.message)
      return undefined
    }
  }

/** The store is open in another process. */
export class StoreLockedError extends ConfigError {}

interface OptionRow {
  readonly name: string
  readonly kind: 'text' | 'port' | 'count' | 'flag' | 'level' | 'mode'
  readonly argument?: string
  readonly help: string
}

const OPTIONS = [
  { name: 'port', kind: 'port', argument: 'port', help: 'TCP port (5432)' },
  {
    name: 'host',
    kind: 'text',
    argument: 'address',
    help: 'addresses to listen on, with commas between; * for all (127.0.0.1)',
  },
  { name: 'data', kind: 'text', argument: 'folder', help: 'where the store is (./data)' },
  {
    name: 'temp-dir',
    kind: 'text',
    argument: 'folder',
    help: "where large sorts and joins spill (the store's folder)",
  },
  { name: 'socket-dir', kind: 'text', argument: 'folder', help: 'also listen on a Unix socket in this folder' },
  { name: 'log-level', kind: 'level', argument: 'level', help: `${LOG_LEVELS.join(', ')} (info)` },
  { name: 'tls-cert', kind: 'text', argument: 'file', help: 'certificate chain, PEM: TLS is offered' },
  { name: 'tls-key', kind: 'text', argument: 'file', help: "the certificate's private key, PEM" },
  { name: 'tls-ca', kind: 'text', argument: 'file', help: 'authorities whose certificates clients may show, PEM' },
  { name: 'hba', kind: 'text', argument: 'file', help: 'who may connect and how, as pg_hba.conf' },
  { name: 'metrics-port', kind: 'port', argument: 'port', help: 'figures for Prometheus, at /metrics on this port' },
  {
    name: 'http-port',
    kind: 'port',
    argument: 'port',
    help: 'HTTP on this port, or off (7475 or the next free one, on loopback)',
  },
  {
    name: 'grpc-port',
    kind: 'port',
    argument: 'port',
    help: 'gRPC on this port, or off (7476 or the next free one, on loopback)',
  },
  { name: 'max-connections', kind: 'count', argument: 'number', help: 'sessions at most (100)' },
  {
    name: 'threads',
    kind: 'count',
    argument: 'number',
    help: `threads that run queries, ${THREADS_MAX} at most; auto: one a core, ${AUTO_THREADS_MAX} at most (auto)`,
  },
  {
    name: 'mode',
    kind: 'mode',
    argument: 'mode',
    help: 'primary: takes replicas; replica, read-replica: has what a primary has; witness: votes alone; cluster: begins a cluster of ranges',
  },
  { name: 'primary', kind: 'text', argument: 'host:port', help: 'where a new replica finds its primary' },
  {
    name: 'replication',
    kind: 'text',
    argument: 'policy',
    help: 'what a new cluster waits for before it answers a commit: sync, semi-sync or async (semi-sync)',
  },
  {
    name: 'consistency',
    kind: 'text',
    argument: 'cp|ap',
    help: 'what a new cluster switches to: cp, no write while a node is out of reach; ap, every node writes',
  },
  { name: 'consistency-nodes', kind: 'count', argument: 'number', help: 'it does so when it has so many nodes (2)' },
  {
    name: 'name',
    kind: 'text',
    argument: 'name',
    help: "what the other nodes call this one (the machine's name and port)",
  },
  {
    name: 'region',
    kind: 'text',
    argument: 'name',
    help: 'where this node stands: copies of a range go to different ones',
  },
  {
    name: 'advertise',
    kind: 'text',
    argument: 'host[:port]',
    help: 'where nodes and clients of other machines reach this node (--host)',
  },
  { name: 'cluster-port', kind: 'port', argument: 'port', help: 'where other nodes reach this one (any free port)' },
  { name: 'token', kind: 'text', argument: 'token', help: 'lets a new replica in: alopex-cli replication add' },
  { name: 'password-file', kind: 'text', argument: 'file', help: 'a first password for superusers that have none' },
  { name: 'insecure-listen', kind: 'flag', help: 'listen beyond this machine without TLS' },
] as const satisfies readonly OptionRow[]

const MODES = ['primary', 'replica', 'read-replica', 'witness', 'cluster'] as const

export interface Config {
  /** No server, but the library in somebody's program: nothing listens on `port`. */
  readonly isProgram?: boolean
  readonly port: number
  readonly host: string
  readonly data: string
  readonly tempDir: string | undefined
  readonly socketDir: string | undefined
  readonly logLevel: LogLevel
  readonly tlsCert: string | undefined
  readonly tlsKey: string | undefined
  readonly tlsCa: string | undefined
  readonly hba: string | undefined
  readonly insecureListen: boolean
  readonly metricsPort: number | undefined
  /** undefined: none was asked for. */
  readonly httpPort: number | 'off' | undefined
  readonly grpcPort: number | 'off' | undefined
  /** With the one that has the sessions. */
  readonly threads: number
  readonly mode: (typeof MODES)[number] | undefined
  readonly primary: { readonly host: string; readonly port: number } | undefined
  readonly replication: ReplicationPolicy | undefined
  readonly consistency: 'cp' | 'ap' | undefined
  readonly consistencyNodes: number
  readonly timing: Timing | undefined
  readonly name: string | undefined
  readonly region: string | undefined
  readonly advertise: { readonly host: string; readonly port: number } | undefined
  readonly clusterPort: number | undefined
  readonly token: string | undefined
  /** For superusers that have none. */
  readonly firstPassword: string | undefined
  /** Server-level settings for the database, by name. */
  readonly settings: ReadonlyMap<string, string>
  /** Where each was set, for messages: `-c`, or a file and its line. */
  readonly settingOrigins: ReadonlyMap<string, string>
  /** The same for pg_settings, and of the options that are settings too. */
  readonly settingPlaces: ReadonlyMap<string, Place>
  /** The same question later: the files may say something else. */
  again(): Config
}

/** What ALTER SYSTEM has written, in the store's folder: a file like the configuration file. */
export const systemFileOf = (data: string): string => join(resolve(data), 'alopex.auto.toml')

const DEFAULT_CONFIG_FILE = 'alopex.toml'

/** Settings of PostgreSQL's that are options here: `-c port=5433` is `--port 5433`. */
const SAME: Readonly<Record<string, (typeof OPTIONS)[number]['name']>> = {
  port: 'port',
  listen_addresses: 'host',
  data_directory: 'data',
  unix_socket_directories: 'socket-dir',
  ssl_cert_file: 'tls-cert',
  ssl_key_file: 'tls-key',
  ssl_ca_file: 'tls-ca',
  hba_file: 'hba',
  max_connections: 'max-connections',
  [AGREED_PARAMETER]: 'replication',
}

/** A value and where it was said, for messages: --port, ALOPEX_PORT, or alopex.toml:3: port. */
interface Said {
  readonly value: string | boolean
  readonly origin: string
  readonly place: Place
}
type Raw = ReadonlyMap<string, Said>

type SettingsSaid = ReadonlyMap<string, Said & { readonly value: string }>
const COMMAND_LINE: Place = { source: 'command line' }
const ENVIRONMENT: Place = { source: 'environment variable' }

interface Source {
  readonly options: Raw
  readonly settings: SettingsSaid
}

/** What was said as a setting and is an option. An option of that name in the same place is stronger. */
function sorted(options: Raw, settings: SettingsSaid): Source {
  const optionOf = (name: string) => (Object.hasOwn(SAME, name.toLowerCase()) ? SAME[name.toLowerCase()] : undefined)
  const same = [...settings].flatMap(([name, said]) => (optionOf(name) ? [[optionOf(name)!, said] as const] : []))
  return {
    options: new Map<string, Said>([...same, ...options]),
    settings: new Map([...settings].filter(([name]) => optionOf(name) === undefined)),
  }
}

/** The last of each name, in whichever case it is written. */
const strongest = <T>(settings: readonly (readonly [string, T])[]): Map<string, T> =>
  new Map(new Map(settings.map((setting) => [setting[0].toLowerCase(), setting])).values())

const variableOf = (name: string): string => `ALOPEX_${name.toUpperCase().replaceAll('-', '_')}`
const PASSWORD = 'ALOPEX_PASSWORD'
/** All that are looked at. */
export const VARIABLES: readonly string[] = [
  ...OPTIONS.map(({ name }) => variableOf(name)),
  ...['ALOPEX_CONFIG', PASSWORD, 'ALOPEX_SOURCE_MAPS'],
]
/** Of an option that is one of PostgreSQL's settings. */
export const variableOfSetting = (name: string): string | undefined =>
  Object.hasOwn(SAME, name) ? variableOf(SAME[name]!) : undefined

/** Kubernetes tells every container where the services are: one named alopex as ALOPEX_PORT=tcp://10.0.0.7:5432. */
export const isServiceLink = (name: string, value: string): boolean =>
  /_SERVICE_(?:HOST|PORT)(?:_\w+)?$|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_\w+)?$/.test(name) ||
  /^(?:tcp|udp|sctp):\/\//.test(value)

/** A finished answer (--help, --version) to print instead of serving. */
export interface Answered {
  readonly text: string
}

/** `args` without node and the script; `openData`: at a reload, the folder that the server runs on. Throws ConfigError, which names every mistake. */
export function readConfig(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
  version: string,
  openData?: string,
): Config | Answered {
  const mistakes: string[] = []
  const config = readWhatIsRight(args, environment, version, mistakes, openData)
  if (mistakes.length > 0) throw new ConfigError(mistakes.join('\n'))
  return config
}

/** The same with the defaults in the place of what is wrong, which `mistakes` gets. */
export function readWhatIsRight(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
  version: string,
  mistakes: string[],
  openData?: string,
): Config | Answered {
  const attempt = noting(mistakes)
  const flags = parseFlags(args, version)
  if ('text' in flags) return flags
  const fromEnvironment = new Map<string, Said>()
  for (const { name } of OPTIONS) {
    const origin = variableOf(name)
    const value = environment[origin]
    if (value !== undefined && value !== '' && !isServiceLink(origin, value))
      fromEnvironment.set(name, { value, origin, place: ENVIRONMENT })
  }
  const mayLack = flags.config === undefined && environment.ALOPEX_CONFIG === undefined
  const fromFile = readFile(flags.config ?? environment.ALOPEX_CONFIG ?? DEFAULT_CONFIG_FILE, mayLack, attempt)
  const places = [flags.options, fromEnvironment, fromFile.options]
  const said = (name: (typeof OPTIONS)[number]['name']): Said | undefined =>
    places.find((options) => options.has(name))?.get(name)
  const replicaPort = ['replica', 'read-replica', 'witness'].includes(String(said('mode')?.value))
    ? said('port')?.value
    : undefined
  const data = attempt(() => text(said('data'))) ?? (replicaPort === undefined ? './data' : `./data-${replicaPort}`)
  const fromSystem = readFile(systemFileOf(openData ?? data), true, attempt)
  places.splice(2, 0, fromSystem.options)
  const settings = strongest([...fromFile.settings, ...fromSystem.settings, ...flags.settings])

  type Name = (typeof OPTIONS)[number]['name']
  const textOf = (name: Name): string | undefined => attempt(() => text(said(name)))
  // PostgreSQL's way to say "none", which ALTER SYSTEM takes.
  const pathOf = (name: Name): string | undefined =>
    said(name)?.value === '' && said(name)?.origin !== `--${name}` ? undefined : textOf(name)
  const numberOf = (name: Name, min: number, max: number): number | undefined => {
    const number = said(name)
    return number && attempt(() => integer(number, min, max))
  }
  const doorPortOf = (name: Name): Config['httpPort'] =>
    said(name)?.value === 'off' ? 'off' : numberOf(name, 0, 65_535)
  const maxConnections = numberOf('max-connections', 1, 262_143)
  if (maxConnections !== undefined)
    settings.set('max_connections', { ...said('max-connections')!, value: String(maxConnections) })
  const port = numberOf('port', 0, 65_535) ?? 5432
  const [tlsCert, tlsKey, tlsCa] = [pathOf('tls-cert'), pathOf('tls-key'), pathOf('tls-ca')]
  const ssl = [...settings.keys()].find((name) => name.toLowerCase() === 'ssl') ?? 'ssl'
  const tls = attempt(() => tlsFiles(tlsCert, tlsKey, tlsCa, settings.get(ssl)))
  settings.delete(ssl)
  const passwordFile = textOf('password-file')
  const config: Config = {
    port,
    host: said('host')?.value === '' ? '' : (textOf('host') ?? '127.0.0.1'),
    data,
    tempDir: textOf('temp-dir'),
    socketDir: pathOf('socket-dir'),
    logLevel: attempt(() => level(said('log-level'))) ?? 'info',
    ...(tls ?? { tlsCert, tlsKey, tlsCa }),
    hba: textOf('hba'),
    metricsPort: numberOf('metrics-port', 0, 65_535),
    threads: attempt(() => threads(said('threads'))) ?? autoThreads(),
    httpPort: doorPortOf('http-port'),
    grpcPort: doorPortOf('grpc-port'),
    mode: attempt(() => mode(said('mode'), said('primary'))),
    primary: attempt(() => address(said('primary'))),
    replication: attempt(() => policy(said('replication'))),
    consistency: attempt(() => consistency(said('consistency'), said('mode'))),
    consistencyNodes: numberOf('consistency-nodes', 2, 1000) ?? 2,
    timing: attempt(() => timing(fromFile.options)),
    name: textOf('name'),
    region: attempt(() => region(said('region'))),
    advertise: attempt(() => address(said('advertise'), port)),
    clusterPort: numberOf('cluster-port', 1, 65_535),
    token: textOf('token'),
    insecureListen: attempt(() => flag(said('insecure-listen'))) ?? false,
    // Its file may be gone since.
    firstPassword:
      openData !== undefined ? undefined : attempt(() => firstPassword(passwordFile, environment[PASSWORD])),
    settings: new Map([...settings].map(([name, { value }]) => [name, value])),
    settingOrigins: new Map([...settings].map(([name, { origin }]) => [name, origin])),
    settingPlaces: new Map([
      ...Object.entries(SAME).flatMap(([name, option]) => {
        const place = said(option)?.place
        return place === undefined ? [] : [[name, place] as const]
      }),
      ...[...settings].map(([name, { place }]) => [name, place] as const),
    ]),
    again: () => readConfig(args, environment, version, openData ?? data) as Config,
  }
  if (hostsOf(config.host).length === 0 && foldersOf(config.socketDir).length === 0)
    mistakes.push('there is nothing to listen on: give --host or --socket-dir')
  attempt(() => refuseOpenListen(config))
  return config
}

/** `ssl`, where it is set, has to agree: off leaves the files aside, on is nothing without them. */
function tlsFiles(
  tlsCert: string | undefined,
  tlsKey: string | undefined,
  tlsCa: string | undefined,
  ssl: Said | undefined,
): Pick<Config, 'tlsCert' | 'tlsKey' | 'tlsCa'> {
  if (ssl !== undefined && !flag(ssl)) return { tlsCert: undefined, tlsKey: undefined, tlsCa: undefined }
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw new ConfigError('--tls-cert and --tls-key go together')
  }
  if (ssl !== undefined && tlsCert === undefined)
    throw new ConfigError(`${ssl.origin} wants a certificate: --tls-cert and --tls-key`)
  if (tlsCa !== undefined && tlsCert === undefined)
    throw new ConfigError('--tls-ca wants a certificate of the server: --tls-cert and --tls-key')
  return { tlsCert, tlsKey, tlsCa }
}

function firstPassword(file: string | undefined, variable: string | undefined): string | undefined {
  if (file === undefined) return variable === '' ? undefined : variable
  let password: string
  try {
    password = readFileSync(file, 'utf8').replace(/^\ufeff|\r?\n$/g, '')
  } catch (error) {
    throw new ConfigError(`could not read the password file ${file}: ${(error as Error).message}`)
  }
  if (password === '') throw new ConfigError(`the password file ${file} is empty`)
  return password
}

interface Flags extends Source {
  readonly config: string | undefined
}

const HELP_AFTER = `
Each option can also stand in the environment (${variableOf('port')}=5433) or in the
file (port = 5433; settings under [settings]). Also in the environment:
  ALOPEX_CONFIG       the file, as --config
  ${PASSWORD}     a first password for superusers that have none
  ALOPEX_SOURCE_MAPS  1: stack traces name source lines (checkouts only)
`

function parseFlags(args: readonly string[], version: string): Flags | Answered {
  let said = ''
  const settings = new Map<string, Said & { value: string }>()
  const command = new Command('alopex-server')
    .description('A PostgreSQL-compatible SQL server with vector columns.')
    .version(version)
    .allowExcessArguments(false)
    .exitOverride()
    .addHelpText('after', HELP_AFTER)
    .configureOutput({ writeOut: (text) => (said += text), writeErr: () => {} })
  for (const row of OPTIONS as readonly OptionRow[]) {
    command.addOption(new Option(row.kind === 'flag' ? `--${row.name}` : `--${row.name} <${row.argument}>`, row.help))
  }
  command.option('--config <file>', `TOML file of the same options (${DEFAULT_CONFIG_FILE}, when there is one)`)
  command.option('-c, --set <name=value>', 'a setting, as in postgresql.conf; may be repeated', (text: string) => {
    const equals = text.indexOf('=')
    if (equals <= 0) throw new ConfigError(`-c ${text} requires a value`)
    const name = text.slice(0, equals).trim().replaceAll('-', '_')
    settings.set(name, { value: text.slice(equals + 1), origin: `-c ${name}`, place: COMMAND_LINE })
  })
  try {
    command.parse(args as string[], { from: 'user' })
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    if (error.exitCode === 0) return { text: said }
    throw new ConfigError(`${error.message.replace(/^error: /, '')} (see --help)`)
  }
  const given = command.opts<Record<string, string | boolean | undefined>>()
  const options = new Map<string, Said>()
  for (const { name } of OPTIONS) {
    const value = given[name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())]
    if (value !== undefined) options.set(name, { value, origin: `--${name}`, place: COMMAND_LINE })
  }
  return { ...sorted(options, settings), config: given.config as string | undefined }
}

function readFile(name: string, mayLack: boolean, attempt: Attempt): Source {
  const options = new Map<string, Said>()
  const settings = new Map<string, Said & { value: string }>()
  const text = mayLack && !existsSync(name) ? undefined : attempt(() => contentOf(name))
  if (text === undefined) return { options, settings }
  const placeOf = (line: number): Place => ({ source: 'configuration file', file: resolve(name), line })
  for (const [key, value] of Object.entries(tomlTable(text, name, attempt))) {
    const where = `${name}:${lineOf(text, key)}`
    attempt(() => {
      if (key === 'settings') {
        if (typeof value !== 'object' || value === null) throw new ConfigError(`${where}: settings must be a table`)
        for (const [setting, content] of dottedEntries(value)) {
          const line = lineOf(text, setting, key)
          const origin = `${name}:${line}: ${setting}`
          const said = attempt(() => scalar(content, origin).toString())
          if (said !== undefined) settings.set(setting, { value: said, origin, place: placeOf(line) })
        }
      } else if (Object.hasOwn(TABLES, key) && typeof value === 'object' && value !== null) {
        for (const [option, said] of readTable(text, name, key, value, placeOf, attempt)) options.set(option, said)
        for (const [setting, said] of settingsOf(key, value as Record<string, unknown>))
          if (!settings.has(setting))
            settings.set(setting, { value: said, origin: where, place: placeOf(lineOf(text, key)) })
      } else if (OPTIONS.some((row) => row.name === key)) {
        const origin = `${where}: ${key}`
        options.set(key, { value: scalar(value, origin), origin, place: placeOf(lineOf(text, key)) })
      } else throw new ConfigError(`${where}: unknown key "${key}" (PostgreSQL's settings stand under [settings])`)
    })
  }
  return sorted(options, settings)
}

/** To TOML, `hnsw.ef_search = 100` without quotes is a table with one key. */
const dottedEntries = (table: object, prefix = ''): (readonly [string, unknown])[] =>
  Object.entries(table).flatMap(([key, value]) =>
    typeof value === 'object' && !Array.isArray(value) && Object.keys(value).length > 0
      ? dottedEntries(value, `${prefix}${key}.`)
      : [[prefix + key, value] as const],
  )

function contentOf(name: string): string {
  try {
    return readFileSync(name, 'utf8')
  } catch (error) {
    throw new ConfigError(`could not read ${name}: ${(error as Error).message}`)
  }
}

/** What it says that an option says too, or that belongs to the process: as options. */
function readTable(
  text: string,
  name: string,
  table: string,
  content: object,
  placeOf: (line: number) => Place,
  attempt: Attempt,
): Map<string, Said> {
  const known = TABLES[table]!
  const said = new Map<string, Said>()
  for (const [key, value] of Object.entries(content)) {
    const line = lineOf(text, key, table)
    const origin = `${name}:${line}: ${key}`
    attempt(() => {
      if (!Object.hasOwn(known, key)) throw new ConfigError(`${name}:${line}: unknown key "${key}" in [${table}]`)
      const wrong = errorOf(known[key]!, value)
      if (wrong !== undefined) throw new ConfigError(`${origin} ${wrong}, not ${JSON.stringify(value)}`)
      const policy = key === 'consistency_level' ? POLICY_OF_LEVEL[value as string] : undefined
      if (policy !== undefined) said.set('replication', { value: policy, origin, place: placeOf(line) })
      if (table === 'raft') said.set(key, { value: String(value), origin, place: placeOf(line) })
    })
  }
  return said
}

/** undefined: nothing was said of it. */
function timing(raw: Raw): Timing | undefined {
  const said = Object.keys(TABLES.raft!).flatMap((key) => (raw.has(key) ? [[key, raw.get(key)!] as const] : []))
  if (said.length === 0) return undefined
  try {
    return timingOf(Object.fromEntries(said.map(([key, { value }]) => [key, Number(value)])))
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new ConfigError(`${said[0]![1].origin}: ${error.message}`)
  }
}

/** A line that is no TOML is left out, and the rest is read. */
function tomlTable(text: string, name: string, attempt: Attempt): Record<string, unknown> {
  const lines = text.split('\n')
  for (let left = 0; ;) {
    try {
      return parseToml(lines.join('\n'))
    } catch (error) {
      if (!(error instanceof TomlError)) throw error
      const { line, message } = error
      // An error before one that was left out comes of leaving it out.
      if (line <= left) return {}
      attempt(() => {
        const unquoted = /^\s*[\w.-]+\s*=\s*([^\s"'#[{]+)\s*(?:#.*)?$/.exec(lines[line - 1] ?? '')?.[1]
        const hint = unquoted === undefined ? '' : ` (text wants quotes: "${unquoted}")`
        throw new ConfigError(`${name}:${line}: ${message.split('\n')[0]}${hint}`)
      })
      if (lines[line - 1]?.trimStart().startsWith('[') === true) return {} // nobody knows what belongs to it
      lines[line - 1] = ''
      left = line
    }
  }
}

function scalar(value: unknown, what: string): string | boolean {
  if (typeof value === 'string' || typeof value === 'boolean') return value
  if (typeof value === 'number' || typeof value === 'bigint') return String(value)
  throw new ConfigError(`${what} must be a string, a number or a boolean`)
}

/** The parser does not keep where keys were: the first line that begins with it, in its table. */
function lineOf(text: string, key: string, table?: string): number {
  const lines = text.split('\n')
  const isOf = (name: string, line: string): boolean => /^[\s["]*([^\s"\]=]+)/.exec(line)?.[1] === name
  const start = table === undefined ? 0 : lines.findIndex((line) => isOf(table, line)) + 1
  return lines.findIndex((line, at) => at >= start && isOf(key, line)) + 1 || start
}

function text(said: Said | undefined): string | undefined {
  if (said === undefined) return undefined
  const { value, origin } = said
  if (typeof value === 'boolean') throw new ConfigError(`${origin} must be text, not ${value}`)
  if (value === '') throw new ConfigError(`${origin} must not be empty`)
  return value
}

function integer({ value, origin }: Said, min: number, max: number): number {
  const n = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : Number.NaN
  if (!(n >= min && n <= max))
    throw new ConfigError(`${origin} must be a whole number from ${min} to ${max}, not "${value}"`)
  return n
}

function threads(said: Said | undefined): number | undefined {
  if (said === undefined) return undefined
  const { value, origin } = said
  if (value === 'auto') return autoThreads()
  if (/^[1-9]\d*$/.test(String(value)) && Number(value) <= THREADS_MAX) return Number(value)
  throw new ConfigError(`${origin} must be auto or a whole number from 1 to ${THREADS_MAX}, not "${value}"`)
}

function flag(said: Said | undefined): boolean {
  if (said === undefined) return false
  const { value, origin } = said
  if (typeof value === 'boolean') return value
  if (/^(?:true|on|yes|1)$/i.test(value)) return true
  if (/^(?:false|off|no|0)$/i.test(value)) return false
  throw new ConfigError(`${origin} must be true or false, not "${value}"`)
}

function mode(said: Said | undefined, primaryAt: Said | undefined): Config['mode'] {
  if (said === undefined && primaryAt !== undefined) throw new ConfigError(`${primaryAt.origin} wants --mode replica`)
  if (said?.value === 'cluster' && primaryAt !== undefined)
    throw new ConfigError(`${primaryAt.origin} wants --mode replica: --mode cluster begins a new cluster`)
  const found = MODES.find((each) => each === said?.value)
  if (said !== undefined && found === undefined)
    throw new ConfigError(`${said.origin} must be ${MODES.join(', ')}, not "${said.value}"`)
  return found
}

/** host:port; the port may be left out where there is one to take. */
function policy(said: Said | undefined): ReplicationPolicy | undefined {
  const value = text(said)
  if (value === undefined || value === 'sync' || value === 'semi-sync' || value === 'async') return value
  throw new ConfigError(`${said!.origin} must be sync, semi-sync or async, not "${value}"`)
}

function consistency(said: Said | undefined, mode: Said | undefined): Config['consistency'] {
  const value = text(said)
  if (value !== undefined && mode?.value === 'cluster')
    throw new ConfigError(`${said!.origin} is for a primary with replicas: a distributed cluster goes by majorities`)
  if (value === undefined || value === 'cp' || value === 'ap') return value
  throw new ConfigError(`${said!.origin} must be cp or ap, not "${value}"`)
}

function region(said: Said | undefined): string | undefined {
  const value = text(said)
  if (value === undefined || isRegionName(value)) return value
  throw new ConfigError(`${said!.origin} cannot be "${value}". ${REGION_NAMES}`)
}

function address(said: Said | undefined, otherwise?: number): Config['primary'] {
  const value = text(said)
  if (value === undefined) return undefined
  const [, host, port] = /^(\[.+\]|[^:]+)(?::(\d+))?$/.exec(value) ?? []
  if (host === undefined || (port === undefined && otherwise === undefined))
    throw new ConfigError(`${said!.origin} must be host:port, not "${value}"`)
  return {
    host: host.replace(/^\[(.*)\]$/, '$1'),
    port: port === undefined ? otherwise! : integer({ ...said!, value: port }, 1, 65_535),
  }
}

function level(said: Said | undefined): LogLevel {
  if (said === undefined) return 'info'
  const found = LOG_LEVELS.find((name) => name === said.value)
  if (found === undefined)
    throw new ConfigError(`${said.origin} must be one of ${LOG_LEVELS.join(', ')}, not "${said.value}"`)
  return found
}

/** Of unix_socket_directories, which ALTER SYSTEM writes in double quotes. */
export const foldersOf = (list = ''): readonly string[] =>
  Array.from(
    list.matchAll(/\s*"((?:[^"]|"")*)"\s*(?=,|$)|[^,]+/g),
    ([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain.trim(),
  ).filter((each) => each !== '')

/** Without those that another one includes: an address cannot be listened on twice. */
export function hostsOf(host: string): readonly string[] {
  const all = new Set(host.split(',').map((each) => each.trim()))
  // To Node, `::` is all of IPv4 too.
  if (all.has('0.0.0.0') && all.has('::')) return ['*']
  const isLocalhost = (each: string): boolean => all.has('localhost') && (each === '127.0.0.1' || each === '::1')
  return [...all].filter((each) => each !== '' && !isLocalhost(each))
}

/** Only this machine can reach it. */
export const isLoopback = (host: string): boolean =>
  hostsOf(host).every((each) => each === 'localhost' || each === '::1' || (isIP(each) === 4 && each.startsWith('127.')))

/** A node of a cluster has a certificate of its own. */
function refuseOpenListen(config: Config): void {
  if (isLoopback(config.host) || config.insecureListen || config.tlsCert !== undefined || config.mode !== undefined)
    return
  throw new ConfigError(
    `refusing to listen on ${config.host}: other machines could connect in the clear. Give --tls-cert and --tls-key (there a password is then required), or --insecure-listen`,
  )
}
