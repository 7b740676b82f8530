/**
 * One seeded schedule of 3 to 6 peers over the pure core: writes, deletes and decisions between lost, repeated and late messages,
 * partitions, restarts, restored backups, wrong clocks, rows that cannot be applied for a while, and pruning. Then all heals, and:
 *
 *   - every peer has the same table and the same conflicts, and nothing waits in an outbox;
 *   - every value that was written is in the table or among the conflicts, unless somebody who saw it replaced it;
 *   - a counter is the sum of all that was added, and a set has what was added and not removed by somebody who saw it;
 *   - a delete has removed its row or is a conflict, unless somebody who saw it inserted the row again.
 *
 * What is expected is kept from what the peers' users did and saw, never from histories.
 */
import assert from 'node:assert/strict'
import { conflictsOf, decide } from '../../replication/sync/conflicts.ts'
import { type Copy, NO_COPY, type Note, record, shownIn, targetOf } from '../../replication/sync/copy.ts'
import { acknowledge, type Link, maySend, NEW_LINK, nextBatch } from '../../replication/sync/delivery.ts'
import { isSame, merge } from '../../replication/sync/history.ts'
import { printHistory, readHistory } from '../../replication/sync/message.ts'
import { isThere, type Rule, type Values } from '../../replication/sync/values.ts'
import { random } from '../oracle/differential-queries.ts'

const RULES = new Map<string, Rule>([
  ['a', 'last writer'],
  ['b', 'last writer'],
  ['n', 'counter'],
  ['s', 'set'],
])
const POLICY = { batchSize: 2, maxRetries: 2, retryIntervalMs: 5, ackTimeoutMs: 10 }
/** The first is never deleted, so its counter has one right sum. */
const KEYS = ['kept', 'k1', 'k2']

interface Stored {
  readonly copy: Copy
  readonly sequence: number
  readonly source: string | null
}
interface Entry extends Note {
  readonly key: string
  readonly stage: 'new' | 'recorded' | 'acknowledged'
}
/** What survives a restart. */
interface Disk {
  table: Map<string, Values>
  rows: Map<string, Stored>
  outbox: Entry[]
  links: Map<Peer, { writer: string; link: Link }>
  sequence: number
}
const copyOf = (disk: Disk): Disk => ({
  ...disk,
  table: new Map(disk.table),
  rows: new Map(disk.rows),
  outbox: [...disk.outbox],
  links: new Map(disk.links),
})

interface Packet {
  readonly from: Peer
  readonly to: Peer
  /** The writers of both when the line was made. */
  readonly line: string
  readonly upTo: number
  readonly rows?: readonly (readonly [string, string])[]
}

class Peer {
  disk: Disk = { table: new Map(), rows: new Map(), outbox: [], links: new Map(), sequence: 0 }
  backup: Disk | undefined
  lives = 0
  skew = 0
  side = 0
  rank = 0
  /** Keys whose rows cannot be written now. */
  readonly blocked = new Set<string>()
  readonly id: string
  readonly world: { now: number }

  constructor(id: string, world: { now: number }) {
    this.id = id
    this.world = world
  }
  get writer(): string {
    return `${this.id}/${this.lives}`
  }
  get now(): number {
    return this.world.now + this.skew
  }

  write(key: string, values: Values | undefined, operation: Note['operation'], more: Partial<Note> = {}): void {
    if (values === undefined) this.disk.table.delete(key)
    else this.disk.table.set(key, values)
    this.disk.outbox.push({ key, operation, at: this.now, stage: 'new', ...more })
  }

  /** As the host does: record, merge or decide, apply, save. */
  settle(key: string, change: (copy: Copy) => Copy = (copy) => copy, from?: { writer: string; text: string }): void {
    const { disk } = this
    const before = disk.rows.get(key)
    const notes = disk.outbox.filter((entry) => entry.key === key && entry.stage === 'new')
    disk.outbox = disk.outbox.map((entry) => (notes.includes(entry) ? { ...entry, stage: 'recorded' } : entry))
    let copy = change(record(before?.copy ?? NO_COPY, notes, disk.table.get(key), RULES, this))
    const incoming = from && readHistory(JSON.parse(from.text))
    if (incoming !== undefined) copy = { ...copy, history: merge(copy.history, incoming) }
    if (!this.blocked.has(key)) {
      const { values } = targetOf(copy, RULES)
      if (values === undefined) disk.table.delete(key)
      else disk.table.set(key, values)
      copy = shownIn(copy, RULES)
    }
    if (notes.length === 0 && isSame(copy.history, (before?.copy ?? NO_COPY).history)) {
      if (before !== undefined) disk.rows.set(key, { ...before, copy })
      return
    }
    const source = incoming !== undefined && isSame(copy.history, incoming) ? from!.writer : null
    disk.rows.set(key, { copy, sequence: ++disk.sequence, source })
  }

  linkTo(peer: Peer): Link {
    const known = this.disk.links.get(peer)
    return known?.writer === peer.writer ? known.link : NEW_LINK
  }

