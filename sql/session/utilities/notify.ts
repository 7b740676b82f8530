/**
 * LISTEN, NOTIFY, UNLISTEN (PostgreSQL 15 manual, SQL commands). All three take effect at commit: a rolled-back NOTIFY is
 * never heard, equal notifications of one transaction are heard once, in the order they were first sent.
 *
 *     NOTIFY → pending of the transaction ──commit──► every listening session of the database: at once when it is idle,
 *                                                     else when its statement ends and it is outside of a transaction
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { sqlError, tooFarBehind } from '../../types/error.ts'
import { heapBytesMax } from '../../types/heap.ts'
import type { Backend, Server } from '../backend.ts'
import type { Notified } from '../nodes/cluster.ts'
import type { Marked } from '../transaction.ts'
import { define } from '../utility.ts'

interface Notification {
  readonly pid: number
  readonly channel: string
  readonly payload: string
}
type Change =
  | { readonly kind: 'listen' | 'unlisten'; readonly channel: string }
  | { readonly kind: 'unlisten-all' }
  | { readonly kind: 'notify'; readonly notification: Notification }

const PAYLOAD_BYTES = 8000 // shorter than this, as NOTIFY_PAYLOAD_MAX_LENGTH
const NAME_BYTES = 64

/** No text holds a zero. */
const keyOf = ({ channel, payload }: Notification): string => `${channel}\0${payload}`
const sizeOf = (notification: Notification): number => bytesOf(keyOf(notification))

/** One session's channels and what its transaction will do. */
class Notifications implements Marked {
  readonly channels = new Set<string>()
  #changes: Change[] = []
  /** The notifications among them, by `keyOf`. */
  readonly #sent = new Set<string>()
  #hooked = false
  #hasListened = false
  readonly #session: Backend

  constructor(session: Backend) {
    this.#session = session
    session.transaction.marked.push(this)
  }

