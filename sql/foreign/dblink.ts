/**
 * dblink: statements sent to another server as texts, over a connection that is opened for one call or kept under a name. What
 * happens there is no part of the session's transaction, which is what programs use it for: a log that outlives a rollback.
 * https://www.postgresql.org/docs/15/dblink.html
 */
import type { Pause } from '../executor/operator.ts'
import { answered } from '../routines/call.ts'
import type { Backend } from '../session/backend.ts'
import type { SessionCallContext } from '../session/call-context.ts'
import { ofSession } from '../session/functions/session-function.ts'
import { notSupported, SqlError, sqlError } from '../types/error.ts'
import { type FunctionTable, set } from '../types/function.ts'
import type { TypeContext } from '../types/type.ts'
import { ArrayValue, RecordValue, type Value } from '../types/value.ts'
import { connectionOptions } from './connection-string.ts'
import { awaited, type Link, openLink, REMOTE_COMMAND, type Reply } from './remote.ts'

type Steps<T> = Generator<Pause, T, undefined>

/** A session's connections by name; the one without a name is under undefined. */
const kept = new WeakMap<Backend, Map<string | undefined, Link>>()
function linksOf(session: Backend): Map<string | undefined, Link> {
  const known = kept.get(session)
  if (known !== undefined) return known
  const links = new Map<string | undefined, Link>()
  kept.set(session, links)
  session.onEnd.push(() => {
    for (const link of links.values()) link.close()
  })
  return links
}

const notAvailable = (name: string | undefined): SqlError =>
  sqlError('08003', name === undefined ? 'connection not available' : `connection "${name}" not available`)

/** A call that is given up, by a cancel or a timeout, ends its query over there too. */
function* ask(session: Backend, link: Link, text: string): Steps<Reply> {
  let isOver = false
  session.runner.doneOutside++
  try {
    const reply = link.query(text).finally(() => {
      isOver = true
    })
    return yield* awaited(session, reply, 'dblink')
  } finally {
    if (!isOver) link.cancel()
  }
}

function* connected(session: Backend, text: string): Steps<Link> {
  const { catalog, isSuperuser, settings, userOid } = session
  if ([...catalog.ownAll('foreign-server')].some(({ name }) => name === text))
    throw notSupported('dblink to a foreign server by its name')
  const given = connectionOptions(text)
  if (!isSuperuser && ['sslcert', 'sslkey', 'sslrootcert'].some((name) => given.has(name)))
    throw sqlError('42501', 'only superusers may name TLS files')
  if (!isSuperuser && !given.get('password'))
    throw sqlError('2F003', 'password is required', {
      detail: 'Non-superusers must provide a password in the connection string.',
    })
  const own = { user: catalog.role(userOid)!.name, port: settings.get('port'), application_name: 'dblink' }
  const link = openLink('dblink', new Map([...Object.entries(own), ...given]), !isSuperuser)
  let isMade = false
  try {
    yield* ask(session, link, '')
    isMade = true
    return link
  } finally {
    if (!isMade) link.close()
  }
}

const isOfLink = (error: unknown): error is SqlError =>
  error instanceof SqlError && error.fields.context?.startsWith(REMOTE_COMMAND) === true

/** Arguments: `[connection,] statement [, fail on error]`. Undefined: it has failed there, and a notice has said so. */
function* send(session: Backend, args: readonly Value[]): Steps<Reply | undefined> {
  const texts = args.filter((each) => typeof each === 'string')
  const where = texts.length > 1 ? texts[0] : undefined
  const named = linksOf(session).get(where)
  if (named === undefined && where === undefined) throw notAvailable(where)
  const link = named ?? (yield* connected(session, where!))
  try {
    return yield* ask(session, link, texts.at(-1)!)
  } catch (error) {
    if (args.at(-1) !== false || !isOfLink(error) || session.isInterrupted) throw error
    session.notice({ severity: 'NOTICE', code: error.code, message: error.message, fields: error.fields })
    return undefined
  } finally {
    if (named === undefined) link.close()
  }
}

const waiting = (run: (session: Backend, args: readonly Value[]) => Steps<Value>) =>
  ofSession((session, ...args: Value[]) => answered(session, () => run(session, args)) as Value)

export const DBLINK_FUNCTIONS: FunctionTable = {
  dblink_connect: waiting(function* (session, args) {
    const name = args.length > 1 ? (args[0] as string) : undefined
    const links = linksOf(session)
    if (name !== undefined && links.has(name)) throw sqlError('42710', 'duplicate connection name')
    const link = yield* connected(session, args.at(-1) as string)
    links.get(name)?.close()
    links.set(name, link)
    return 'OK'
  }),
  dblink_disconnect: ofSession((session, ...[name]: string[]) => {
    const links = linksOf(session)
    const link = links.get(name)
    if (link === undefined) throw notAvailable(name)
    link.close()
    links.delete(name)
    return 'OK'
  }),
  dblink_get_connections: ofSession((session) => {
    const names = [...linksOf(session).keys()].filter((name) => name !== undefined)
    return names.length === 0 ? null : ArrayValue.of(names)
  }),
  dblink_exec: waiting(function* (session, args) {
    const reply = yield* send(session, args)
    if (reply !== undefined && reply.width > 0) throw sqlError('2F003', 'statement returning results not allowed')
    return reply?.tag ?? 'ERROR'
  }),
  dblink_record: set<Value[]>(({ context, columns }) => {
    const session = (context as SessionCallContext).host as Backend
    function* rows(...args: Value[]): Generator<Value | Pause, void, undefined> {
      if (columns === undefined)
        throw sqlError('0A000', 'function returning record called in context that cannot accept type record')
      const reply = yield* send(session, args)
      if (reply === undefined) return
      if (Math.max(reply.width, 1) !== columns.length)
        throw sqlError('42804', 'remote query result rowtype does not match the specified FROM clause rowtype')
      const [types, names] = [columns.map(({ type }) => type), columns.map(({ name }) => name)]
      const { dateOrder, intervalStyle } = { ...context.settings, ...reply.styles }
      const isReadAlike = dateOrder === context.settings.dateOrder && intervalStyle === context.settings.intervalStyle
      const asWritten: TypeContext = {
        type: (oid) => context.type(oid),
        transactionTimestamp: context.transactionTimestamp,
        ...(context.names && { names: context.names }),
        settings: { ...context.settings, ...reply.styles },
      }
      // A command gives one row, with its tag.
      for (const texts of reply.width === 0 ? [[reply.tag]] : reply.rows) {
        const values = columns.map(({ type, typmod }, i) =>
          texts[i] === null ? null : context.type(type).input(texts[i]!, typmod, isReadAlike ? context : asWritten),
        )
        yield new RecordValue(values, types, names)
      }
    }
    // Operators look for pauses among a set's values.
    return rows as (...args: Value[]) => Generator<Value, void, undefined>
  }),
}
