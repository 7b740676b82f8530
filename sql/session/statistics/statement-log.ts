/**
 * What the server's log says of a session's statements, in PostgreSQL's words:
 *
 *     LOG:  statement: DROP TABLE items                                log_statement, before it runs
 *     LOG:  duration: 312.004 ms  execute <unnamed>: SELECT …          log_min_duration_statement, after it
 *     LOG:  duration: 0.113 ms                                         log_duration, after each
 *     LOG:  temporary file: path "…", size 1400000                     log_temp_files, when it is removed
 *     LOG:  process 1004 still waiting for ShareLock on …             log_lock_waits, after deadlock_timeout
 *     ERROR:  relation "itms" does not exist at character 15           log_min_messages; warnings and notices too
 *     STATEMENT:  SELECT * FROM itms                                   log_min_error_statement
 */
import type { Node } from '@pgsql/types'
import type { LongWait } from '../../../storage/kv/kv.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { tagOf } from '../../parser/parser.ts'
import { type Notice, SqlError } from '../../types/error.ts'
import { clipBytes } from '../../types/text/chars.ts'
import type { TypeContext } from '../../types/type.ts'
import type { Value } from '../../types/value.ts'
import type { Portal } from '../portal.ts'
import type { ConnectOptions, LoggedSession } from '../session.ts'
import type { SessionSettings } from '../settings/settings.ts'
import type { Statement } from '../statement.ts'

/** From quiet to loud; what is at or above a level is logged. */
const LEVELS = [
  'debug5',
  'debug4',
  'debug3',
  'debug2',
  'debug1',
  'info',
  'notice',
  'warning',
  'error',
  'log',
  'fatal',
  'panic',
]
const POSTGRES_EPOCH_MS = Date.UTC(2000, 0, 1)
type Severity = Notice['severity'] | NonNullable<SqlError['fields']['severity']>
/** RAISE DEBUG is of the first of its levels. */
const isLogged = (severity: Severity, from: string): boolean =>
  LEVELS.indexOf(severity === 'DEBUG' ? 'debug1' : severity.toLowerCase()) >=
  LEVELS.indexOf(from === 'debug' ? 'debug2' : from)

type LogPlace = 'info' | 'warn' | 'error' | 'fatal'
/** The level of the server's log where each goes: what a setting asks for is written whatever --log-level leaves out below it. */
const PLACES: Readonly<Record<Severity, LogPlace>> = {
  DEBUG: 'info',
  LOG: 'info',
  INFO: 'info',
  NOTICE: 'info',
  WARNING: 'warn',
  ERROR: 'error',
  FATAL: 'fatal',
  PANIC: 'fatal',
}

const DEFINES =
  /^(Alter|Cluster|Comment|CompositeType|Create|Define|Drop|Grant|Import|Index|Reassign|Refresh|Rename|Rule|SecLabel|View)/
const CHANGES: ReadonlySet<string> = new Set(['InsertStmt', 'UpdateStmt', 'DeleteStmt', 'MergeStmt', 'TruncateStmt'])

/** The least value of log_statement that shows it. */
function classOf(node: Node, prepared: LogHost['prepared'] | undefined): SessionSettings['quick']['logStatement'] {
  if ('PrepareStmt' in node) return classOf(node.PrepareStmt.query!, prepared)
  if ('ExplainStmt' in node && node.ExplainStmt.options?.some(isAnalyze))
    return classOf(node.ExplainStmt.query!, prepared)
  const executed = 'ExecuteStmt' in node ? prepared?.get(node.ExecuteStmt.name!) : undefined
  // One step only: by the protocol a statement can be prepared that executes itself.
  if (executed !== undefined) return classOf(executed.statement.node, undefined)
  const tag = tagOf(node)
  if (DEFINES.test(tag)) return 'ddl'
  if ('SelectStmt' in node && node.SelectStmt.intoClause !== undefined) return 'ddl'
  if (CHANGES.has(tag) || ('CopyStmt' in node && node.CopyStmt.is_from === true)) return 'mod'
  return 'all'
}

const isAnalyze = (option: Node): boolean => 'DefElem' in option && option.DefElem.defname === 'analyze'
const CLASSES = ['none', 'ddl', 'mod', 'all'] as const

interface LogHost {
  readonly pid: number
  /** Microseconds since 1970. */
  readonly startedAt: number
  readonly identity: {
    readonly authenticatedUser: { readonly name: string }
    readonly options: Pick<ConnectOptions, 'database' | 'clientAddress' | 'clientPort'>
  }
  readonly settings: SessionSettings
  readonly queryText: string
  readonly prepared: ReadonlyMap<string, { readonly statement: Statement }>
  readonly catalog: Catalog
  readonly context: TypeContext
  readonly server: {
    readonly backends: ReadonlyMap<number, { readonly queryText: string }>
    log(level: LogPlace, message: string, fields: Record<string, unknown>): void
  }
}

export class StatementLog {
  readonly #session: LogHost
  /** Of the extended protocol, while it is executed. */
  #portal: Portal | undefined
  /** The statement has been logged: its duration then stands alone. */
  #isSaid = false
  /** It has no duration then. */
  #hasFailed = false
  readonly #lines = { count: 0 }

  constructor(session: LogHost) {
    this.#session = session
  }

  begin(): void {
    this.#portal = undefined
    this.#isSaid = false
    this.#hasFailed = false
  }

