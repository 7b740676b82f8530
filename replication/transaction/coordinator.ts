/**
 * One transaction over databases that know nothing of each other, by PREPARE TRANSACTION. The coordinator keeps nothing: the first
 * shard that a transaction uses decides, by committing a row that names it.
 *
 *     first shard    note the id ─────────────▶ COMMIT ─────────────────────▶ forget the id
 *     the others                  PREPARE ─┘            └─▶ COMMIT PREPARED ─┘
 *
 * Whoever finds a prepared part tries to note the same id there. That waits for the first shard's transaction, and then tells its end.
 */
import { randomUUID } from 'node:crypto'

/** As a pool of node-postgres, or `Database.pool`. */
export interface Shard {
  connect(): Promise<ShardSession>
}
export interface ShardSession {
  query(text: string, values?: unknown[]): Promise<ShardResult>
  release(isBroken?: boolean): void
  on(event: 'error', listener: (error: Error) => void): unknown
  off(event: 'error', listener: (error: Error) => void): unknown
}
export interface ShardResult {
  readonly command: string
  readonly rowCount: number | null
  readonly rows: Record<string, unknown>[]
}
export type Operation = string | { readonly text: string; readonly values?: unknown[] }

/** A shard was lost in the midst of a commit. `recover` ends the transaction everywhere in the same way. */
export class InDoubtError extends Error {
  override readonly name = 'InDoubtError'
}

const NOTES = 'public.alopex_two_phase_commits'
const NOTE = `INSERT INTO ${NOTES} VALUES ($1) ON CONFLICT DO NOTHING`
/** Or a crash could take the decision back when the others have committed. PREPARE and its end always wait for the disk. */
const DURABLE = `SELECT pg_catalog.set_config('synchronous_commit', 'on', true)
  WHERE pg_catalog.current_setting('synchronous_commit') = 'off'`
/** The transaction, the part, and the first shard's name in hex. */
const PART = /^alopex:([\da-f-]{36}):\d+:([\da-f]+)$/
const NAME_BYTES_MAX = 64
const codeOf = (error: unknown): unknown => (error as { code?: unknown }).code

export class TransactionCoordinator {
  readonly #shards: ReadonlyMap<string, Shard>

  /** By names that stay the same for all coordinators of these shards. */
  constructor(cluster: Readonly<Record<string, Shard>>) {
    this.#shards = new Map(Object.entries(cluster))
    for (const name of this.#shards.keys())
      if (name === '' || Buffer.byteLength(name) > NAME_BYTES_MAX)
        throw new RangeError(`a shard's name has 1 to ${NAME_BYTES_MAX} bytes`)
  }

  async begin(): Promise<TwoPhaseCommit> {
    return new TwoPhaseCommit((name) => this.#connect(name))
  }
  /** Where it rejects, but with InDoubtError, no shard has committed. */
  commit(transaction: TwoPhaseCommit): Promise<void> {
    return transaction.commit()
  }
  rollback(transaction: TwoPhaseCommit): Promise<void> {
    return transaction.rollback()
  }

  /**
   * Ends what dead coordinators have left prepared, and gives the number of parts. Safe beside those that live. Where a shard fails,
   * it ends all that it can without that one, and then rejects with the first error.
   */
  async recover(): Promise<number> {
    const listed = 'SELECT gid FROM pg_catalog.pg_prepared_xacts WHERE database = pg_catalog.current_database()'
    const errors: unknown[] = []
    const failed = (error: unknown): undefined => void errors.push(error)
    let ended = 0
    for (const name of this.#shards.keys()) {
      const found = await this.#using(name, (session) => session.query(listed)).catch(failed)
      for (const { gid } of found?.rows ?? []) if (await this.#recoverPart(name, String(gid)).catch(failed)) ended++
    }
    if (errors.length > 0) throw errors[0]
    return ended
  }

  /** False: it is no coordinator's, or somebody else has ended it. */
  async #recoverPart(name: string, gid: string): Promise<boolean> {
    const [, id, first] = PART.exec(gid) ?? []
    if (id === undefined) return false
    const isCommitted = await this.#using(Buffer.from(first!, 'hex').toString(), async (session) => {
      await session.query('BEGIN ISOLATION LEVEL READ COMMITTED')
      const { rowCount } = await session.query(NOTE, [id])
      await session.query('ROLLBACK')
      return rowCount === 0
    })
    return this.#using(name, (session) => endPart(session, gid, isCommitted))
  }

  async #connect(name: string): Promise<Held> {
    const shard = this.#shards.get(name)
    if (shard === undefined) throw new RangeError(`there is no shard "${name}"`)
    return new Held(await shard.connect())
  }

  async #using<T>(name: string, work: (session: Held) => Promise<T>): Promise<T> {
    const session = await this.#connect(name)
    return work(session).finally(() => session.release())
  }
}

