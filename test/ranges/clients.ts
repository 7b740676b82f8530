/**
 * Clients of a store that is split and merged under them, and what must hold of all that they see. Each of the twelve rows lists the
 * transactions that have written it, so the last look at the store tells its whole history.
 */
import { EngineError } from '../../storage/engine/engine.ts'
import type { Key, Timestamp } from '../../storage/keys/brand.ts'
import { prefixSpan, rowKeyPrefix, sequenceKey } from '../../storage/keys/map.ts'
import type { Isolation, Kv, Txn } from '../../storage/kv/kv.ts'
import { KvError } from '../../storage/range/errors.ts'
import type { World } from '../sim/world.ts'

/** A store as one of its leaders has opened it. */
export interface Opened {
  readonly kv: Kv
  /** Resolves if nobody has taken its place before the call. */
  confirm(): Promise<void>
}

const ROWS = Array.from({ length: 12 }, (_, row) => row)
const ACCOUNTS = [0, 1, 6, 7]
const COUNTERS = [2, 8]
/** One of two must stay on call (0); only SERIALIZABLE transactions write them. */
const ON_CALL = [
  [3, 9],
  [4, 10],
]
/** They hold what a sequence gave. */
const NUMBERED = [5, 11]
const SEQUENCE = sequenceKey(5, 1)
/** More than one slice of a large commit. */
const LOAD_ROWS = 4200

export const keyOf = (row: number, table = 1): Key => `${rowKeyPrefix(5, table)}${String(row).padStart(4, '0')}` as Key

interface Row {
  readonly value: number
  readonly writers: readonly number[]
}
interface Seen {
  readonly id: number
  readonly began: number
  readonly reads: Map<number, Row & { readonly snapshot: number }>
  readonly writes: Map<number, number>
  /** Its commit's timestamp, or the snapshot of one that only reads. */
  at?: Timestamp
  /** When it was acknowledged. */
  ended?: number
  /** It was told that nothing was written. */
  isRefused?: boolean
}
interface Work {
  readonly kv: Kv
  readonly txn: Txn
  readonly seen: Seen
}

export class Clients {
  readonly #world: World
  readonly #seen: Seen[] = []
  readonly #broken: string[] = []
  #tables = 1
  reshapes = 0

  constructor(world: World) {
    this.#world = world
  }

  get acknowledged(): number {
    return this.#seen.filter(({ ended, writes }) => ended !== undefined && writes.size > 0).length
  }

  /** One transaction, split or merge by chance. Never settles where the store dies under it. */
  async act(opened: Opened): Promise<void> {
    const { chance } = this.#world
    const [audit, transfer] = [this.#audit, this.#transfer]
    try {
      if (chance.percent(15)) await this.#reshape(opened.kv)
      else if (chance.percent(4)) await this.#comeAndGo(opened)
      else if (chance.percent(20)) await this.#run(opened, 'serializable', chance.pick([this.#leave, this.#arrive]))
      else
        await this.#run(opened, 'repeatable-read', chance.pick([audit, transfer, transfer, this.#count, this.#number]))
    } catch (error) {
      const isDead = error instanceof EngineError && error.reason === 'closed'
      if (!(error instanceof KvError || isDead)) throw error
    }
  }

  async #reshape({ cuts }: Kv): Promise<void> {
    const { chance } = this.#world
    const row = chance.pick(ROWS)
    const span = { from: keyOf(row), to: keyOf(row + 1 + chance.below(chance.percent(15) ? 12 : 2)) }
    if (await (chance.percent(60) ? cuts.split(span.from) : cuts.merge(span))) this.reshapes++
  }

