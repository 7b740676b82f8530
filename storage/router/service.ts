/**
 * What is done in one range for commits. Each request becomes one entry of the range's own log; all that the service knows is in
 * the store, so its successor knows the same. In the column family `raft`:
 *
 *     /range/<range>/prepared/<commit>/<piece>    u32le the anchor's range | a serialized batch that is kept aside
 *     /range/<range>/record/<commit>              at the anchor: it is committed
 *     /range/<range>/round                        f64le its last round (rounds.ts) | u32le the next range in it | a batch that takes it back
 *
 * A commit's piece 0 is its anchor, and the ticket for its record: `record` and `decide` both take it, and the log says which came
 * first. So whoever finds a prepared piece can learn what became of it, and a slow coordinator cannot commit after that.
 */
import { WriteBatch } from '../engine/batch.ts'
import type { Batch, Engine } from '../engine/engine.ts'
import { type Key, type RangeId, rangeId } from '../keys/brand.ts'
import { prefixSpan, rangeKey, rangeSpan } from '../keys/map.ts'
import { KvError } from '../range/errors.ts'
import type { RangeLog } from '../range/log.ts'
import type { RangeEntry } from './directory.ts'

/** Names a commit among those of all coordinators. */
export type CommitId = string
export type Outcome = 'committed' | 'aborted'

export interface Prepared {
  readonly commit: CommitId
  readonly piece: number
  readonly anchor: RangeId
}

export interface Note {
  readonly round: number
  readonly next: RangeId
  readonly undo: WriteBatch
}

export const noteKeyOf = (range: RangeId): Key => rangeKey(`${range}/round`)

const ANCHOR_BYTES = 4
const NOTE_BYTES = 12
const COMMITTED = Buffer.from([1])

export const readNote = (value: Buffer): Note => ({
  round: value.readDoubleLE(0),
  next: rangeId(value.readUInt32LE(8)),
  undo: WriteBatch.from(value.subarray(NOTE_BYTES)),
})

/** `makesRoom`, wherever it is asked: the entry is written on a full disk too. */
export class RangeService {
  entry: RangeEntry
  readonly log: RangeLog
  /** Writes and prepared pieces, since it was opened. */
  requests = 0
  /** How long they have waited for the log, together. */
  waitedMs = 0
  readonly #engine: Engine
  /** By the key of a prepared piece: the last request that looks at it and is not applied yet. */
  readonly #latches = new Map<Key, Promise<unknown>>()

  constructor(entry: RangeEntry, log: RangeLog, engine: Engine) {
    this.entry = entry
    this.log = log
    this.#engine = engine
  }

  /** All of a commit lies here. */
  async write(epoch: number, batch: Batch, makesRoom: boolean): Promise<void> {
    this.#admit(epoch)
    await this.#timed(batch, makesRoom)
  }

  /** Its part of a round. The note is added to the batch. */
  async writeNoted(epoch: number, batch: Batch, note: Note, makesRoom: boolean): Promise<void> {
    this.#putNote(batch, note)
    await this.write(epoch, batch, makesRoom)
  }

  async note(): Promise<Note | undefined> {
    const value = await this.#get(noteKeyOf(this.entry.id))
    return value && readNote(value)
  }

  /** Once: the timestamps may be given again. The note stays, or the round before would seem to lack this range. */
  async takeBack(round: number): Promise<void> {
    const note = await this.note()
    // Another coordinator has done so before it went on.
    if (note?.round !== round || note.undo.count === 0) return
    const { undo } = note
    this.#putNote(undo, { ...note, undo: new WriteBatch() })
    await this.append(undo, true)
  }

