/**
 * The log of a Raft group on disk, in the column family `raft`:
 *
 *     e<index>   an entry: { term, change } and its data
 *     state      term, vote, commit
 *     start      the entry before the first that is kept, by its term, and where earlier terms ended
 *     members    who is a member, as of what is applied, and what is known of each
 *     ahead      there once something was applied that was not agreed yet
 *     loading    the index of the last load that was begun before it was agreed
 *
 * So lies the group of range 1; those of a cut store's other ranges have `g<range>/` before each key.
 *
 * The newest entries are in memory too, so that members which lag a little cost no reads. Of the others only three numbers are:
 *
 *     start | on disk alone          | recent |
 *           | terms, sizes, times             |
 */
import { type Batch, type Engine, EngineError } from '../../storage/engine/engine.ts'
import { type Key, key, type NodeId, nodeId, type RangeId, rangeId } from '../../storage/keys/brand.ts'
import { invariant } from '../../storage/keys/invariant.ts'
import { entryBytes, type LogStore, within } from '../raft/log.ts'
import { everyone, NO_MEMBERS } from '../raft/members.ts'
import { type Entry, type HardState, type Members, NO_DATA, type Position, type Snapshot } from '../raft/message.ts'
import { decodeFrame, encodeFrame } from '../transport/frames.ts'
import { Shelf } from './shelf.ts'

/** When entries that are applied take more, the oldest go; who lacks them gets a copy of everything. */
export const KEPT_BYTES = 64 << 20
/** Those that are on their way to a member stay longer: a large commit is applied here before the slowest has it. */
const KEPT_FOR_MEMBERS_BYTES = 512 << 20
/** So much goes at a time: more would hold up the commit that it is written with. */
const TRIMMED_BYTES = 512 << 10

/** This share of what is kept stays in memory when it is applied and no member waits for it. */
const RECENT_SHARE = 1 / 16
/** What an entry's objects take there. */
const OBJECT_BYTES = 200
/** So many entries are read from the disk at a time: some milliseconds. */
const READ_AT_ONCE = 1000

/** Room for an entry with a part of a large commit. */
const SCRATCH_BYTES = (1 << 20) + 4096

/** Elections raise the term by one. A promotion goes to the next span of so many terms, in which each node has a part of its own. */
const PROMOTION_TERMS = 1 << 20
const PROMOTION_PARTS = 256

const FIRST_RANGE = rangeId(1)

/** Whatever has such a key goes with the log. Names that begin with `e` are its entries'. */
export const groupKey = (range: RangeId, name: string): Key => key(range === FIRST_RANGE ? name : `g${range}/${name}`)

function keysOf(range: RangeId) {
  const named = (name: string): Key => groupKey(range, name)
  return {
    state: named('state'),
    start: named('start'),
    members: named('members'),
    ahead: named('ahead'),
    loading: named('loading'),
    first: named('e'),
    last: named('f'),
    entry: (index: number): Key => named(`e${index.toString(16).padStart(14, '0')}`),
    all: { from: named('a'), to: named('z') },
  }
}

/** What came with the change that made a node a member: how it can be reached. Under CLUSTER: what they have all agreed on. */
export type Contacts = ReadonlyMap<NodeId, Uint8Array>
/** No member; its entry changes as those of members do. */
export const CLUSTER = nodeId(0)
interface StoredMembers {
  readonly members: Members
  readonly contacts: readonly (readonly [NodeId, Uint8Array])[]
}
/** The entry before the first. */
interface Start extends Position {
  /** The last entries of earlier terms. Absent in older stores. */
  readonly ends?: readonly Position[]
}
/** More elections than two histories have between them. */
const ENDS_MAX = 1000
const NOTED = Buffer.from([1])
/** One for all logs of the thread. */
let scratch: Buffer | undefined

const encode = (value: object): Buffer => Buffer.concat(encodeFrame(value)).subarray(4)

const membersBytes = (members: Members, contacts: Contacts): Buffer =>
  encode({ members, contacts: [...contacts] } satisfies StoredMembers)

/** What goes with a snapshot. */
export const contactsBytes = (contacts: Contacts): Uint8Array => encode({ contacts: [...contacts] })