  /** Before a statement runs. A string of several is logged once, whole. */
  runs(statement: Statement, portal?: Portal): void {
    this.#portal = portal
    const { logStatement } = this.#session.settings.quick
    if (logStatement === 'none' || this.#isSaid) return
    if (CLASSES.indexOf(classOf(statement.node, this.#session.prepared)) > CLASSES.indexOf(logStatement)) return
    this.#isSaid = true
    this.#log('info', this.#text(), { detail: this.#parameters() })
  }

  ended(milliseconds: number): void {
    const { logMinDurationMs, logsDurations } = this.#session.settings.quick
    const isLong = logMinDurationMs >= 0 && milliseconds >= logMinDurationMs
    if (this.#hasFailed || (!isLong && !logsDurations)) return
    const duration = `duration: ${milliseconds.toFixed(3)} ms`
    if (this.#isSaid || !isLong) this.#log('info', duration)
    else this.#log('info', `${duration}  ${this.#text()}`, { detail: this.#parameters() })
  }

  failed(error: unknown): void {
    this.#hasFailed = true
    // What is no SqlError is a fault of the server's own: the connection logs it with its stack.
    if (error instanceof SqlError) this.said(error.fields.severity ?? 'ERROR', error)
  }

  hears(severity: Severity): boolean {
    return isLogged(severity, this.#session.settings.get('log_min_messages'))
  }

  /** An error, or what a statement tells beside its results. */
  said(severity: Severity, { code, message, fields }: Pick<SqlError, 'code' | 'message' | 'fields'>): void {
    if (!this.hears(severity)) return
    const { settings } = this.#session
    const { position = fields.internalPosition, detail, hint, internalQuery: query, context } = fields
    const more = code === '40P01' && detail !== undefined ? this.#queriesOf(detail) : ''
    const verbosity = settings.get('log_error_verbosity')
    const explained =
      verbosity === 'terse' ? {} : { detail: detail && `${detail}${more}`, hint, query, context: context || undefined }
    const place = position === undefined ? '' : ` at character ${position}`
    this.#log(
      PLACES[severity],
      `${message}${place}`,
      {
        severity,
        ...explained,
        source: verbosity === 'verbose' ? { code, message, hasPosition: position !== undefined } : undefined,
        statement: this.#statementFor(severity),
      },
      code,
    )
  }

  /** Undefined where log_min_error_statement wants none. */
  #statementFor(severity: Severity): string | undefined {
    const { settings, queryText } = this.#session
    return isLogged(severity, settings.get('log_min_error_statement')) ? queryText : undefined
  }

  /** A temporary file has gone. */
  spilled(path: string, bytes: number): void {
    this.#log('info', `temporary file: path "${path}", size ${bytes}`, { statement: this.#statementFor('LOG') })
  }

  /** What those who waited for each other were at: clients are only told where to look. */
  #queriesOf(deadlock: string): string {
    const { backends } = this.#session.server
    return Array.from(deadlock.matchAll(/^Process (\d+) waits/gm), ([, pid]) => {
      const other = backends.get(Number(pid))
      return other === undefined ? '' : `\nProcess ${pid}: ${other.queryText}`
    }).join('')
  }

  waits({ isOver, lock, blockers, milliseconds }: LongWait): void {
    const { pid, settings } = this.#session
    if (settings.get('log_lock_waits') !== 'on') return
    const text = `process ${pid} ${isOver ? 'acquired' : 'still waiting for'} ${lock} after ${milliseconds.toFixed(3)} ms`
    const holders = `Process${blockers.length === 1 ? '' : 'es'} holding the lock: ${blockers.join(', ')}.`
    this.#log('info', text, { detail: isOver ? undefined : holders, statement: this.#statementFor('LOG') })
  }

  /** Who the session is now, for every line about it. */
  get session(): LoggedSession {
    const { settings, identity, startedAt } = this.#session
    const { database, clientAddress, clientPort } = identity.options
    return {
      user: identity.authenticatedUser.name,
      database,
      application: settings.get('application_name'),
      client: clientAddress,
      port: clientPort,
      startedAt: POSTGRES_EPOCH_MS + startedAt / 1000,
      lines: this.#lines,
    }
  }

  #log(level: LogPlace, message: string, fields: Record<string, unknown> = {}, code?: string): void {
    const { pid, server } = this.#session
    server.log(level, message, { process: pid, session: { ...this.session, code }, ...fields })
  }

  #text(): string {
    const portal = this.#portal
    if (portal === undefined) return `statement: ${this.#session.queryText}`
    let name = '<unnamed>'
    for (const [each, { statement }] of this.#session.prepared)
      if (each !== '' && statement === portal.statement) name = each
    return `execute ${name}${portal.name === '' ? '' : `/${portal.name}`}: ${portal.statement.text}`
  }

  #parameters(): string | undefined {
    const portal = this.#portal
    if (portal === undefined || portal.parameters.length === 0) return undefined
    const bytesMax = this.#session.settings.number('log_parameter_max_length')
    if (bytesMax === 0) return undefined
    const types = portal.prepared?.parameterTypes ?? portal.statement.givenTypes
    const text = (value: Value, i: number): string => {
      if (value === null) return 'NULL'
      const type = this.#session.catalog.type(types[i]!)
      const whole = type.output(value, this.#session.context)
      const shown = bytesMax < 0 ? whole : clipBytes(whole, bytesMax)
      return `'${shown.replaceAll("'", "''")}${shown.length < whole.length ? '...' : ''}'`
    }
    return `parameters: ${portal.parameters.map((value, i) => `$${i + 1} = ${text(value, i)}`).join(', ')}`
  }
}
