/** libpq's two ways to say where to connect: `host=h dbname='my db'` and `postgresql://user:password@h:5432/db?sslmode=require`. */
import { unescape as decoded } from 'node:querystring'
import { sqlError } from '../types/error.ts'

const PAIR = /\s*(\w+)\s*=\s*(?:'((?:[^'\\]|\\[\s\S])*)'|(?!')((?:[^\s\\]|\\[\s\S])*))\s*/y

/** The text is left out: it may hold a password. */
const unreadable = () =>
  sqlError('08001', 'could not establish connection', {
    detail: 'The text is neither the name of an open connection nor a connection string.',
  })

export function connectionOptions(text: string): ReadonlyMap<string, string> {
  if (/^postgres(ql)?:\/\//.test(text)) return uriOptions(text)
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
