/** libpq's two ways to say where to connect: `host=h dbname='my db'` and `postgresql://user:password@h:5432/db?sslmode=require`. */
import { unescape as decoded } from 'node:querystring'
import { notSupported, sqlError } from '../types/error.ts'

const PAIR = /\s*(\w+)\s*=\s*(?:'((?:[^'\\]|\\[\s\S])*)'|(?!')((?:[^\s\\]|\\[\s\S])*))\s*/y

/** The text is left out: it may hold a password. */
const unreadable = () =>
  sqlError('08001', 'could not establish connection', {
    detail: 'The text is neither the name of an open connection nor a connection string.',
  })

/** libpq's that are heeded, and those that change nothing in what is reached or how safely. */
const KEYWORDS: ReadonlySet<string> = new Set(
  `host hostaddr port dbname user password options application_name connect_timeout keepalives sslmode sslcert sslkey sslrootcert
   fallback_application_name client_encoding keepalives_idle keepalives_interval keepalives_count tcp_user_timeout sslcompression sslsni`.split(
    /\s+/,
  ),
)
const UNSUPPORTED: ReadonlySet<string> = new Set(
  `service passfile channel_binding sslpassword sslcrl sslcrldir requirepeer requiressl ssl_min_protocol_version ssl_max_protocol_version
   gssencmode krbsrvname gsslib replication target_session_attrs`.split(/\s+/),
)

/** One that is not understood is refused: without it, another server may be reached than was meant. */
export function connectionOptions(text: string): ReadonlyMap<string, string> {
  const options = /^postgres(ql)?:\/\//.test(text) ? uriOptions(text) : pairOptions(text)
  for (const name of options.keys()) {
    if (UNSUPPORTED.has(name)) throw notSupported(`the connection option "${name}"`)
    if (!KEYWORDS.has(name))
      throw sqlError('08001', 'could not establish connection', { detail: `invalid connection option "${name}"` })
  }
  return options
}

function pairOptions(text: string): ReadonlyMap<string, string> {
  const options = new Map<string, string>()
  for (let at = 0; at < text.length; at = PAIR.lastIndex) {
    PAIR.lastIndex = at
    const [, name, quoted, bare] = PAIR.exec(text) ?? []
    if (name === undefined) throw unreadable()
    options.set(name, (quoted ?? bare!).replaceAll(/\\([\s\S])/g, '$1'))
  }
  return options
}

function uriOptions(text: string): ReadonlyMap<string, string> {
  if (!URL.canParse(text) || /%(?![\da-f]{2})/i.test(text)) throw unreadable()
  const { username, password, hostname, port, pathname, searchParams } = new URL(text)
  const parts = {
    user: username,
    password,
    host: hostname.replace(/^\[(.*)\]$/, '$1'),
    port,
    dbname: pathname.slice(1),
  }
  const given = Object.entries(parts).filter(([, value]) => value !== '')
  return new Map([...given.map(([name, value]) => [name, decoded(value)] as const), ...searchParams])
}
