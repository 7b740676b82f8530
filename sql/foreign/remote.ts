/**
 * A session's connections to foreign servers, one for each user mapping. Their transactions follow the session's:
 *
 *     first use                    START TRANSACTION, at REPEATABLE READ or SERIALIZABLE, so that scans agree with each other
 *     first use after a mark       SAVEPOINT; where there are many, after a RELEASE of those that nothing can return to
 *     undo to a mark               ROLLBACK TO the first savepoint since
 *     commit                       COMMIT, just before the session's own; there is no two-phase commit
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { optionMap } from '../catalog/descriptors/foreign.ts'
import { type Pause, SLICE_OVER } from '../executor/operator.ts'
import { Frame } from '../routines/plpgsql/machine.ts'
import type { Backend } from '../session/backend.ts'
import type { Level, Marked } from '../session/transaction.ts'
import { notSupported, sqlError } from '../types/error.ts'
import type { Settings } from '../types/settings.ts'

export type TextRow = readonly (string | null)[]
export interface Reply {
  readonly rows: readonly TextRow[]
  readonly count: number
  /** How many columns it has: none unless it is a query's. */
  readonly width: number
  readonly tag: string
  /** How that session writes dates and intervals, as far as it has said so. */
  readonly styles: Partial<Pick<Settings, 'dateOrder' | 'intervalStyle'>>
}
/** Begins the context of an error that a link has met. */
export const REMOTE_COMMAND = 'remote SQL command: '

/** A connection. Queries run in the order of the calls, once it is made. */
export interface Link {
  readonly isClosed: boolean
  /** The reply to the text's last statement. */
  query(text: string): Promise<Reply>
  /** Ends the query that is running, if any. */
  cancel(): void
  close(): void
}
/** `options`: libpq's. `needsPassword`: a server that lets the user in without one is refused. */
export type Connect = (server: string, options: ReadonlyMap<string, string>, needsPassword: boolean) => Link

let connect: Connect = () => {
  throw notSupported('a foreign server without a network')
}
export function connectWith(given: Connect): void {
  connect = given
}

export const openLink: Connect = (server, options, needsPassword) => connect(server, options, needsPassword)

/** Under these, names and values mean the same on both sides. */
const SETTINGS = [
  'search_path = pg_catalog',
  "timezone = 'UTC'",
  'datestyle = ISO',
  'intervalstyle = postgres',
  'extra_float_digits = 3',
  'standard_conforming_strings = on',
]
  .map((setting) => `SET LOCAL ${setting}; `)
  .join('')

/** Each savepoint that has written holds a lock in PostgreSQL until it is released. So many are left alone. */
const SAVEPOINTS_KEPT = 64

interface Savepoint {
  /** It stands for the marks after `since`, up to `mark`. */
  readonly since: number
  readonly mark: number
  /** The statements and calls within which it was set. */
  readonly running: readonly object[]
}

export class Remote implements Marked {
  readonly #session: Backend
  readonly #server: Oid
  readonly #mapping: Oid
  #link: Link | undefined
  /** What the link was made with. */
  #options = ''
  #marks = 0
  #cursors = 0
  /** Undefined outside of a transaction. */
  #savepoints: Savepoint[] | undefined
  /** The other server has confirmed the transaction's first savepoint. */
  #hasBegun = false