  setLink(peer: Peer, link: Link, peers: readonly Peer[]): void {
    const { disk } = this
    disk.links.set(peer, { writer: peer.writer, link })
    const everywhere = Math.min(...peers.map((each) => this.linkTo(each).acknowledged))
    disk.outbox = disk.outbox.map((entry) =>
      entry.stage === 'recorded' && disk.rows.get(entry.key)!.sequence <= everywhere
        ? { ...entry, stage: 'acknowledged' }
        : entry,
    )
  }

  conflicts(key: string) {
    return conflictsOf(this.disk.rows.get(key)?.copy.history.writes ?? [])
  }
}

const itemsIn = (text: string | null | undefined): string[] => text?.match(/\w+/g) ?? []

/** Throws when a promise is broken. Gives how many conflicts were left. */
export function runSchedule(seed: number): number {
  const next = random(seed)
  const below = (n: number): number => Math.floor(next() * n)
  const pick = <T>(list: readonly T[]): T => list[below(list.length)]!
  const world = { now: 1_000_000 }
  const peers = Array.from({ length: 3 + below(4) }, (_, i) => new Peer(`p${i}`, world))
  // A tree, and some more lines: many changes need several hops.
  const neighbours = new Map(peers.map((peer) => [peer, [] as Peer[]]))
  for (const [i, peer] of peers.entries())
    for (const other of new Set(i === 0 ? [] : [peers[below(i)]!, ...(next() < 0.5 ? [peers[below(i)]!] : [])])) {
      neighbours.get(peer)!.push(other)
      neighbours.get(other)!.push(peer)
    }
  if (next() < 0.3) for (const peer of peers) peer.rank = below(3) - 1
  let packets: Packet[] = []
  const lineOf = (a: Peer, b: Peer): string => [a.writer, b.writer].sort().join()

  // What users did and saw.
  let serial = 0
  const owed = new Map<string, string>()
  const removedItems = new Set<string>()
  const owedDeletes = new Set<string>()
  let sum = 0
  const fresh = (key: string, kind = 'v'): string => {
    owed.set(`${kind}${++serial}`, key)
    return `${kind}${serial}`
  }
  const replaced = (text: string | null | undefined): void => {
    for (const value of itemsIn(text)) owed.delete(value)
  }

  function act(peer: Peer, key: string): void {
    const row = peer.disk.table.get(key)
    const by = below(9) - 3
    if (row === undefined) {
      const values = { a: fresh(key), b: fresh(key), n: String(by), s: `{${fresh(key, 'i')}}` }
      peer.write(key, new Map(Object.entries(values)), 'insert')
      owedDeletes.delete(key)
      if (key === 'kept') sum += by
      return
    }
    const update = (column: string, value: string): void =>
      peer.write(key, new Map([...row, [column, value]]), 'update', { columns: [column] })
    const items = itemsIn(row.get('s'))
    const action = below(key === 'kept' ? 5 : 6)
    if (action < 2) {
      replaced(row.get('ab'[action]!))
      update('ab'[action]!, fresh(key))
    } else if (action === 2) {
      update('n', String(Number(row.get('n')) + by))
      if (key === 'kept') sum += by
    } else if (action === 3) update('s', `{${[...items, fresh(key, 'i')].join()}}`)
    else if (action === 4) {
      const [item] = items.splice(below(items.length), 1)
      replaced(item)
      if (key === 'kept' && item !== undefined) removedItems.add(item)
      update('s', `{${items.join()}}`)
    } else {
      for (const value of row.values()) replaced(value)
      // A row that came and went between two ticks was never anybody else's.
      const isOwn = peer.disk.outbox.some(
        (each) => each.key === key && each.stage === 'new' && each.operation !== 'update',
      )
      peer.write(key, undefined, 'delete')
      if (!isOwn && !wasRevived.has(key)) owedDeletes.add(key)
    }
  }
  /** Keys that a peer has inserted again or brought back, which may be after any delete that is still on its way. */
  const wasRevived = new Set<string>()

  function tick(peer: Peer): void {
    for (const key of KEYS) peer.settle(key)
    for (const other of neighbours.get(peer)!) {
      const link = peer.linkTo(other)
      if (!maySend(link, peer.now, POLICY)) continue
      const candidates = [...peer.disk.rows]
        .filter(([, row]) => row.sequence > link.acknowledged)
        .map(([key, row]) => ({ key, ...row, bytes: 1 }))
        .sort((a, b) => a.sequence - b.sequence)
      const batch = nextBatch(link, candidates, other.writer, peer.now, POLICY)
      peer.setLink(other, batch.link, neighbours.get(peer)!)
      const rows = batch.rows.map(({ key, copy }) => [key, printHistory(copy.history)] as const)
      if (rows.length > 0)
        packets.push({ from: peer, to: other, line: lineOf(peer, other), upTo: batch.link.sent, rows })
    }
  }

  function deliver({ from, to, line, upTo, rows }: Packet): void {
    if (from.side !== to.side || line !== lineOf(from, to)) return
    if (rows === undefined) {
      to.setLink(from, acknowledge(to.linkTo(from), upTo), neighbours.get(to)!)
      return
    }
    for (const [key, text] of rows) to.settle(key, undefined, { writer: from.writer, text })
    packets.push({ from: to, to: from, line, upTo })
  }

  function resolve(peer: Peer, key: string): void {
    peer.settle(key)
    const conflicts = peer.conflicts(key)
    if (conflicts.length === 0) return
    const { name, kept, lost, column } = pick(conflicts)
    const choice = column === 'n' || column === 's' ? 'kept' : pick(['kept', 'lost'] as const)
    replaced(choice === 'kept' ? lost : kept)
    // Who chooses a value for a deleted row leaves the row deleted.
    if (column !== undefined && !isThere(peer.disk.rows.get(key)!.copy.history.writes)) replaced(lost)
    if (column === undefined) {
      owedDeletes.delete(key)
      wasRevived.add(key)
    }
    peer.settle(key, (copy) => decide(copy, name, choice, peer))
  }

  /** Only a peer whose changes have all been acknowledged goes back to its backup, so that every write is still owed. */
  function restore(peer: Peer): void {
    const isSafe = (each: Peer): boolean =>
      each.disk.outbox.every(({ stage }) => stage !== 'new') &&
      neighbours.get(each)!.every((other) => each.linkTo(other).acknowledged === each.disk.sequence)
    if (peer.backup === undefined) {
      for (const key of KEYS) peer.settle(key)
      peer.backup = copyOf(peer.disk)
    } else if (isSafe(peer)) {
      peer.disk = copyOf(peer.backup)
      peer.lives++
    }
  }

  // Some begin with copies of one table.
  if (next() < 0.3) {
    const values = new Map(Object.entries({ a: fresh('kept'), b: fresh('kept'), n: '100.5', s: '{}' }))
    for (const peer of peers) peer.write('kept', values, 'found', { values })
    sum = 100.5
  }
  const loss = next() * 0.4
  for (let steps = 40 + below(160); steps > 0; steps--) {
    world.now += below(4)
    const [peer, key, roll] = [pick(peers), pick(KEYS), next()]
    if (roll < 0.25) {
      if (!peer.disk.table.has(key) && peer.disk.rows.has(key)) wasRevived.add(key)
      act(peer, key)
    } else if (roll < 0.48) tick(peer)
    else if (roll < 0.84) {
      for (let left = 2; left > 0 && packets.length > 0; left--) {
        const at = below(packets.length)
        const packet = next() < 0.15 ? packets[at]! : packets.splice(at, 1)[0]!
        if (next() >= loss) deliver(packet)
      }
    } else if (roll < 0.87) resolve(peer, key)
    else if (roll < 0.89) peer.side = below(2)
    else if (roll < 0.91) peer.skew = below(2000) - 1000
    else if (roll < 0.93) packets = packets.filter(({ from, to }) => from !== peer && to !== peer)
    else if (roll < 0.95) peer.disk.outbox = peer.disk.outbox.filter(({ stage }) => stage !== 'acknowledged')
    else if (roll < 0.97) peer.blocked[peer.blocked.has(key) ? 'delete' : 'add'](key)
    else restore(peer)
  }

  for (const peer of peers) {
    peer.side = 0
    peer.blocked.clear()
  }
  for (let rounds = 0; ; rounds++) {
    assert(rounds < 100, 'the peers never fall silent')
    world.now += 1000
    for (const peer of peers) tick(peer)
    if (packets.length === 0) break
    while (packets.length > 0) deliver(packets.shift()!)
  }

  const results = peers.map((peer) =>
    KEYS.map((key) => ({
      row: peer.disk.table.has(key) ? Object.fromEntries(peer.disk.table.get(key)!) : undefined,
      conflicts: peer.conflicts(key).map(({ name, column, kept, lost }) => ({ name, column, kept, lost })),
    })),
  )
  const result = results[0]!
  for (const other of results) assert.equal(JSON.stringify(other), JSON.stringify(result))
  for (const peer of peers) assert(peer.disk.outbox.every(({ stage }) => stage === 'acknowledged'))
  const present = result.map(({ row, conflicts }) =>
    itemsIn(JSON.stringify([row, conflicts.map(({ lost }) => lost)]).replaceAll('\\', '')),
  )
  for (const [value, key] of owed) assert(present[KEYS.indexOf(key)]!.includes(value), `${value} of ${key} is lost`)
  for (const key of owedDeletes) {
    const { row, conflicts } = result[KEYS.indexOf(key)]!
    assert(row === undefined || conflicts.some(({ column }) => column === undefined), `a delete of ${key} is lost`)
  }
  const kept = result[0]!.row
  assert.equal(Number(kept?.n ?? 0), sum)
  for (const item of itemsIn(kept?.s)) assert(!removedItems.has(item), `${item} was removed`)
  return result.reduce((total, { conflicts }) => total + conflicts.length, 0)
}

/** Seeds `from` up to `to`; an error names its seed. */
export function runSchedules(from: number, to: number): number {
  let conflicts = 0
  for (let seed = from; seed <= to; seed++) {
    try {
      conflicts += runSchedule(seed)
    } catch (cause) {
      throw new Error(`seed ${seed}: ${(cause as Error).message}`, { cause })
    }
  }
  return conflicts
}