/** A session out of its pool. After any error it is not given back: its end rolls back what is open. */
class Held {
  readonly #session: ShardSession
  isBroken = false
  /** The next statement tells of it. */
  readonly #lost = (): void => {
    this.isBroken = true
  }

  constructor(session: ShardSession) {
    this.#session = session
    session.on('error', this.#lost)
  }

  query(text: string, values?: unknown[]): Promise<ShardResult> {
    return this.#session.query(text, values).catch((error: unknown) => {
      this.isBroken = true
      throw error
    })
  }

  release(): void {
    if (!this.isBroken) this.#session.off('error', this.#lost)
    this.#session.release(this.isBroken)
  }
}

/** False: somebody else has ended it. */
function endPart(session: Held, gid: string, commits: boolean): Promise<boolean> {
  return session.query(`${commits ? 'COMMIT' : 'ROLLBACK'} PREPARED '${gid}'`).then(
    () => true,
    (error: unknown) => {
      if (codeOf(error) === '42704') return false
      throw error
    },
  )
}

export class TwoPhaseCommit {
  readonly id: string = randomUUID()
  readonly #connect: (name: string) => Promise<Held>
  /** In the order of their first use. */
  readonly #sessions = new Map<string, Held>()
  /** Statements run in the order of their calls; it rejects from the first failure on. */
  #turn: Promise<unknown> = Promise.resolve()
  #isOver = false

  constructor(connect: (name: string) => Promise<Held>) {
    this.#connect = connect
  }

  /** After a failure the transaction can only be rolled back. */
  executeOnShard(shard: string, operation: Operation): Promise<ShardResult> {
    if (this.#isOver) return Promise.reject(new Error('the transaction is over'))
    const { text, values } = typeof operation === 'string' ? { text: operation, values: undefined } : operation
    const result = this.#turn.then(async () =>
      (this.#sessions.get(shard) ?? (await this.#enter(shard))).query(text, values),
    )
    this.#turn = result
    return result
  }

  async #enter(shard: string): Promise<Held> {
    const session = await this.#connect(shard)
    this.#sessions.set(shard, session)
    const isMissing = `SELECT WHERE pg_catalog.to_regclass('${NOTES}') IS NULL`
    if (this.#sessions.size === 1 && (await session.query(isMissing)).rowCount === 1)
      await session.query(`CREATE TABLE ${NOTES} (id uuid PRIMARY KEY)`).catch((error: unknown) => {
        // Another coordinator was quicker.
        if (!['42P07', '23505', '42710'].includes(codeOf(error) as string)) throw error
      })
    await session.query('BEGIN')
    return session
  }

  commit(): Promise<void> {
    return this.#end(async () => {
      await this.#turn
      const [[name, first] = [], ...others] = this.#sessions
      if (first === undefined) return
      const parts = others.map(([, session], at) => ({
        session,
        gid: `alopex:${this.id}:${at}:${Buffer.from(name!).toString('hex')}`,
      }))
      const endParts = (commits: boolean) =>
        Promise.allSettled(parts.map(({ session, gid }) => endPart(session, gid, commits)))
      try {
        if (parts.length > 0) {
          await first.query(DURABLE)
          await first.query(NOTE, [this.id])
        }
        for (const { session, gid } of parts) await session.query(`PREPARE TRANSACTION '${gid}'`)
        await first.query('COMMIT').catch((cause: unknown) => {
          // Only a broken constraint or a conflict is certain to be a rollback.
          throw /^(?:23|40(?!003))/.test(String(codeOf(cause))) ? cause : this.#inDoubt('may be committed', cause)
        })
      } catch (error) {
        // What cannot be rolled back now, `recover` finds.
        if (!(error instanceof InDoubtError)) await endParts(false)
        throw error
      }
      const failed = (await endParts(true)).find((result) => result.status === 'rejected')
      if (failed !== undefined) throw this.#inDoubt('is committed, but a shard does not show it yet', failed.reason)
      // A note that stays does no harm.
      if (parts.length > 0) await first.query(`DELETE FROM ${NOTES} WHERE id = $1`, [this.id]).catch(() => {})
    })
  }

  /** Does nothing when it is over. */
  async rollback(): Promise<void> {
    if (this.#isOver) return
    await this.#end(async () => {
      await Promise.allSettled([this.#turn])
      await Promise.allSettled([...this.#sessions.values()].map((session) => session.query('ROLLBACK')))
    })
  }

  #inDoubt(state: string, cause: unknown): InDoubtError {
    return new InDoubtError(`the transaction ${this.id} ${state}: call recover()`, { cause })
  }

  async #end(work: () => Promise<void>): Promise<void> {
    if (this.#isOver) throw new Error('the transaction is over')
    this.#isOver = true
    try {
      await work()
    } catch (error) {
      for (const session of this.#sessions.values()) session.isBroken = true
      throw error
    } finally {
      for (const session of this.#sessions.values()) session.release()
    }
  }
}