  constructor(session: Backend, server: Oid, mapping: Oid) {
    this.#session = session
    this.#server = server
    this.#mapping = mapping
    session.transaction.marked.push(this)
    session.onEnd.push(() => this.#link?.close())
  }

  query(text: string): Promise<Reply> {
    const start = this.#savepoints === undefined ? this.#begin() : ''
    const savepoints = this.#savepoints!
    const since = savepoints.at(-1)?.mark ?? -1
    if (since === this.#marks) return this.#link!.query(text)
    const { runner, callers, aroundUtility } = this.#session
    // The runner makes its suspensions anew for each statement.
    const running = [runner.suspensions, ...callers, ...(aroundUtility?.callers ?? [])]
    let release = ''
    while (savepoints.length > SAVEPOINTS_KEPT && !this.#needsLast(savepoints, running))
      release = `RELEASE s${savepoints.pop()!.mark}; `
    savepoints.push({ since, mark: this.#marks, running })
    // Apart from the text: a syntax error in that would keep the savepoint from being set.
    const set = this.#link!.query(`${start}${release}SAVEPOINT s${this.#marks}`).then(() => {
      this.#hasBegun ||= savepoints === this.#savepoints
    })
    return Promise.all([set, this.#link!.query(text)]).then(([, reply]) => reply)
  }

  /** The same from inside an operator. */
  ask(text: string): Generator<Pause, Reply, undefined> {
    return awaited(this.#session, this.query(text), 'a foreign table')
  }

  newCursor(): string {
    return `c${++this.#cursors}`
  }

  /**
   * Nobody says when a mark is given up, so those who hold one are asked: savepoints, and blocks with EXCEPTION. A statement that has to
   * begin anew returns to its start or to its first write, which may come after a read: to one of its first two savepoints.
   */
  #needsLast(savepoints: readonly Savepoint[], running: readonly object[]): boolean {
    const [last, earlier] = [savepoints.at(-1)!, savepoints.at(-3)!]
    if (running.some((each) => last.running.includes(each) && !earlier.running.includes(each))) return true
    const { transaction } = this.#session
    const place = transaction.marked.indexOf(this)
    const isServed = ({ marks }: Level): boolean => (marks[place] ?? 0) > last.since && marks[place]! <= last.mark
    return (
      transaction.savepoints.some(isServed) ||
      running.some((each) => each instanceof Frame && each.active.some((block) => isServed(block.mark)))
    )
  }

  #begin(): string {
    const { catalog, transaction, hooks, isSuperuser, userOid } = this.#session
    const server = catalog.own('foreign-server', this.#server)!
    const given = [
      `user=${catalog.role(userOid)!.name}`,
      ...server.options,
      ...catalog.own('user-mapping', this.#mapping)!.options,
    ]
    const options = optionMap(given)
    const needsPassword = !isSuperuser && isOn(options.get('password_required'))
    const wanted = JSON.stringify([given, needsPassword])
    if (this.#link?.isClosed !== false || wanted !== this.#options) {
      this.#link?.close()
      this.#link = connect(server.name, options, needsPassword)
      this.#options = wanted
    }
    this.#savepoints = []
    this.#hasBegun = false
    hooks.beforeCommit.push(() => this.#commit())
    return `START TRANSACTION ISOLATION LEVEL ${transaction.isolation === 'serializable' ? 'SERIALIZABLE' : 'REPEATABLE READ'}; ${SETTINGS}`
  }

  async #commit(): Promise<void> {
    if (this.#savepoints === undefined || this.#session.transaction.isPreparing) return
    // In a failed transaction the SELECT fails, where COMMIT alone would roll back in silence.
    await this.#session.waits.interruptible(this.#link!.query('SELECT; COMMIT'), 'IPC')
    this.#savepoints = undefined
  }

  mark(): number {
    return ++this.#marks
  }

  undoTo(mark: number): void {
    const savepoints = this.#savepoints ?? []
    const at = savepoints.findIndex((each) => each.mark >= mark)
    if (at < 0) return
    const link = this.#link!
    // Its savepoint was released, and no other undoes the same: the transaction must not commit.
    if (mark <= savepoints[at]!.since) link.close()
    const { txn, isolation } = this.#session.transaction
    // A transaction that goes on with its snapshot keeps the one there too.
    const keepsSnapshot = txn !== undefined && isolation !== 'read-committed' && this.#hasBegun && !link.isClosed
    const ends = at === 0 && !keepsSnapshot
    link.cancel()
    // Nobody waits for this. If it fails, the closed link fails whatever the transaction still asks, its commit too.
    link.query(ends ? 'ROLLBACK' : `ROLLBACK TO s${savepoints[at]!.mark}`).catch(() => link.close())
    this.#savepoints = ends ? undefined : savepoints.slice(0, at + 1)
  }

  keepsHere(): string | undefined {
    return this.#savepoints && 'operated on postgres_fdw foreign tables'
  }
}

/** Waits for a reply, or for a cancel. The statement is never begun anew for it: `what` has been sent. */
export function* awaited(session: Backend, coming: Promise<Reply>, what: string): Generator<Pause, Reply, undefined> {
  const outcome: { reply?: Reply; error?: unknown } = {}
  const answered = coming.then((reply) => Object.assign(outcome, { reply }))
  session.waits.await(answered, 'IPC', (error) => Object.assign(outcome, { error }))
  yield SLICE_OVER
  if (outcome.reply !== undefined) return outcome.reply
  throw (outcome.error as Error | undefined) ?? notSupported(`${what} in an expression that cannot wait`)
}

/** A Boolean option that is on unless it is set. */
export const isOn = (value = 'true'): boolean => /^(true|on)$/i.test(value)

const remotes = new WeakMap<Backend, Map<string, Remote>>()

/** The current user's connection to a server. */
export function remoteOf(session: Backend, server: Oid): Remote {
  const { catalog, userOid, isSuperuser } = session
  const wrapper = catalog.own('foreign-data-wrapper', catalog.own('foreign-server', server)!.wrapper)!
  if (wrapper.handler === 0) throw sqlError('55000', `foreign-data wrapper "${wrapper.name}" has no handler`)
  const mappings = [...catalog.ownAll('user-mapping')].filter((row) => row.server === server)
  const mapping = mappings.find(({ role }) => role === userOid) ?? mappings.find(({ role }) => role === 0)
  if (mapping === undefined) throw sqlError('42704', `user mapping not found for "${catalog.role(userOid)?.name}"`)
  const open = remotes.get(session) ?? new Map<string, Remote>()
  remotes.set(session, open)
  // Nobody inherits a connection that a superuser got without a password, or one made under another role's name.
  const key = `${mapping.oid} ${isSuperuser} ${optionMap(mapping.options).has('user') || userOid}`
  if (!open.has(key)) open.set(key, new Remote(session, server, mapping.oid))
  return open.get(key)!
}
