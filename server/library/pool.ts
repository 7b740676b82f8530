/**
 * node-postgres' pool over the store's sessions. Checking a session out and in costs more than a query by key, so the one that
 * ran the last statement stays at hand until somebody else asks the pool.
 *
 * A session that has ended is replaced. Where it took something along, a transaction or a setting say, the next call fails first.
 *
 * A session that comes back in a transaction stays in it, as with node-postgres: a later call may bring the COMMIT. Whatever
 * gets that session meanwhile is answered without being kept, so the program is warned.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { sqlError } from '../../sql/types/error.ts'
import type { Refusal } from '../listening/visitors.ts'
import { Aside } from './aside.ts'
import { Client, type Places } from './client.ts'
import type { DatabaseOptions } from './config.ts'
import { TRANSACTION } from './local-connection.ts'
import { reported } from './reported.ts'
import type { Outcome, Target, Values } from './runner.ts'

type Connected = Parameters<pg.Pool['connect']>[0]

/** So long the program's new queries wait for those that run to end, at a time. */
const PAUSE_MS = 1000
/** Those that were in its way have ended: the next pause is twice as long as they took, up to this. */
const PAUSE_MS_MAX = 6000
/** Until they have, there is no other for so long. */
const UNPAUSED_MS = 15_000
const LOOK_AGAIN_MS = 2
const CONNECTS_MAX = 20
const ROLLBACK = /^\s*(?:rollback|abort)(?:\s+(?:work|transaction))?[\s;]*$/i
const LEFT_OPEN =
  'a transaction was left open in a session of the pool: what later calls write there is lost unless COMMIT reaches that session. Use db.transaction(), or end a transaction before release()'
/** So long calls wait for a session, while none comes back or runs anything, before the program is warned. */
const STARVED_MS = 5000
const STARVED =
  'all sessions of the pool are taken and idle, and further calls wait for one. Inside db.transaction() use its argument, not db; release what pool.connect() gave; or raise Config.sessions'
const ENDED = 'Cannot use a pool after calling end on the pool'
const ROLLED_BACK = 'the pool has ended with a transaction still open: all that was written in it is rolled back'

export class Pool extends pg.Pool implements Target {
  /** Of node-postgres: what `connect` does when no session is idle. */
  declare newClient: (waiting: { callback(error: Error | undefined, client: Client): void }) => void
  readonly aside = new Aside(
    () => this.#connectAside(),
    () => this.loseTransaction(),
  )
  #atHand: Client | undefined
  #isDraining = false
  readonly #sessions = new Set<Client>()
  readonly #taken = new Set<Client>()
  /** Of those: they were in a transaction of earlier calls when they were taken. */
  readonly #takenOpen = new Set<Client>()
  /** The last pause that was in vain: when it began, which sessions it still waits for, and how long the next may be. */
  #inVain: { readonly at: number; readonly inTheWay: Set<Client>; nextMs: number } | undefined
  /** Nobody gets a session before it is over. */
  #pause: Promise<void> | undefined
  /** Of a session that has ended, until the program has been told. */
  #loss: string | undefined
  #hasWarned = false
  /** While calls wait, and for good once it has warned. */
  #starving: NodeJS.Timeout | undefined
  #releases = 0

