/**
 * Carries out the sagas that are written in alopex.sagas.
 *
 *     pending → executing ─ every step applied → committed
 *                  └ one failed → compensating ─ tombstones, the last step's first → compensated
 *                                      └ one could not be written → failed ─ saga_retry → compensating
 *
 * Whoever holds a saga's advisory lock runs it: the node that took the request, or, once that session is gone, the primary, which
 * looks every second. A step is marked before it is sent, so that after a crash it is known which targets may have it. Those get
 * a tombstone too, which also keeps the step out if it is still on its way.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { HOLD_SAGAS_BEFORE } from '../../sql/session/settings/cluster.ts'
import type { Link } from '../doors/link.ts'
import { type Caller, withSettings } from '../doors/pool.ts'
import type { Log } from '../monitoring/log.ts'
import { deliver, type Target } from './deliver.ts'
import { packed, parseExactly } from './payload.ts'

/** "alos", and the saga's id. */
const LOCK = "1634496371, ('x' || $1)::bit(32)::integer"
/** That no client waits for. Each has a session. */
const BACKGROUND_MAX = 8
const WAITING_MAX = 10_000
const PAGE = 1000
/** One that cannot go on gives up its place, and comes to the end of the queue. */
const IMPATIENT = { lock_timeout: '1s', statement_timeout: '60s' }
/** The server runs them as a superuser, whatever role the database gives its sessions, so without the triggers that others may have made. */
const OF_WORKER = {
  ...IMPATIENT,
  role: 'none',
  session_replication_role: 'replica',
  default_transaction_read_only: 'off',
}
/** A session is idle while a target answers. */
const OF_RUN = { idle_session_timeout: '0' }
const LOOK_AGAIN_MS = 50
const TOMBSTONE = 2
/** One that is being undone has been decided, so a restored copy may finish it. */
const UNFINISHED = `select id, number, state <> 'compensating' and pg_catalog.to_timestamp(created_at_ms / 1000.0)
    < nullif(pg_catalog.current_setting('${HOLD_SAGAS_BEFORE}'), '')::pg_catalog.timestamptz as is_held
  from alopex.sagas where completed_at_ms is null and number > $1 order by number limit ${PAGE}`

interface Step extends Target {
  readonly step_id: number
  readonly payload: string | null
  readonly document: unknown
  readonly flags: number
  readonly status: string
  readonly is_sent: boolean
  readonly compensation_hash: string | null
}

type InSession = <T>(caller: Caller, work: (link: Link) => Promise<T>) => Promise<T>

export class Sagas {
  readonly #inSession: InSession
  readonly #nodeName: () => string
  readonly #sessionsMax: () => number
  readonly #log: Log
  /** Database and id. */
  readonly #background = new Set<string>()
  readonly #waiting = new Map<string, { readonly caller: Caller; readonly id: string }>()
  /** By database: the number at which the last full page ended. */
  readonly #lastSeen = new Map<string, string>()
  /** The databases of whose held sagas the log has told. */
  readonly #holding = new Set<string>()
  /** How many are running that a client waits for. */
  #awaited = 0
  #isLooking = false
  #lastTrouble = ''

  constructor(inSession: InSession, nodeName: () => string, sessionsMax: () => number, log: Log) {
    this.#inSession = inSession
    this.#nodeName = nodeName
    this.#sessionsMax = sessionsMax
    this.#log = log
  }

