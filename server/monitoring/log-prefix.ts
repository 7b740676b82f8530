/**
 * What stands before each line of the log: log_line_prefix, with PostgreSQL's escapes.
 *
 *     '%m [%p] %q%u@%d '   →   2026-01-31 08:15:00.123 UTC [1004] ann@shop ERROR:  …
 */

import type { LoggedSession } from '../../sql/session/session.ts'

export interface PrefixedLine {
  readonly time: number
  /** Which of its session's lines this is; without a session, of the server's own. */
  readonly line: number
  readonly process?: number
  readonly session?: LoggedSession
}

export const DEFAULT_PREFIX = '%m [%p] '
/** Any width is a valid setting, but a line that no string can hold would end the server. */
const COLUMNS_MAX = 1000

const zoned = (milliseconds: number): string => new Date(milliseconds).toISOString().replace('T', ' ')
const toSeconds = (milliseconds: number): string => zoned(milliseconds).replace(/\.\d+Z/, ' UTC')
const PROCESS_BEGAN = Date.now()

type Escape = (line: PrefixedLine) => string | number
const ofSession =
  (tell: (session: LoggedSession) => string | number | undefined): Escape =>
  ({ session }) =>
    session === undefined ? '' : (tell(session) ?? '')
const host = ({ client }: LoggedSession): string =>
  client === undefined || client.startsWith('/') ? '[local]' : client
const pid = ({ process: backend }: PrefixedLine): number => backend ?? process.pid
const began = ({ session }: PrefixedLine): number => session?.startedAt ?? PROCESS_BEGAN

/** What PostgreSQL has and nothing here counts (%i %P %v %x %Q) is empty, or the number that means none. */
const ESCAPES: Readonly<Record<string, Escape>> = {
  a: ofSession(({ application }) => application || '[unknown]'),
  u: ofSession(({ user }) => user),
  d: ofSession(({ database }) => database),
  r: ofSession((session) => (session.port === undefined ? host(session) : `${host(session)}(${session.port})`)),
  h: ofSession(host),
  b: ({ session }) => (session === undefined ? 'postmaster' : 'client backend'),
  p: pid,
  P: () => '',
  t: ({ time }) => toSeconds(time),
  m: ({ time }) => zoned(time).replace('Z', ' UTC'),
  n: ({ time }) => (time / 1000).toFixed(3),
  i: () => '',
  e: ({ session }) => session?.code ?? '00000',
  c: (line) => `${Math.floor(began(line) / 1000).toString(16)}.${pid(line).toString(16)}`,
  l: ({ line }) => line,
  s: (line) => toSeconds(began(line)),
  v: () => '',
  x: () => 0,
  Q: () => 0,
  '%': () => '%',
}

/** `%-10u` fills up to ten characters behind the name, `%10u` before it. What is no escape is left out. */
export function linePrefix(format: string): (line: PrefixedLine) => string {
  const parts = Array.from(format.matchAll(/%(-?\d*)(.)|[^%]+/gs), ([text, width, letter]) => ({ text, width, letter }))
  return (line) => {
    let prefix = ''
    for (const { text, width, letter } of parts) {
      if (letter === 'q' && line.session === undefined) break
      const columns = Math.min(Math.abs(Number(width ?? 0)), COLUMNS_MAX)
      const value = letter === undefined ? text : String(ESCAPES[letter]?.(line) ?? '')
      prefix += width?.startsWith('-') === true ? value.padEnd(columns) : value.padStart(columns)
    }
    return prefix
  }
}