  mark(): number {
    return this.#changes.length
  }
  keepsHere(): string | undefined {
    return this.#changes.length === 0 ? undefined : 'executed LISTEN, UNLISTEN, or NOTIFY'
  }
  undoTo(mark: number): void {
    // The end of a transaction undoes to 0 before it tells its hooks: they have taken the changes by then, or drop them.
    if (mark === 0 && this.#session.transaction.block === 'idle') return
    for (const each of this.#changes.splice(mark))
      if (each.kind === 'notify') this.#sent.delete(keyOf(each.notification))
  }

  add(change: Change): void {
    if (change.kind === 'notify') {
      const key = keyOf(change.notification)
      if (this.#sent.has(key)) return
      this.#sent.add(key)
    }
    if (change.kind === 'listen' && !this.#hasListened) {
      this.#hasListened = true
      this.#session.onDiscard.push(() => this.channels.clear())
    }
    this.#changes.push(change)
    if (this.#hooked) return
    this.#hooked = true
    this.#session.hooks.ended.push((committed) => {
      const changes = this.#changes
      this.#changes = []
      this.#sent.clear()
      this.#hooked = false
      if (!committed) return
      // What a session hears goes by the channels that it has in the end.
      const before = changes.some(({ kind }) => kind !== 'notify') ? new Set(this.channels) : undefined
      for (const each of changes) if (each.kind !== 'notify') this.#apply(each)
      if (before !== undefined) this.#dropWaiting((channel) => before.has(channel) && !this.channels.has(channel))
      for (const each of changes) if (each.kind === 'notify') this.#apply(each)
      this.#tellElsewhere(changes)
    })
  }

  #dropWaiting(isLeft: (channel: string) => boolean): void {
    const backlog = waiting.get(this.#session)
    if (backlog !== undefined) backlog.notifications = backlog.notifications.filter(({ channel }) => !isLeft(channel))
  }

  #tellElsewhere(changes: readonly Change[]): void {
    const { server, pid, databaseOid: database } = this.#session
    if (server.cluster === undefined) return
    const notifications = changes.flatMap((each) => (each.kind === 'notify' ? [each.notification] : []))
    if (notifications.length > 0) server.cluster.signalElsewhere({ kind: 'notified', pid, database, notifications })
  }

  #apply(change: Change): void {
    switch (change.kind) {
      case 'listen':
        this.channels.add(change.channel)
        return
      case 'unlisten':
        this.channels.delete(change.channel)
        return
      case 'unlisten-all':
        this.channels.clear()
        return
      case 'notify':
        this.#session.server.notified.bytes += sizeOf(change.notification)
        for (const backend of listeners(this.#session.server, this.#session.databaseOid, change.notification.channel))
          deliver(backend, change.notification)
    }
  }
}

const listening = new WeakMap<Backend, Notifications>()
function notificationsOf(session: Backend): Notifications {
  let found = listening.get(session)
  if (found === undefined) listening.set(session, (found = new Notifications(session)))
  return found
}

function* listeners(server: Server, database: Oid, channel: string): Iterable<Backend> {
  for (const backend of server.backends.values())
    if (backend.databaseOid === database && listening.get(backend)?.channels.has(channel)) yield backend
}

/** For sessions whose LISTEN was not passed on to the primary. What they read next has the commit that they have heard of. */
export function hearFromElsewhere(server: Server, { pid, database, notifications }: Notified): void {
  for (const { channel, payload } of notifications)
    for (const backend of listeners(server, database, channel)) {
      backend.passage?.heardOfCommit()
      deliver(backend, { pid, channel, payload })
    }
}

/** What a listener in a transaction has yet to hear. */
interface Backlog {
  notifications: Notification[]
  bytes: number
}
const waiting = new WeakMap<Backend, Backlog>()

/** With the objects that hold it. */
const weightOf = ({ channel, payload }: Notification): number => 100 + bytesOf(channel) + bytesOf(payload)
let room: number | undefined
const backlogMax = (): number => (room ??= heapBytesMax() / 4)

export function deliver(backend: Backend, notification: Notification): void {
  const known = waiting.get(backend)
  const backlog = known ?? { notifications: [], bytes: 0 }
  backlog.notifications.push(notification)
  backlog.bytes += weightOf(notification)
  if (known === undefined) {
    waiting.set(backend, backlog)
    backend.whenIdle((sink) => {
      waiting.delete(backend)
      for (const each of backlog.notifications) sink?.notification(each.pid, each.channel, each.payload)
    })
  } else if (notification.pid !== backend.pid && backlog.bytes > backlogMax()) {
    backlog.notifications = []
    backend.terminateWith(tooFarBehind())
  }
}

/** How near the listener who is furthest behind is to being ended. */
export function queueUsage({ server }: Backend): number {
  let most = 0
  for (const backend of server.backends.values()) most = Math.max(most, waiting.get(backend)?.bytes ?? 0)
  return most === 0 ? 0 : Math.min(1, most / backlogMax())
}

const bytesOf = (text: string): number => Buffer.byteLength(text)

/** NOTIFY and pg_notify. */
export function notify(session: Backend, channel: string, payload: string): void {
  if (channel === '') throw sqlError('22023', 'channel name cannot be empty')
  if (bytesOf(channel) >= NAME_BYTES) throw sqlError('22023', 'channel name too long')
  if (bytesOf(payload) >= PAYLOAD_BYTES) throw sqlError('22023', 'payload string too long')
  notificationsOf(session).add({ kind: 'notify', notification: { pid: session.pid, channel, payload } })
}

export const channelsOf = (session: Backend): Iterable<string> => listening.get(session)?.channels ?? []

export function registerNotify(): void {
  define('NotifyStmt', (session, node) => {
    notify(session, node.conditionname!, node.payload ?? '')
    return 'NOTIFY'
  })
  define('ListenStmt', (session, node) => {
    // The session's other channels are on the primary, and so would its UNLISTEN be.
    session.passage?.refuseHere('LISTEN')
    notificationsOf(session).add({ kind: 'listen', channel: node.conditionname! })
    return 'LISTEN'
  })
  define('UnlistenStmt', (session, node) => {
    const channel = node.conditionname ?? ''
    notificationsOf(session).add(channel === '' ? { kind: 'unlisten-all' } : { kind: 'unlisten', channel })
    return 'UNLISTEN'
  })
}