  constructor(place: Places, options: DatabaseOptions) {
    super({
      Client: Client.bind(undefined, place, options),
      max: options.sessions,
      idleTimeoutMillis: 0,
      allowExitOnIdle: true,
    })
    this.on('error', (_, client) => {
      this.#loss ??= (client as Client).loss
    })
    this.on('connect', (client) => this.#sessions.add(client as Client))
    this.on('remove', (client) => this.#sessions.delete(client as Client))
    this.on('acquire', (client) => {
      this.#taken.add(client as Client)
      if (isLeftOpen(client as Client)) this.#takenOpen.add(client as Client)
    })
    this.on('release', (isBroken, client) => {
      this.#releases++
      this.#taken.delete(client as Client)
      if (this.#takenOpen.delete(client as Client) && isBroken && (client as Client).isInTransaction)
        this.loseTransaction()
      if ((client as Client).isReplaceable) this.options.max--
      if (!isBroken) this.#warnIfOpen(client as Client)
      if (this.#inVain !== undefined) this.#cameBack(client as Client)
    })
  }

  async run(text: string, values: Values, isSingle = false): Promise<Outcome> {
    this.#forgiveRollback(text)
    let client = this.#atHand
    if (client === undefined || client.hasEnded || this.#loss !== undefined) client = await this.connect()
    else this.#atHand = undefined
    const had = client.isInTransaction ? TRANSACTION : (client.hasHeld ??= client.holds)
    try {
      const outcome = await client.run(text, values, isSingle)
      this.#warnIfOpen(client)
      if (this.#inVain !== undefined) this.#cameBack(client)
      const goesOn = this.#pause === undefined || client.isInTransaction
      if (this.#atHand === undefined && this.waitingCount === 0 && !this.ending && goesOn) {
        this.#atHand = client
        client.unref()
      } else this.#release(client)
      return outcome
    } catch (error) {
      // It may be left in a failed transaction, or with a lock that the rest of the text would have given back.
      if (had === undefined) client.release(true)
      else await this.#recover(client, had)
      if (had === undefined && client.hasMissed(error) && !this.#isDraining)
        return await this.run(text, values, isSingle)
      throw error
    }
  }

  override query = ((...args: readonly [string | { text?: string }, ...unknown[]]): unknown => {
    this.#forgiveRollback(typeof args[0] === 'string' ? args[0] : (args[0]?.text ?? ''))
    return Reflect.apply(pg.Pool.prototype.query, this, args)
  }) as pg.Pool['query']

  /** Who rolls back need not be told that this has happened already. */
  #forgiveRollback(text: string): void {
    if (this.#loss === TRANSACTION && ROLLBACK.test(text)) this.#loss = undefined
  }

  /** After a failed statement, in a session that `had` something of earlier calls. */
  async #recover(client: Client, had: string): Promise<void> {
    try {
      // An error comes before the word of where the transaction stands.
      await client.query('')
      if (client.isInTransaction) {
        if (had === TRANSACTION) this.loseTransaction()
        await client.query('ROLLBACK')
      }
      client.release(client.holds === undefined)
    } catch {
      this.#loss ??= client.loss
      client.release(true)
    }
  }

  /** One that earlier calls had left open is rolled back. */
  loseTransaction(): void {
    this.#loss ??= TRANSACTION
  }

  override connect(): Promise<Client>
  override connect(callback: Connected): void
  override connect(callback?: Connected): unknown {
    this.#putBack()
    const loss = this.#loss
    this.#loss = undefined
    return loss === undefined ? this.#connect(callback) : refuse(lostWithSession(loss), callback)
  }

  /**
   * For the library's own work, which the program does not wait for: it stays out of a transaction that the program has left open, and a
   * loss is not told to it. A session that `isReplaceable` is not used again.
   */
  async #connectAside(): Promise<Client> {
    if (this.#atHand?.isInTransaction !== true) {
      this.#putBack()
      const client = await (this.#connect(undefined) as Promise<Client>)
      if (!client.isInTransaction) return client
      client.release()
    }
    return await this.connectReplaceable()
  }

  /** For the library's own work, which goes on in another session when this one ends. It keeps it for long, so there is one more meanwhile. */
  async connectReplaceable(): Promise<Client> {
    this.options.max++
    let client: Client | undefined
    try {
      client = Object.assign(await this.#connectApart(), { isReplaceable: true })
      // To wait is its work.
      await client.query('SET idle_session_timeout = 0')
      return client
    } catch (error) {
      if (client === undefined) this.options.max--
      else client.release(true)
      throw error
    }
  }

  /** A new session: an idle one may have the program's transaction, lock or temporary table. What it has just SET is followed, though. */
  async #connectApart(): Promise<Client> {
    if (this.#pause !== undefined) await this.#pause
    if (this.#isDraining || this.ending) throw new Error(ENDED)
    const last = this.#atHand
    if (last?.holds === 'changed settings' && !last.isInTransaction && !last.hasEnded) {
      this.#atHand = undefined
      last.ref()
      return last
    }
    return await new Promise<Client>((resolve, reject) => {
      this.newClient({ callback: (error, client) => (error ? reject(error) : resolve(client)) })
    })
  }

  #connect(callback: Connected | undefined): unknown {
    if (this.#isDraining) return refuse(new Error(ENDED), callback)
    if (callback !== undefined) return this.#checkOut(callback)
    return new Promise((resolve, reject) =>
      this.#checkOut((error, client) => (error ? reject(error) : resolve(client))),
    )
  }

  /** The process that had the store may end while a session is made. */
  #checkOut(callback: Connected, tries = 1): void {
    const connect = (): void =>
      super.connect((error, client, release) => {
        if (!error || tries === CONNECTS_MAX || !isOfLeavingHost(error)) callback(error, client, release)
        else setTimeout(() => this.#checkOut(callback, tries + 1), tries * LOOK_AGAIN_MS)
      })
    if (this.#pause === undefined) connect()
    else void this.#pause.then(connect)
    this.#watchWaiting()
  }

  /** Transactions whose functions call `db` wait for each other's sessions for ever. */
  #watchWaiting(): void {
    if (this.#starving !== undefined || this.waitingCount === 0) return
    const releases = this.#releases
    this.#starving = setTimeout(() => {
      const isStuck =
        this.#releases === releases && [...this.#taken].every((each) => each.isReplaceable || each.readyForQuery)
      if (isStuck && this.waitingCount > 0) return process.emitWarning(STARVED)
      this.#starving = undefined
      this.#watchWaiting()
    }, STARVED_MS).unref()
  }

  /** Does the work as soon as there is no session whose end the program would notice. Otherwise says why not. */
  async whenIdle(work: () => Promise<void>): Promise<Refusal | undefined> {
    let goOn = (): void => {}
    this.#pause = new Promise((resolve) => {
      goOn = resolve
    })
    try {
      if (this.#atHand?.isInTransaction !== true) this.#putBack()
      const at = performance.now()
      if (this.#inVain !== undefined && at - this.#inVain.at > UNPAUSED_MS) this.#inVain = undefined
      const pauseMs = this.#inVain?.nextMs ?? PAUSE_MS
      do {
        await sleep(LOOK_AGAIN_MS)
        const noticed = [...this.#sessions].filter((client) => !client.hasEnded && !client.isReplaceable)
        const unnoticed = [...this.#taken].filter((client) => client.hasEnded || client.isReplaceable).length
        if (this.totalCount - this.idleCount > unnoticed || noticed.some((client) => client.isInTransaction)) continue
        const held = noticed.map((client) => client.holds).find((what) => what !== undefined)
        if (held !== undefined) return { reason: `one of its sessions has ${held}`, isPassing: false }
        await work()
        return undefined
      } while (performance.now() < at + pauseMs)
      if (pauseMs > 0) {
        const inTheWay = [...this.#sessions].filter(
          (client) => !client.isReplaceable && (this.#taken.has(client) || client.isInTransaction),
        )
        this.#inVain = { at, inTheWay: new Set(inTheWay), nextMs: 0 }
      }
      return { reason: 'it is in a transaction, or keeps a session in use', isPassing: true }
    } finally {
      this.#pause = undefined
      goOn()
    }
  }

  #warnIfOpen(client: Client): void {
    if (this.#hasWarned || !isLeftOpen(client)) return
    this.#hasWarned = true
    process.emitWarning(LEFT_OPEN)
  }

  #cameBack(client: Client): void {
    const inVain = this.#inVain!
    if ((client.isInTransaction && !client.hasEnded) || !inVain.inTheWay.delete(client)) return
    if (inVain.inTheWay.size === 0) inVain.nextMs = Math.min(PAUSE_MS_MAX, 2 * (performance.now() - inVain.at))
  }

  /** Ends the pool once those who wait for a session have one: `end` would leave them waiting forever. */
  async drain(): Promise<void> {
    this.#isDraining = true
    if (this.#pause !== undefined) await this.#pause
    // The last in the queue. If no session can be had, those before it have been told.
    if (this.waitingCount > 0) await Promise.allSettled([super.connect().then((client) => client.release())])
    // A query builder may have ended it already.
    if (!this.ending) await this.end()
  }

  /** Whatever they still have open is rolled back. Not waited for: the process that has the store may be stopped. */
  cutOff(): void {
    for (const client of this.#taken) void client.end()
  }

  override end(): Promise<void>
  override end(callback: () => void): void
  override end(callback?: () => void): unknown {
    this.#putBack()
    if (!this.ending && [...this.#sessions].some((client) => !this.#taken.has(client) && isLeftOpen(client)))
      process.emitWarning(ROLLED_BACK)
    return super.end(callback!)
  }

  #putBack(): void {
    const client = this.#atHand
    this.#atHand = undefined
    if (client !== undefined) this.#release(client)
  }

  #release(client: Client): void {
    this.#loss ??= client.loss
    client.release()
  }
}

/** What it still runs may be the transaction's end. */
const isLeftOpen = (client: Client): boolean => client.isInTransaction && client.readyForQuery && !client.hasEnded

const isOfLeavingHost = ({ code, syscall, message }: NodeJS.ErrnoException): boolean =>
  ['connect', 'read', 'write'].includes(syscall ?? '') ||
  code === '57P01' ||
  message === 'the database system is shutting down' ||
  message === 'Connection terminated unexpectedly'

const refuse = (error: Error, callback: Connected | undefined): unknown =>
  callback === undefined ? Promise.reject(error) : callback(error, undefined, () => {})

function lostWithSession(loss: string): Error {
  const error = sqlError('08003', `a session of this program has ended while it had ${loss}`, {
    detail:
      'It was terminated, a statement of its transaction has failed, or the process that had the store has ended or left it to a server.',
    hint: 'This call has done nothing. The next one gets a new session.',
  })
  return reported(error, 'ERROR')
}