  /** Another table is filled, cut and dropped. */
  async #comeAndGo(opened: Opened): Promise<void> {
    const table = ++this.#tables
    const rows = this.#world.chance.percent(2) ? LOAD_ROWS : 4
    await this.#run(opened, 'read-committed', async (work) => {
      for (let row = 0; row < rows; row++) work.txn.put(keyOf(row, table), Buffer.from('x'))
      await this.#count(work)
    })
    await opened.kv.cuts.split(keyOf(2, table))
    await this.#run(opened, 'read-committed', async ({ kv, txn }) => {
      const found = txn.getMany([keyOf(0, table), keyOf(rows - 1, table)]).count
      if (found !== 2) this.#broken.push('acknowledged and lost')
      kv.scheduleRemoval(txn, prefixSpan(rowKeyPrefix(5, table)))
    })
  }

  async #run({ kv, confirm }: Opened, isolation: Isolation, body: (work: Work) => Promise<void>): Promise<Seen> {
    const seen: Seen = { id: this.#seen.length, began: this.#world.now, reads: new Map(), writes: new Map() }
    this.#seen.push(seen)
    await confirm()
    const onCommitting = ({ at }: { readonly at: Timestamp }): void => {
      seen.at = at
    }
    const txn = kv.begin({ isolation, readOnly: false, pid: seen.id, lockTimeoutMs: () => 0, onCommitting })
    txn.beginStatement()
    const { snapshot } = txn
    try {
      await body({ kv, txn, seen })
    } catch (error) {
      txn.rollback()
      seen.isRefused = true
      throw error
    }
    await txn.commit().catch((error: KvError) => {
      seen.isRefused = error.reason.kind !== 'commit-unknown'
      throw error
    })
    seen.at ??= snapshot
    seen.ended = this.#world.now
    return seen
  }

  #get({ txn, seen }: Work, row: number): Row {
    const found = txn.get(keyOf(row))
    const text = found?.buffer.toString('latin1', found.start, found.end)
    const read = text === undefined ? { value: 0, writers: [] } : (JSON.parse(text) as Row)
    seen.reads.set(row, { ...read, snapshot: txn.snapshot })
    return read
  }

  async #change(work: Work, row: number, change: (value: number) => number): Promise<void> {
    const { txn, seen } = work
    await txn.lock(keyOf(row), 'update', 'wait', true)
    if (txn.isolation === 'read-committed') txn.beginStatement()
    if (txn.isChanged(keyOf(row))) throw new KvError({ kind: 'write-conflict', key: keyOf(row), deleted: false })
    const { value, writers } = this.#get(work, row)
    seen.writes.set(row, change(value))
    txn.put(keyOf(row), Buffer.from(JSON.stringify({ value: seen.writes.get(row), writers: [...writers, seen.id] })))
  }

  #think(): Promise<void> {
    return new Promise((resolve) => void this.#world.after(this.#world.chance.below(40), resolve))
  }

  readonly #audit = async (work: Work): Promise<void> => {
    const values: number[] = []
    for (const row of ROWS) {
      values.push(this.#get(work, row).value)
      if (row % 6 === 0) await this.#think()
    }
    if (ACCOUNTS.reduce((sum, row) => sum + values[row]!, 0) !== 0) this.#broken.push('another sum')
    if (ON_CALL.some((pair) => pair.every((row) => values[row] === 1))) this.#broken.push('write skew')
  }

  readonly #transfer = async (work: Work): Promise<void> => {
    const { chance } = this.#world
    const left = chance.pick(ACCOUNTS)
    const amount = 1 + chance.below(9)
    for (const [place, row] of ACCOUNTS.filter((each) => each !== left).entries())
      await this.#change(work, row, (value) => value + (place === 0 ? -2 * amount : amount))
  }

  readonly #count = (work: Work): Promise<void> =>
    this.#change(work, this.#world.chance.pick(COUNTERS), (value) => value + 1)

  readonly #number = (work: Work): Promise<void> =>
    this.#change(work, this.#world.chance.pick(NUMBERED), () => {
      const next = Number(work.kv.getState(SEQUENCE)?.toString() ?? 0) + 1
      work.kv.putState(SEQUENCE, Buffer.from(String(next)))
      return next
    })

  /** Goes off call if the other one stays: reads two rows, writes one. */
  readonly #leave = async (work: Work): Promise<void> => {
    const pair = this.#world.chance.pick(ON_CALL)
    const areBoth = pair.every((row) => this.#get(work, row).value === 0)
    await this.#think()
    if (areBoth) await this.#change(work, this.#world.chance.pick(pair), () => 1)
  }

  readonly #arrive = async (work: Work): Promise<void> => {
    for (const row of this.#world.chance.pick(ON_CALL)) await this.#change(work, row, () => 0)
  }

  /** When all has healed: a last write and a last look, and by that one all that must not be. */
  async judge(opened: Opened): Promise<readonly string[]> {
    await this.#run(opened, 'read-committed', this.#transfer)
    const { reads } = await this.#run(opened, 'repeatable-read', this.#audit)
    const history = (row: number): readonly Seen[] => reads.get(row)!.writers.map((id) => this.#seen[id]!)
    const broken = [...this.#broken]
    for (const txn of this.#seen) {
      // Whoever begins after others have ended sees at least the moment that they saw or made.
      const known = Math.max(0, ...this.#seen.filter(({ ended }) => ended! < txn.began).map(({ at }) => at!))
      for (const [row, { writers, snapshot }] of txn.reads) {
        const until = (at: number) => history(row).filter((writer) => writer.at! <= at)
        if (
          writers.join() !==
          until(snapshot)
            .map(({ id }) => id)
            .join()
        )
          broken.push('a snapshot that is no moment')
        if (writers.length < until(known).length) broken.push('real-time order')
      }
      const written = [...txn.writes.keys()].filter((row) => history(row).includes(txn))
      if (written.length !== 0 && written.length !== txn.writes.size) broken.push('half a transaction')
      if (txn.ended !== undefined && written.length < txn.writes.size) broken.push('acknowledged and lost')
      if (txn.isRefused === true && written.length > 0) broken.push('refused and there')
    }
    const numbers = NUMBERED.flatMap((row) => history(row).map(({ writes }) => writes.get(row)))
    if (new Set(numbers).size < numbers.length) broken.push('a number was given twice')
    return [...new Set(broken)]
  }
}