  #putNote(batch: Batch, { round, next, undo }: Note): void {
    const value = Buffer.allocUnsafe(NOTE_BYTES + undo.bytes)
    value.writeDoubleLE(round, 0)
    value.writeUInt32LE(next, 8)
    value.set(undo.serialize(), NOTE_BYTES)
    batch.putRaw('raft', noteKeyOf(this.entry.id), value)
  }

  /** To be sent once: a second anchor would be a second ticket. */
  async prepare(epoch: number, { commit, piece, anchor }: Prepared, writes: Batch, makesRoom: boolean): Promise<void> {
    this.#admit(epoch)
    const value = Buffer.allocUnsafe(ANCHOR_BYTES + writes.bytes)
    value.writeUInt32LE(anchor)
    value.set(writes.serialize(), ANCHOR_BYTES)
    const batch = new WriteBatch()
    batch.putRaw('raft', this.#pieceKey(commit, piece), value)
    await this.#timed(batch, makesRoom)
  }

  /** At the anchor, when every piece is prepared: this is the commit. The anchor's writes are applied with it. */
  record(commit: CommitId, makesRoom: boolean): Promise<Outcome> {
    const ticket = this.#pieceKey(commit, 0)
    return this.#latched(ticket, async () => {
      const batch = await this.#taken(ticket, 'committed')
      if (batch === undefined) return await this.#decide(commit)
      batch.putRaw('raft', this.#recordKey(commit), COMMITTED)
      await this.append(batch, makesRoom)
      return 'committed'
    })
  }

  /** At the anchor: what became of a commit. One that is not committed never will be. */
  decide(commit: CommitId): Promise<Outcome> {
    return this.#latched(this.#pieceKey(commit, 0), () => this.#decide(commit))
  }

  async #decide(commit: CommitId): Promise<Outcome> {
    if ((await this.#get(this.#recordKey(commit))) !== undefined) return 'committed'
    // Also without a ticket: a leader that was replaced, and lacks the record, learns so from its log.
    const batch = new WriteBatch()
    batch.deleteRaw('raft', this.#pieceKey(commit, 0))
    await this.append(batch, true)
    return 'aborted'
  }

  /** Applies a prepared piece, or drops it. Does nothing the second time. */
  resolve(commit: CommitId, piece: number, outcome: Outcome, makesRoom: boolean): Promise<void> {
    const key = this.#pieceKey(commit, piece)
    return this.#latched(key, async () => {
      const batch = await this.#taken(key, outcome)
      if (batch !== undefined) await this.append(batch, makesRoom)
    })
  }

  /** At the anchor, when every piece is resolved: nobody will ask any more. */
  forget(commit: CommitId): Promise<void> {
    const batch = new WriteBatch()
    batch.deleteRaw('raft', this.#recordKey(commit))
    return this.append(batch, true)
  }

  /** The commits whose records are here. */
  async records(): Promise<readonly CommitId[]> {
    await this.confirm()
    return Array.from(await this.#under('record'), ([name]) => name)
  }

  async prepared(): Promise<readonly Prepared[]> {
    await this.confirm()
    return Array.from(await this.#under('prepared'), ([name, value]) => {
      const [commit, piece] = name.split('/')
      return { commit: commit!, piece: Number(piece), anchor: rangeId(value.readUInt32LE()) }
    })
  }

  append(batch: Batch, makesRoom: boolean): Promise<void> {
    batch.makesRoom = makesRoom
    return new Promise((resolve, reject) => {
      this.log.append(batch, (error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  #timed(batch: Batch, makesRoom: boolean): Promise<void> {
    const began = performance.now()
    return this.append(batch, makesRoom).then(() => void (this.waitedMs += performance.now() - began))
  }

  #admit(epoch: number): void {
    if (epoch !== this.entry.epoch) throw new KvError({ kind: 'range-moved' })
    this.requests++
  }

  /** What is in the store is all that this range has agreed on. */
  async confirm(): Promise<void> {
    await this.log.readBarrier()
    const role = this.log.role()
    if (role.kind !== 'leader') throw new KvError({ kind: 'not-leader', leader: role.leader })
  }

  /** The entry that takes a prepared piece away; undefined when it is not there. */
  async #taken(key: Key, outcome: Outcome): Promise<WriteBatch | undefined> {
    const value = await this.#get(key)
    if (value === undefined) return undefined
    const batch = new WriteBatch()
    if (outcome === 'committed') batch.append(WriteBatch.over(value.subarray(ANCHOR_BYTES)))
    batch.deleteRaw('raft', key)
    return batch
  }

  /** Requests about one piece take turns: each sees in the store what the one before it did. */
  #latched<T>(key: Key, work: () => Promise<T>): Promise<T> {
    const turn = this.#latches.get(key)?.then(work, work) ?? work()
    const release = (): void => {
      if (this.#latches.get(key) === turn) this.#latches.delete(key)
    }
    this.#latches.set(key, turn)
    turn.then(release, release)
    return turn
  }

  async #get(key: Key): Promise<Buffer | undefined> {
    const { far } = this.log
    return far === undefined ? this.#engine.getRaw('raft', key) : (await far.peek(prefixSpan(key)))[0]?.[1]
  }

  /** Values begin as they are stored. */
  async #under(kind: 'record' | 'prepared'): Promise<readonly (readonly [name: string, value: Buffer])[]> {
    const span = rangeSpan(`${this.entry.id}/${kind}/`)
    const stored = (await this.log.far?.peek(span, ANCHOR_BYTES)) ?? this.#engine.scanRaw('raft', span.from, span.to)
    return Array.from(stored, ([key, value]) => [
      key.slice(span.from.length, -1),
      Buffer.from(value.subarray(0, ANCHOR_BYTES)),
    ])
  }

  #pieceKey(commit: CommitId, piece: number): Key {
    return rangeKey(`${this.entry.id}/prepared/${commit}/${piece}`)
  }
  #recordKey(commit: CommitId): Key {
    return rangeKey(`${this.entry.id}/record/${commit}`)
  }
}
