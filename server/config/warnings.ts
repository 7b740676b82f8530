/**
 * What an operator should hear at every start, each with what mends it: rights that are too wide, and surroundings that are
 * too small (file descriptors, memory, disk).
 */
import { readFileSync, statfsSync } from 'node:fs'
import { networkInterfaces, totalmem } from 'node:os'
import { resolve } from 'node:path'
import type { Role } from '../../sql/session/session.ts'
import { settingDefinition } from '../../sql/session/settings/definitions.ts'
import { settingEffect } from '../../sql/session/settings/effects.ts'
import { SessionSettings } from '../../sql/session/settings/settings.ts'
import { editDistance } from '../../sql/types/text/edit-distance.ts'
import { type HbaRule, matchHba } from '../auth/hba.ts'
import { type Config, isLoopback, isServiceLink, VARIABLES, variableOfSetting } from './config.ts'

/** A server with data files, logs and libraries open before the first client comes. */
const FILES_OF_SERVER = 64
/** Its socket, and the socket pump's own descriptor of it. */
const FILES_OF_CLIENT = 2
const SHARE_OF_DOORS = 1 / 16
const MEMORY_MIN = 1 << 30
const DISK_MIN = 1 << 30

export interface Surroundings {
  /** Infinity: not known, or without a limit. */
  readonly openFilesMax: number
  readonly memoryBytes: number
  /** Free on the volume of the store. */
  readonly diskBytes: number
}

export function lookAround(folder: string): Surroundings {
  const { bavail, bsize } = statfsSync(folder)
  // 0, or far more than there is: no limit by a control group.
  const limit = process.constrainedMemory()
  return {
    openFilesMax: openFilesMax(),
    memoryBytes: limit > 0 ? Math.min(limit, totalmem()) : totalmem(),
    diskBytes: bavail * bsize,
  }
}

/** Node.js raises the soft limit to the hard one. */
function openFilesMax(): number {
  const limits = '/proc/self/limits'
  let text: string
  try {
    text = readFileSync(limits, 'utf8')
  } catch (error) {
    // Only Linux has it.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return Number.POSITIVE_INFINITY
  }
  return Number(/^Max open files\s+(\d+)/m.exec(text)?.[1] ?? Number.POSITIVE_INFINITY)
}

/** Sockets of HTTP and gRPC together. */
export const doorSocketsMax = (openFiles: number): number => Math.floor(openFiles * SHARE_OF_DOORS)

/** Clients that the descriptors suffice for, when the store has its half of them and the doors their share. */
export const clientsMax = (openFiles: number): number =>
  Math.max(1, Math.floor((openFiles * (1 / 2 - SHARE_OF_DOORS) - FILES_OF_SERVER / 2) / FILES_OF_CLIENT))

export function warnOfSurroundings(
  { openFilesMax, memoryBytes, diskBytes }: Surroundings,
  connectionsMax: number,
): string[] {
  const said: string[] = []
  const clients = clientsMax(openFilesMax)
  if (clients < connectionsMax)
    said.push(
      `the process may open only ${openFilesMax} files: ${clients} clients at most are let in, not ${connectionsMax} (max_connections). Raise the limit: ulimit -n 65536, LimitNOFILE=65536 (systemd), --ulimit nofile=65536 (docker)`,
    )
  if (memoryBytes < MEMORY_MIN)
    said.push(
      `there are only ${mebibytes(memoryBytes)} MiB of memory: large statements may end the server. Give it 1024, or lower shared_buffers and work_mem`,
    )
  if (diskBytes < DISK_MIN)
    said.push(`only ${mebibytes(diskBytes)} MiB are free on the store's disk: writes are refused when it is full`)
  return said
}

const mebibytes = (bytes: number): number => Math.floor(bytes / 2 ** 20)

export interface Access {
  readonly config: Pick<Config, 'data' | 'host' | 'hba'>
  readonly rules: readonly HbaRule[]
  readonly superusers: readonly Role[]
  /** process.getuid */
  readonly uid: number | undefined
}

