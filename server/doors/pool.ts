/**
 * Sessions for requests. Every request finds one that is like new: a session serves the next request of the same role, database
 * and address only if nothing was left behind in it (`Session.renew`), and otherwise ends. It waits only a moment for that one,
 * because meanwhile it counts against the connection limits and keeps its database from being dropped.
 *
 * A replica's session reads what it has written through the primary. The next request has another one, so it waits for that here.
 */
import { FEATURE } from '../../sql/catalog/own-routines/owners.ts'
import type { ConnectOptions } from '../../sql/session/session.ts'
import { SqlError } from '../../sql/types/error.ts'
import type { Listener } from '../listening/listener.ts'
import { Link } from './link.ts'

/** An idle session ends after one or two of these. */
const SWEEP_MS = 100

export interface Caller {
  readonly user: string
  readonly database: string
  /** undefined: the server itself. */
  readonly address: string | undefined
  /** A session that serves several sockets shows the first one's. */
  readonly port?: number | undefined
  readonly application: string
  readonly encryption?: ConnectOptions['encryption']
  /** Its session begins with these, whatever the role or the database has set. */
  readonly settings?: Readonly<Record<string, string>>
}

export const withSettings = (caller: Caller, settings: Readonly<Record<string, string>>): Caller => ({
  ...caller,
  settings: { ...caller.settings, ...settings },
})

/** A socket's requests have one Caller, so what follows from it is made once. */
function onceEach<T>(make: (caller: Caller) => T): (caller: Caller) => T {
  const made = new WeakMap<Caller, T>()
  return (caller) => made.get(caller) ?? made.set(caller, make(caller)).get(caller)!
}

/** The server's own statements must not find functions and operators where another role has put them. */
export const forOwnSql = onceEach((caller) => withSettings(caller, { search_path: 'pg_catalog, pg_temp' }))

const featuresOf = onceEach(() => new Map<string, Caller>())

/** A superuser's session of this kind ends (42501) before it would run a lesser role's code in alopex.PREFIX…. */
export function forFeature(caller: Caller, prefix: string): Caller {
  const known = featuresOf(caller)
  return known.get(prefix) ?? known.set(prefix, withSettings(caller, { [FEATURE]: prefix })).get(prefix)!
}

/** How values are printed and read is part of the doors' promise, whatever the role or the database has set. */
const PRINTING = [
  ['client_encoding', 'UTF8'],
  ['DateStyle', 'ISO'],
  ['bytea_output', 'hex'],
  ['extra_float_digits', '1'],
  ['array_nulls', 'on'],
] as const

const keyOf = onceEach(
  ({ user, database, address, application, encryption, settings }) =>
    `${user}\0${database}\0${address}\0${application}\0${encryption?.cipher}\0${JSON.stringify(settings)}`,
)

const clientOf = ({ user, database, address }: Caller): string => `${user}\0${database}\0${address}`

export class Pool {
  readonly #listener: Listener
  /** Given back since the last sweep, and before it. */
  #young = new Map<string, Link[]>()
  #old = new Map<string, Link[]>()
  #timer: NodeJS.Timeout | undefined
  /** By client: its last write is on its way from the primary. */
  readonly #arriving = new Map<string, Promise<void>>()

  constructor(listener: Listener) {
    this.#listener = listener
  }

  /** What `work` leaves open is rolled back. */
  async use<T>(caller: Caller, work: (link: Link) => Promise<T>): Promise<T> {
    if (this.#arriving.size > 0) await this.#arriving.get(clientOf(caller))
    const key = keyOf(caller)
    const link = fitOf(this.#young.get(key)) ?? fitOf(this.#old.get(key)) ?? (await this.#open(caller))
    try {
      return await work(link)
    } finally {
      this.#expectWrites(caller, link)
      this.#giveBack(key, link)
    }
  }

  #expectWrites(caller: Caller, link: Link): void {
    const writes = link.untilWritesAreHere()
    if (writes === undefined) return
    const client = clientOf(caller)
    // Without a primary a replica shows what it has, as it does to any new session.
    const arriving = Promise.allSettled([writes]).then(() => {
      if (this.#arriving.get(client) === arriving) this.#arriving.delete(client)
    })
    this.#arriving.set(client, arriving)
  }

  async #open(caller: Caller): Promise<Link> {
    const { user, database, address, application, encryption } = caller
    const parameters = new Map<string, string>([
      ...PRINTING,
      ['application_name', application],
      ...Object.entries(caller.settings ?? {}),
    ])
    const arrival = {
      user,
      database,
      parameters,
      clientAddress: address,
      clientPort: caller.port,
      ...(encryption && { encryption }),
    }
    try {
      return await Link.open(this.#listener, arrival)
    } catch (error) {
      if (!(error instanceof SqlError) || error.code !== '53300' || this.#young.size + this.#old.size === 0) throw error
      // Those that wait for others' requests make room.
      this.#endOld()
      this.#endOld()
      await new Promise(setImmediate)
      return Link.open(this.#listener, arrival)
    }
  }

  #giveBack(key: string, link: Link): void {
    if (!link.renew()) {
      link.close()
      return
    }
    const links = this.#young.get(key)
    if (links === undefined) this.#young.set(key, [link])
    else links.push(link)
    this.#timer ??= setInterval(() => this.#endOld(), SWEEP_MS).unref()
  }

  #endOld(): void {
    for (const links of this.#old.values()) for (const link of links) link.close()
    this.#old = this.#young
    this.#young = new Map()
    if (this.#old.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}

/** While it waited it may have been ended, or its role been changed. */
function fitOf(links: Link[] | undefined): Link | undefined {
  for (let link = links?.pop(); link !== undefined; link = links!.pop()) {
    if (link.renew()) return link
    link.close()
  }
  return undefined
}