export class EntryStore implements LogStore {
  #start: Start
  /** The last entry that may be on disk, also one that was replaced since. */
  #lastPut: number
  readonly #engine: Engine
  /** The last ones; until the first `trim`, all. */
  readonly #recent: Entry[] = []
  #recentBytes = 0
  readonly #shelf = new Shelf()
  readonly #terms: number[] = []
  readonly #sizes: number[] = []
  /** When each was saved or read, by the steady clock. */
  readonly #times: number[] = []
  #bytes = 0
  readonly #keys: ReturnType<typeof keysOf>
  /** Of applied entries; logs that share a node keep less. */
  keptBytes = KEPT_BYTES
  readonly state: HardState
  members: Members
  contacts: Contacts
  /** Up to there it is applied. */
  applied: number
  /** And agreed: a copy is of that moment, at least. */
  agreed: number
  /** Something was applied that was not agreed: what is agreed has to be on disk. */
  hasRunAhead: boolean
  /** This entry's rows may be in the store, though it is not noted as applied. */
  readonly loading: number

  /** undefined: there is no group in this store. */
  static open(engine: Engine, applied: number, range = FIRST_RANGE): EntryStore | undefined {
    const start = engine.getRaw('raft', keysOf(range).start)
    return start === undefined ? undefined : new EntryStore(engine, decodeFrame(start) as Start, applied, range)
  }

  static isIn(engine: Engine): boolean {
    return engine.getRaw('raft', keysOf(FIRST_RANGE).start) !== undefined
  }