export function warnOfAccess({ config, rules, superusers, uid }: Access): string[] {
  const said: string[] = []
  if (uid === 0)
    said.push(
      `running as root: whoever connects as a superuser can read and write every file of this machine. Run it as a user of its own: useradd --system alopex; chown -R alopex ${quoted(resolve(config.data))}; setpriv --reuid alopex --regid alopex --clear-groups alopex-server …`,
    )
  const isOpen = (name: string, address: string): HbaRule | undefined => {
    const rule = matchHba(rules, { address, encrypted: true, user: name, database: 'postgres' })
    const role = superusers.find((each) => each.name === name)
    const asksNothing = rule?.method === 'trust' || (rule?.method === 'default' && role?.password === undefined)
    return asksNothing ? rule : undefined
  }
  const others = isLoopback(config.host) ? [] : addressesOfOthers()
  const names = superusers.filter((role) => role.canLogin).map((role) => role.name)
  const fromElsewhere = names.filter((name) => others.some((address) => isOpen(name, address) !== undefined))
  const fromHere = names.filter((name) => isOpen(name, '127.0.0.1') !== undefined)
  const open = fromElsewhere.length > 0 ? fromElsewhere : fromHere
  if (open.length === 0) return said
  const who = fromElsewhere.length > 0 ? 'other machines' : 'every user of this machine'
  const trusted = open.flatMap((name) => ['127.0.0.1', ...others].map((address) => isOpen(name, address)))
  const line = trusted.find((rule) => rule?.method === 'trust')?.line
  const cure =
    line !== undefined
      ? `Write scram-sha-256 instead of trust in ${config.hba}:${line}`
      : `Give them passwords: ${open.map((name) => `ALTER ROLE "${name.replaceAll('"', '""')}" PASSWORD '…';`).join(' ')} or start with ALOPEX_PASSWORD or --password-file`
  said.push(`${who} can connect without a password as ${listed(open)}, who may do everything. ${cure}`)
  return said
}

/** What was set and changes nothing. */
export function warnOfSettings({ settings, settingOrigins }: Pick<Config, 'settings' | 'settingOrigins'>): string[] {
  const said: string[] = []
  for (const [name, value] of settings) {
    const definition = settingDefinition(name)
    if (definition === undefined || settingEffect(definition).effect !== 'accepted') continue
    if (new SessionSettings([[name, value]]).get(name) === definition.boot) continue
    const { note } = settingEffect(definition)
    said.push(`${settingOrigins.get(name)} has no effect${note === undefined ? '' : `: ${note}`}`)
  }
  return said
}

/** For the tests and benchmarks, and for builds. */
const OTHER_VARIABLES = [
  'ALOPEX_UNSAFE_NO_SYNC',
  'ALOPEX_TEST_OPTIMIZER_CALLS',
  'ALOPEX_BUILD_VERBOSE',
  'ALOPEX_BENCH_FOLDER',
]
const TYPING_ERRORS_MAX = 3

/** Variables that look like options and are none. */
export function warnOfVariables(environment: Readonly<Record<string, string | undefined>>): string[] {
  const said: string[] = []
  for (const [name, value] of Object.entries(environment)) {
    if (!/^alopex_/i.test(name) || VARIABLES.includes(name) || OTHER_VARIABLES.includes(name)) continue
    if (isServiceLink(name, value ?? '')) continue
    const upper = name.toUpperCase()
    const setting = upper.slice('ALOPEX_'.length).toLowerCase()
    const near = variableOfSetting(setting) ?? nearestVariable(upper)
    const cure =
      near !== undefined
        ? `did you mean ${near}?`
        : settingDefinition(setting) !== undefined
          ? `settings are given as -c ${setting}=…`
          : 'alopex-server --help lists those that are known'
    said.push(`the variable ${name} is unknown and ignored: ${cure}`)
  }
  return said
}

function nearestVariable(name: string): string | undefined {
  const limit = Math.min(TYPING_ERRORS_MAX, Math.floor((name.length - 'ALOPEX_'.length) / 2))
  const far = new Map(VARIABLES.map((each) => [each, editDistance(name, each, limit)]))
  const [nearest, errors] = [...far].reduce((a, b) => (b[1] < a[1] ? b : a))
  return errors <= limit ? nearest : undefined
}

const listed = (names: readonly string[]): string =>
  names.length < 2 ? names.join() : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`

const quoted = (path: string): string => (/^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`)

/** Of machines that may reach this one: somewhere in the world, and its own addresses, for rules about its networks. */
function addressesOfOthers(): readonly string[] {
  const own = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  const outside = own.filter((each) => !each.internal).map((each) => each.address.split('%')[0]!)
  return ['192.0.2.1', '2001:db8::1', ...outside]
}
