/**
 * The server's log: pino, readable lines on stderr, as PostgreSQL's: time, session, level, message, then what else is known.
 *
 *     2026-01-31 08:15:00.123 UTC [1004] ERROR:  relation "itms" does not exist at character 15
 *     2026-01-31 08:15:00.123 UTC [1004] STATEMENT:  SELECT * FROM itms
 */
import { fstatSync, writeFileSync } from 'node:fs'
import { type Logger, pino } from 'pino'
import type { LoggedSession } from '../../sql/session/session.ts'
import { errorSource } from '../pgwire/error-sources.ts'
import { DEFAULT_PREFIX, linePrefix } from './log-prefix.ts'

export type Log = Logger
export const LOG_LEVELS = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]

const LABELS: Readonly<Record<number, string>> = {
  10: 'TRACE',
  20: 'DEBUG',
  30: 'LOG',
  40: 'WARNING',
  50: 'ERROR',
  60: 'FATAL',
}
/** Fields that pino adds or that have a place of their own. */
const PLACED = new Set('level time pid hostname msg err stack process session line severity source'.split(' '))
/** Fields with lines of their own, in this order. */
const LINES = ['detail', 'hint', 'query', 'context', 'location', 'statement']

let prefix: ReturnType<typeof linePrefix> | undefined
/** log_line_prefix, for the whole process: it has one standard error. */
export function beginLinesWith(format: string): void {
  prefix = format === DEFAULT_PREFIX ? undefined : linePrefix(format)
}

interface Entry {
  readonly level: number
  readonly time: number
  readonly msg?: string
  readonly process?: number
  readonly session?: LoggedSession
  readonly line: number
  /** Where it is another than the level's. */
  readonly severity?: string
  /** Asked for by log_error_verbosity = verbose. */
  readonly source?: Source
  readonly err?: { readonly message?: string; readonly stack?: string }
  readonly [field: string]: unknown
}

interface Source {
  readonly code: string
  readonly message: string
  readonly hasPosition: boolean
}

/** Of the server itself, not of a session. */
const ownLines = { count: 0 }

/** Each line has a number in its session: what PostgreSQL's `%l` is. */
function numbered(fields: Record<string, unknown>): Record<string, unknown> {
  const { session, source } = fields as { session?: LoggedSession; source?: Source }
  const lines = session?.lines ?? ownLines
  const { file, line, routine } = (source && errorSource(source.code, source.message, source.hasPosition)) ?? {}
  const entry = { ...fields, line: lines.count + 1, location: file && `${routine}, ${file}:${line}` }
  lines.count += 1 + LINES.filter((name) => (entry as Record<string, unknown>)[name] !== undefined).length
  return entry
}

export function createLog(level: LogLevel, write: (text: string) => void = standardError()): Log {
  const formatters = { log: numbered }
  return pino(
    { level, base: null, formatters },
    { write: (line: string) => write(prettyLine(JSON.parse(line) as Entry)) },
  )
}

const STDERR = 2
/** A closed pipe stays closed: there is nobody left to tell. */
const nobodyListens = (): void => {}

/** The server outlives whoever reads its log, and a full disk under it: what could not be written is counted and told later. */
function standardError(): (text: string) => void {
  if (!fstatSync(STDERR).isFile()) {
    const { stderr } = process
    if (!stderr.listeners('error').includes(nobodyListens)) stderr.on('error', nobodyListens)
    return (text) => stderr.write(text)
  }
  let lost = 0
  let reason = ''
  return (text) => {
    const note = lost === 0 ? '' : `(${lost} entries of this log were lost: ${reason})\n`
    try {
      writeFileSync(STDERR, `${note}${text}`)
      lost = 0
    } catch (error) {
      lost++
      reason = (error as Error).message
    }
  }
}

/** Further lines of a text begin with a tab, other control characters are escaped: what a client sends cannot forge a line. */
function prettyLine(entry: Entry): string {
  const time = new Date(entry.time).toISOString().replace('T', ' ').replace('Z', ' UTC')
  const rest = Object.entries(entry)
    .filter(([name, value]) => !PLACED.has(name) && !LINES.includes(name) && value !== undefined)
    .map(([name, value]) => ` ${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .join('')
  const text = escapeControls(`${entry.msg ?? entry.err?.message ?? ''}${rest}`)
  const stack = entry.err?.stack === undefined ? '' : escapeControls(`\n${entry.err.stack}`)
  const usual = entry.process === undefined ? `${time} ` : `${time} [${entry.process}] `
  let { line } = entry
  const start = (): string => (prefix === undefined ? usual : escapeControls(prefix({ ...entry, line: line++ })))
  const code = entry.source === undefined ? '' : `${entry.source.code}: `
  const first = `${start()}${entry.severity ?? LABELS[entry.level] ?? entry.level}:  ${code}${text}${stack}\n`
  const more = LINES.filter((name) => entry[name] !== undefined).map(
    (name) => `${start()}${name.toUpperCase()}:  ${escapeControls(String(entry[name]))}\n`,
  )
  return `${first}${more.join('')}`
}

const escapeControls = (text: string): string =>
  text.replace(/[\u0000-\u0008\u000a-\u001f\u007f-\u009f]/g, (c) =>
    c === '\n' ? '\n\t' : `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`,
  )
