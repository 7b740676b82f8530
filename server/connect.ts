/**
 * How a command connects to a server: with TLS as psql would, by PGSSLMODE, PGSSLROOTCERT, PGSSLCERT and PGSSLKEY. The driver knows only
 * the first of them, and gives its values other meanings.
 */
import { existsSync } from 'node:fs'
import pg from 'pg'
import { ConfigError } from './config/config.ts'
import { guarded } from './driver-guard.ts'
import { lacksTls, tlsOf } from './foreign-link.ts'

/** Without a limit on connecting, a server's silence is told after so long. */
const SILENT_MS = 15_000

/** By sslmode: whether its tries have TLS. */
const TRIES = new Map<string, readonly [boolean, boolean?]>([
  ['disable', [false]],
  ['allow', [false, true]],
  ['prefer', [true, false]],
  ['require', [true]],
  ['no-verify', [true]],
  ['verify-ca', [true]],
  ['verify-full', [true]],
])

/** No rule lets it in this way, or the two sides have not agreed on their TLS. */
const isRefusal = (error: unknown): boolean => /^(28000$|EPROTO$|ERR_SSL_)/.test((error as pg.DatabaseError).code ?? '')

/** A host or a socket's folder of this machine. */
export const isHere = (host: string): boolean =>
  host === 'localhost' || host === '::1' || host.startsWith('127.') || host.startsWith('/')

/** `config.ssl`, where it is given, decides. What breaks the connection later is thrown by the query that runs. */
export async function connectTo(config: pg.ClientConfig, env = process.env): Promise<pg.Client> {
  const host = config.host ?? (env.PGHOST || 'localhost')
  if (config.ssl !== undefined || host.startsWith('/')) return await connected({ ...config, ssl: config.ssl ?? false })
  const mode = modeOf(host, env)
  const [first, second] = TRIES.get(mode) ?? []
  if (first === undefined) throw new ConfigError(`invalid PGSSLMODE value: "${mode}"`)
  if (mode !== 'disable') warnOfMissingKey(env)
  const tried = (hasTls: boolean) =>
    connected({ ...config, ssl: hasTls && tlsOf(mode, filesOf(mode, env)), enableChannelBinding: hasTls })
  try {
    return await tried(first)
  } catch (error) {
    const isRefused = isRefusal(error)
    if (second === undefined || !(isRefused || lacksTls(error, mode))) throw error
    return await tried(second).catch((again: unknown) => {
      // The first refusal says why, unless the second try has come further.
      throw isRefused && (lacksTls(again, mode) || isRefusal(again)) ? error : again
    })
  }
}

/** Node's authorities sign for anybody who has a name: their word is worth nothing unless that name is checked too. */
function modeOf(host: string, { PGSSLMODE, PGSSLCERT, PGSSLROOTCERT: root }: NodeJS.ProcessEnv): string {
  // On this machine nobody listens in.
  const mode = PGSSLMODE || (isHere(host) && !PGSSLCERT ? 'allow' : 'prefer')
  const trustsNode =
    root === 'system' ? ['prefer', 'require', 'verify-ca'].includes(mode) : !root && mode === 'verify-ca'
  return trustsNode ? 'verify-full' : mode
}

/** A command may connect many times. */
let hasWarned = false

/** No error, since the server may well let the role in without a certificate. */
function warnOfMissingKey({ PGSSLCERT, PGSSLKEY }: NodeJS.ProcessEnv): void {
  if (hasWarned || !PGSSLCERT || PGSSLKEY) return
  hasWarned = true
  process.stderr.write(`warning: the certificate ${PGSSLCERT} is not used: PGSSLCERT needs PGSSLKEY too\n`)
}

/** By the names of libpq's options. Those that are not there are done without, but for a root certificate that the mode asks for. */
function filesOf(mode: string, env: NodeJS.ProcessEnv): Map<string, string> {
  const { PGSSLROOTCERT: root, PGSSLCERT: certificate, PGSSLKEY: key } = env
  const options = new Map<string, string>()
  if (root && root !== 'system' && (mode.startsWith('verify') || (mode === 'require' && existsSync(root))))
    options.set('sslrootcert', root)
  if (certificate && key && existsSync(certificate)) options.set('sslcert', certificate).set('sslkey', key)
  return options
}

async function connected(config: pg.ClientConfig): Promise<pg.Client> {
  // A machine that has lost its power closes no connection: an answer would be awaited for ever.
  const client = new pg.Client({ keepAlive: true, keepAliveInitialDelayMillis: 10_000, ...config })
  client.on('error', () => {})
  const warning = `warning: ${client.host}:${client.port} does not answer. Still waiting; Ctrl+C ends it\n`
  const timer =
    config.connectionTimeoutMillis === undefined
      ? setTimeout(() => process.stderr.write(warning), SILENT_MS)
      : undefined
  await guarded(client)
    .connect()
    .finally(() => clearTimeout(timer))
  return client
}