  private constructor(engine: Engine, start: Start, applied: number, range: RangeId) {
    this.#engine = engine
    this.#keys = keysOf(range)
    this.#start = start
    this.applied = applied
    const state = engine.getRaw('raft', this.#keys.state)
    const members = engine.getRaw('raft', this.#keys.members)
    invariant(state !== undefined && members !== undefined, 'the log of this node has no state')
    this.state = decodeFrame(state) as HardState
    const stored = decodeFrame(members) as StoredMembers
    this.hasRunAhead = engine.getRaw('raft', this.#keys.ahead) !== undefined
    this.loading = Number(engine.getRaw('raft', this.#keys.loading)?.toString() ?? 0)
    this.agreed = this.hasRunAhead ? Math.min(applied, Math.max(this.state.commit, start.index)) : applied
    this.members = stored.members
    this.contacts = new Map(stored.contacts)
    for (const [, value] of engine.scanRaw('raft', this.#keys.first, this.#keys.last))
      this.#push(decodeFrame(value) as Entry)
    this.#lastPut = this.lastIndex()
  }

  /** Removes the log of another group, as a store that was restored from a backup holds it. With that of range 1 go all others. */
  static forget(batch: Batch, engine: Engine, range = FIRST_RANGE): void {
    const { from, to } = keysOf(range).all
    for (const [stored] of engine.scanRaw('raft', from, to)) batch.deleteRaw('raft', stored)
  }

  /** A new group, whose history begins with what the store holds. */
  static found(batch: Batch, members: Members, contacts: Contacts, range = FIRST_RANGE): void {
    const keys = keysOf(range)
    const start: Position = { index: 1, term: 1 }
    const state: HardState = { term: 1, votedFor: undefined, commit: start.index }
    batch.putRaw('raft', keys.start, encode(start))
    batch.putRaw('raft', keys.state, encode(state))
    batch.putRaw('raft', keys.members, membersBytes(members, contacts))
  }

  /**
   * The log of a node without rows begins behind a snapshot, in place of what it had before. What it has promised as a voter holds
   * on.
   */
  static beginBehind(
    batch: Batch,
    { index, term, members, data }: Snapshot,
    engine: Engine,
    range = FIRST_RANGE,
  ): void {
    const keys = keysOf(range)
    for (const [entry] of engine.scanRaw('raft', keys.first, keys.last)) batch.deleteRaw('raft', entry)
    const known = engine.getRaw('raft', keys.state)
    const promised = known === undefined ? undefined : (decodeFrame(known) as HardState)
    const isLater = promised === undefined || promised.term < term
    const state: HardState = isLater ? { term, votedFor: undefined, commit: index } : { ...promised, commit: index }
    const start: Position = { index, term }
    batch.putRaw('raft', keys.start, encode(start))
    batch.putRaw('raft', keys.state, encode(state))
    const { contacts } = decodeFrame(Buffer.from(data)) as StoredMembers
    batch.putRaw('raft', keys.members, membersBytes(members, new Map(contacts)))
  }

  static putState(batch: Batch, state: HardState, range: RangeId): void {
    batch.putRaw('raft', keysOf(range).state, encode(state))
  }

  putMembers(batch: Batch, members: Members, contacts: Contacts): void {
    batch.putRaw('raft', this.#keys.members, membersBytes(members, contacts))
  }

  /**
   * The node goes on alone with what it has, as the only voter; the others follow. Its term is one that no election among them
   * comes near, and that no other node takes if it is promoted too: terms tell whose history an entry belongs to.
   */
  promote(batch: Batch, self: NodeId, agreed: Uint8Array): void {
    const learners = new Set(everyone(this.members).filter((node) => node !== self))
    const span = Math.floor(this.state.term / PROMOTION_TERMS) + 1
    const term = (span + (self % PROMOTION_PARTS) / PROMOTION_PARTS) * PROMOTION_TERMS
    const state: HardState = { term, votedFor: undefined, commit: this.lastIndex() }
    batch.putRaw('raft', this.#keys.state, encode(state))
    // All its entries count from now on; changes of members among them would undo this one.
    const changes = this.#recent.filter(({ index, change }) => index > this.applied && change !== undefined)
    for (const { index, term } of changes)
      batch.putRaw('raft', this.#keys.entry(index), encode({ index, term, data: NO_DATA }))
    const members: Members = { ...NO_MEMBERS, voters: new Set([self]), learners }
    this.putMembers(batch, members, new Map([...this.contacts, [CLUSTER, agreed]]))
  }

  // ── What the group reads ───────────────────────────────────────────────────────────────────────────────────────

  firstIndex(): number {
    return this.#start.index + 1
  }
  lastIndex(): number {
    return this.#start.index + this.#terms.length
  }
  termAt(index: number): number | undefined {
    return index === this.#start.index ? this.#start.term : this.#terms[index - this.#start.index - 1]
  }
  entries(from: number, to: number, bytes: number): readonly Entry[] | undefined {
    if (from <= this.#start.index) return undefined
    const first = this.#firstRecent
    if (from >= first) return within(this.#recent.slice(from - first, to - first), bytes)
    return this.#read(from, Math.min(to, first, from + READ_AT_ONCE), bytes)
  }
  get #firstRecent(): number {
    return this.lastIndex() + 1 - this.#recent.length
  }
  /** undefined: they cannot be read now, and who lacks them gets a copy. */
  #read(from: number, to: number, bytes: number): readonly Entry[] | undefined {
    let end = from
    for (let sum = 0; end < to; end++) {
      sum += this.#sizes[end - this.#start.index - 1]!
      if (sum > bytes && end > from) break
    }
    try {
      const stored = [...this.#engine.scanRaw('raft', this.#keys.entry(from), this.#keys.entry(end))]
      return stored.length < end - from ? undefined : stored.map(([, value]) => decodeFrame(value) as Entry)
    } catch (error) {
      if (error instanceof EngineError && error.reason === 'too-many-files') return undefined
      throw error
    }
  }
  snapshot(): Snapshot | undefined {
    const index = Math.min(this.agreed, this.applied)
    const term = this.termAt(index)
    return term === undefined ? undefined : { index, term, members: this.members, data: contactsBytes(this.contacts) }
  }

  /** What was applied here and is no part of that history. Of a log that has only been opened. */
  *missingFrom(other: EntryStore): Iterable<Entry> {
    invariant(this.#recent.length === this.#terms.length, 'all entries are in memory')
    for (const entry of this.#recent) if (entry.index <= this.applied && !other.#holds(entry)) yield entry
  }
  /** More than that is missing there: it is not kept here any more. */
  hasForgottenMissing(other: EntryStore): boolean {
    return !other.#holds(this.#start)
  }
  #holds({ index, term }: Position): boolean {
    const { ends = [], ...start } = this.#start
    if (index > start.index) return this.termAt(index) === term
    const known = [...ends, start]
    const at = known.findIndex((end) => end.index >= index)
    // What was before the first known term is not doubted.
    return term === known[at]!.term || (at === 0 && term < known[at]!.term)
  }

  // ── Writing ────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Call `saved` with the same once the batch is written. */
  put(batch: Batch, entries: readonly Entry[], state: HardState | undefined): void {
    if (state !== undefined) batch.putRaw('raft', this.#keys.state, encode(state))
    for (const entry of entries) batch.putRaw('raft', this.#keys.entry(entry.index), this.#encoded(entry))
    const last = entries.at(-1)?.index
    if (last === undefined) return
    // Those that are replaced lie at the same keys; what was behind them is of an older term.
    while (this.#lastPut > last) batch.deleteRaw('raft', this.#keys.entry(this.#lastPut--))
    this.#lastPut = last
  }

  /** Valid until the next call. */
  #encoded(entry: Entry): Buffer {
    const pieces = encodeFrame(entry)
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0)
    const to = bytes > SCRATCH_BYTES ? Buffer.allocUnsafe(bytes) : (scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES))
    let at = 0
    for (const piece of pieces) at += piece.copy(to, at)
    return to.subarray(4, at)
  }

  saved(entries: readonly Entry[]): void {
    const [first] = entries
    if (first === undefined) return
    const kept = first.index - this.#start.index - 1
    if (kept < this.#terms.length) {
      for (const entry of this.#recent.splice(Math.max(0, first.index - this.#firstRecent)))
        this.#recentBytes -= memoryOf(entry)
      for (const size of this.#sizes.splice(kept)) this.#bytes -= size
      this.#terms.length = this.#times.length = kept
    }
    for (const entry of entries) this.#push(entry)
  }

  #push(entry: Entry): void {
    this.#recent.push({ ...entry, data: this.#shelf.put(entry.data) })
    this.#recentBytes += memoryOf(entry)
    this.#terms.push(entry.term)
    this.#sizes.push(entryBytes(entry))
    this.#times.push(performance.now())
    this.#bytes += entryBytes(entry)
  }

  /** With the first batches that are applied before they are agreed: after a restart they may be replaced still. */
  noteAhead(batches: Batch[], engine: Engine): void {
    if (this.hasRunAhead) return
    this.hasRunAhead = true
    const batch = engine.createBatch()
    batch.putRaw('raft', this.#keys.ahead, NOTED)
    batches.push(batch)
  }

  /** Before a load that is not agreed yet: its rows reach the disk before the note that it is applied. */
  noteLoading(index: number, engine: Engine): Promise<void> {
    const batch = engine.createBatch()
    batch.putRaw('raft', this.#keys.loading, Buffer.from(String(index)))
    return engine.write(batch, 'synced')
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Bytes of the log behind an index: what a member lacks. */
  bytesBehind(index: number): number {
    let bytes = 0
    for (let at = Math.max(0, index - this.#start.index); at < this.#sizes.length; at++) bytes += this.#sizes[at]!
    return bytes
  }

  /** Milliseconds since the oldest entry that is kept behind an index was saved; 0 when there is none. */
  ageBehind(index: number): number {
    const savedAt = this.#times[Math.max(0, index - this.#start.index)]
    return savedAt === undefined ? 0 : Math.round(performance.now() - savedAt)
  }

  /** Lets old entries go, when there are many that are applied. `neededFrom`: the first that a member is waiting for. */
  trim(batch: Batch, neededFrom: number): void {
    const settled = Math.min(this.applied, this.agreed)
    this.#leaveToDisk(Math.min(settled + 1, neededFrom))
    if (this.#bytes <= this.keptBytes) return
    let count = 0
    for (; count < this.#terms.length && this.#bytes > this.keptBytes - TRIMMED_BYTES; count++) {
      const { ends = [], ...before } = this.#start
      const [index, term] = [before.index + 1, this.#terms[count]!]
      if (index > settled) break
      if (index >= neededFrom && this.#bytes <= KEPT_FOR_MEMBERS_BYTES) break
      this.#bytes -= this.#sizes[count]!
      batch.deleteRaw('raft', this.#keys.entry(index))
      this.#start = { index, term, ends: term === before.term ? ends : [...ends.slice(1 - ENDS_MAX), before] }
    }
    if (count === 0) return
    for (const numbers of [this.#terms, this.#sizes, this.#times]) numbers.splice(0, count)
    for (const entry of this.#recent.splice(0, Math.max(0, this.#recent.length - this.#terms.length)))
      this.#recentBytes -= memoryOf(entry)
    batch.putRaw('raft', this.#keys.start, encode(this.#start))
  }

  /** When there are many in memory, half of them, as far as they lie before `until`. */
  #leaveToDisk(until: number): void {
    const bytesMax = this.keptBytes * RECENT_SHARE
    if (this.#recentBytes <= bytesMax) return
    const most = Math.min(until - this.#firstRecent, this.#recent.length)
    let count = 0
    while (count < most && this.#recentBytes > bytesMax / 2) this.#recentBytes -= memoryOf(this.#recent[count++]!)
    this.#recent.splice(0, count)
  }
}

const memoryOf = ({ data }: Entry): number => data.length + OBJECT_BYTES