  /** The saga as JSON, when it has ended. */
  async finish(caller: Caller, id: string): Promise<string> {
    for (; ; await sleep(LOOK_AGAIN_MS)) {
      if (this.#awaited >= this.#share) continue
      this.#awaited++
      const ended = await this.#runIfFree(caller, id).finally(() => this.#awaited--)
      if (ended !== undefined) return ended
    }
  }

  /** Of those that are waited for, and of the others. Each keeps a session, and its step may need another one of this server. */
  get #share(): number {
    return Math.max(1, Math.floor(this.#sessionsMax() / 4))
  }

  /** In its turn. What the queue has no room for, `resume` finds. */
  finishLater(caller: Caller, id: string): void {
    const key = `${caller.database}\0${id}`
    if (this.#waiting.size >= WAITING_MAX || this.#waiting.has(key) || this.#background.has(key)) return
    this.#waiting.set(key, { caller: withSettings(caller, IMPATIENT), id })
    this.#runWaiting()
  }

  #runWaiting(): void {
    for (const [key, { caller, id }] of this.#waiting) {
      if (this.#background.size >= Math.min(BACKGROUND_MAX, this.#share)) return
      this.#waiting.delete(key)
      this.#background.add(key)
      void this.#runIfFree(caller, id)
        .catch((error: Error) =>
          this.#trouble(`saga ${id} is interrupted, and will be taken up again: ${error.message}`),
        )
        .finally(() => {
          this.#background.delete(key)
          this.#runWaiting()
        })
    }
  }

  /** Takes up those that nobody runs: begun in SQL, or left by a crash. A page each time, so that none hides those behind it. */
  async resume(places: readonly { readonly database: string; readonly owner: string }[]): Promise<void> {
    if (this.#isLooking) return
    this.#isLooking = true
    for (const { database, owner } of places) {
      if (this.#waiting.size + PAGE > WAITING_MAX) break
      const caller = { user: owner, database, address: undefined, application: 'alopex sagas', settings: OF_WORKER }
      try {
        const rows = await this.#inSession(caller, (link) =>
          link.rows(UNFINISHED, [this.#lastSeen.get(database) ?? '0']),
        )
        for (const [id, , isHeld] of rows)
          if (isHeld === 't') this.#tellOfHeld(database)
          else this.finishLater(caller, id!)
        if (rows.length === PAGE) this.#lastSeen.set(database, rows.at(-1)![1]!)
        else this.#lastSeen.delete(database)
      } catch (error) {
        this.#trouble(`could not look for unfinished sagas in "${database}": ${(error as Error).message}`)
      }
    }
    this.#isLooking = false
  }

  #tellOfHeld(database: string): void {
    if (this.#holding.has(database)) return
    this.#holding.add(database)
    this.#log.warn(
      `unfinished sagas from the backup are held in "${database}": its server may have ended them since. If that server is gone, delete the ended ones from alopex.sagas, then ALTER SYSTEM RESET ${HOLD_SAGAS_BEFORE} and reload`,
    )
  }

  /** Not once a second. */
  #trouble(message: string): void {
    if (message !== this.#lastTrouble) this.#log.warn(message)
    this.#lastTrouble = message
  }

  #runIfFree(caller: Caller, id: string): Promise<string | undefined> {
    return this.#inSession(withSettings(caller, OF_RUN), async (link) => {
      if ((await link.value(`select pg_catalog.pg_try_advisory_lock(${LOCK})`, [id])) !== 't') return undefined
      const [[state, run] = []] = await link.rows('select state, run from alopex.sagas where id = $1', [id])
      if (state !== undefined) await new Run(link, id, run!).from(state!, this.#nodeName())
      return (await link.value('select alopex.saga($1)', [id])) ?? 'null'
    })
  }
}

class Run {
  readonly #link: Link
  readonly #id: string
  readonly #run: string

  constructor(link: Link, id: string, run: string) {
    this.#link = link
    this.#id = id
    this.#run = run
  }

  async from(state: string, nodeName: string): Promise<void> {
    if (state === 'pending') {
      const sql =
        "update alopex.sagas set state = 'executing', coordinator_agent_id = coalesce(coordinator_agent_id, $2) where id = $1"
      await this.#link.run(sql, [this.#id, nodeName])
    } else if (state !== 'executing' && state !== 'compensating') return
    if (state !== 'compensating' && (await this.#execute())) await this.#end('committed')
    else await this.#end((await this.#compensate()) ? 'compensated' : 'failed')
  }

  async #execute(): Promise<boolean> {
    for (const step of await this.#steps()) {
      if (step.status === 'applied') continue
      await this.#note(step, 'is_sent = true')
      const record = { key: this.#keyOf(step), flags: step.flags, payload_b64: step.payload ?? packed(step.document) }
      const delivery = await deliver(step, record, step.is_sent)
      if (delivery.kind === 'written') {
        await this.#note(step, "status = 'applied', record_hash = $3", delivery.hash)
        continue
      }
      await this.#link.transaction(async () => {
        const mayHaveIt = step.is_sent || delivery.kind === 'unknown'
        await this.#note(step, "status = 'failed', error = $3, is_sent = $4", delivery.error, String(mayHaveIt))
        await this.#link.run("update alopex.sagas set state = 'compensating' where id = $1", [this.#id])
      })
      return false
    }
    return true
  }

  /** Stops at the first that fails: what stays done is always the saga's beginning. */
  async #compensate(): Promise<boolean> {
    for (const step of (await this.#steps()).toReversed()) {
      if (!step.is_sent || step.compensation_hash !== null) continue
      const undoes = this.#keyOf(step)
      const payload_b64 = packed({ _saga_compensation: true, saga_id: this.#id, step_id: String(step.step_id) })
      const delivery = await deliver(step, { key: `${undoes}/undo`, undoes, flags: TOMBSTONE, payload_b64 }, true)
      if (delivery.kind !== 'written') {
        if (step.status === 'applied') await this.#note(step, 'error = $3', delivery.error)
        return false
      }
      const undone = step.status === 'applied' ? ", status = 'compensated', error = null" : ''
      await this.#note(step, `compensation_hash = $3${undone}`, delivery.hash)
    }
    return true
  }

  #end(state: string): Promise<void> {
    return this.#link.transaction(async () => {
      const now = 'greatest(created_at_ms, floor(extract(epoch from clock_timestamp()) * 1000))'
      await this.#link.run(`update alopex.sagas set state = $2, completed_at_ms = ${now} where id = $1`, [
        this.#id,
        state,
      ])
      if (state !== 'failed')
        await this.#link.run('update alopex.saga_steps set token = null where saga_id = $1 and token is not null', [
          this.#id,
        ])
    })
  }

  async #steps(): Promise<readonly Step[]> {
    const rows = await this.#link.rows('select * from alopex.saga_plan($1, $2)', [this.#id, this.#run])
    return rows.map(([json]) => parseExactly(json!) as Step)
  }

  async #note(step: Step, changes: string, ...values: readonly string[]): Promise<void> {
    const sql = `update alopex.saga_steps set ${changes} where saga_id = $1 and step_id = $2`
    await this.#link.run(sql, [this.#id, String(step.step_id), ...values])
  }

  #keyOf(step: Step): string {
    return `saga/${this.#id}/${this.#run}/${step.step_id}`
  }
}
