/** Reading rows that other nodes hold: copies that lag, go and come back, and the choice of a holder. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { BEHIND, Errands } from '../../server/cluster/far/errands.ts'
import type { Question, Reply } from '../../server/cluster/far/messages.ts'
import type { Engine, ScanOptions } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { PageBuilder, rowsOf } from '../../storage/engine/page.ts'
import { key, type NodeId, nodeId, rangeId, timestamp } from '../../storage/keys/brand.ts'
import { type Clock, systemClock } from '../../storage/keys/clock.ts'
import { type KeySpan, prefixSpan, TABLES } from '../../storage/keys/map.ts'
import { GarbageQueue } from '../../storage/mvcc/garbage.ts'
import { readDirectory, split, writeChange } from '../../storage/router/directory.ts'
import { withFarRanges } from '../../storage/router/far/far.ts'
import {
  type Answers,
  answerRead,
  askInTurn,
  type KeysRead,
  type Read,
  type ScanRead,
} from '../../storage/router/far/reads.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'

const ROWS = 300
const rowKey = (n: number) => key(`${TABLES.from}${String(n).padStart(3, '0')}`)
const NODES = [1, 2, 3].map(nodeId)
const RANGES = [TABLES.from, rowKey(100), rowKey(200)].map((from, place, all) => ({
  id: rangeId(place + 2),
  from,
  to: all[place + 1] ?? TABLES.to,
  nodes: NODES,
}))
const AT = timestamp(25)

/** Row n has versions at 10, 20 and 30; every seventh is deleted at 20. */
function fill(engine: Engine, from: number, to: number): Promise<void> {
  const batch = engine.createBatch()
  for (let n = from; n < to; n++)
    for (const at of [10, 20, 30].map(timestamp))
      if (n % 7 === 0 && at === 20) batch.remove(rowKey(n), at)
      else batch.put(rowKey(n), at, Buffer.from(`${n}.${at}`))
  return engine.write(batch, 'buffered')
}

class Holder {
  readonly engine = openMemoryEngine()
  readonly whereabouts = new Whereabouts()
  readonly held = new Set<number>()

  async take(place: number): Promise<void> {
    await fill(this.engine, place * 100, place * 100 + 100)
    this.held.add(place)
    this.#tell()
    this.whereabouts.setApplied(RANGES[place]!.id, 5)
  }
  async drop(place: number): Promise<void> {
    this.held.delete(place)
    this.#tell()
    const batch = this.engine.createBatch()
    batch.purgeRange(RANGES[place]!.from, RANGES[place]!.to)
    await this.engine.write(batch, 'buffered')
  }
  #tell(): void {
    this.whereabouts.setHoldings(RANGES.filter((_, place) => this.held.has(place)))
  }
}

/** The first node coordinates, and is asked as by one of its other threads. */
async function cluster(...held: readonly (readonly number[])[]) {
  const holders = held.map(() => new Holder())
  for (const [node, places] of held.entries()) for (const place of places) await holders[node]!.take(place)
  const { engine, whereabouts } = holders[0]!
  for (const { id } of RANGES) whereabouts.setNeeded(id, 5)
  whereabouts.setRoutes(RANGES, 4)
  const reads: Read[] = []
  const inTurn = askInTurn((node, read) => {
    const holder = holders[node - 1]
    return holder && answerRead(holder.engine, holder.whereabouts, read)
  })
  const far = withFarRanges(engine, {
    whereabouts: new Whereabouts(whereabouts.share()),
    ask(read) {
      reads.push(read)
      return inTurn(read)
    },
    clock: systemClock,
  })
  return { far, holders, whereabouts, reads }
}

function scanned(engine: Engine, options: Partial<ScanOptions> = {}) {
  const scanner = engine.scan({ ...TABLES, at: AT, ...options })
  const rows = []
  for (let page = scanner.next(64); page !== undefined; page = scanner.next(64)) rows.push(...rowsOf(page))
  return rows
}
const textAt = (engine: Engine, n: number, at: number): string | undefined => {
  const found = engine.get(rowKey(n), timestamp(at))
  return found?.buffer.toString('latin1', found.start, found.end)
}

describe('rows on other nodes', () => {
  test('a scan gives each row once, however copies go and come meanwhile', async () => {
    const whole = openMemoryEngine()
    await fill(whole, 0, ROWS)
    const manner = fc.oneof(
      fc.record({ reverse: fc.boolean(), tombstones: fc.boolean(), versions: fc.boolean() }),
      fc.record({ reverse: fc.boolean(), ahead: fc.constant(true) }),
      fc.constant({ countOnly: true }),
      fc.constant({ valueBytes: 48 }),
    )
    const moves = fc.array(fc.array(fc.record({ node: fc.nat(1), place: fc.nat(2) }), { maxLength: 3 }))
    const property = fc.property(manner, moves, fc.integer({ min: 1, max: 70 }), async (options, turns, rows) => {
      const { far, holders } = await cluster([0, 1], [1], [0, 1, 2])
      const scanner = far.scan({ ...TABLES, at: AT, ...options })
      const values: string[] = []
      let count = 0
      for (let page = scanner.next(rows); page !== undefined; page = scanner.next(rows)) {
        count += page.count
        values.push(...rowsOf(page).map(({ value }) => value.toString()))
        for (const { node, place } of turns.pop() ?? [])
          await (holders[node]!.held.has(place) ? holders[node]!.drop(place) : holders[node]!.take(place))
      }
      const wanted = scanned(whole, options).map(({ value }) => value.toString())
      expect(count).toBe(wanted.length)
      if (!('countOnly' in options)) expect(values).toEqual(wanted)
    })
    await fc.assert(property, { numRuns: 50 })
  })

  test('what this node holds is read here; many keys are one read for ranges with the same nodes', async () => {
    const { far, reads } = await cluster([1], [0, 2])
    expect(textAt(far, 150, 25)).toBe('150.20')
    expect(scanned(far, { from: rowKey(100), to: rowKey(200) })).toHaveLength(86)
    expect(reads).toEqual([])
    const keys = [250, 1, 7, 150, 999, 1, 251].map(rowKey)
    const values = ['250.20', '1.20', '150.20', '1.20', '251.20']
    expect(rowsOf(far.getMany(keys, AT)).map(({ value }) => `${value}`)).toEqual(values)
    expect(reads).toHaveLength(1)
    const entries = new PageBuilder()
    for (const each of keys) entries.add(key('entry'), Buffer.from(each, 'latin1'))
    expect(rowsOf(far.getNamed!(entries, AT)).map(({ value }) => `${value}`)).toEqual(values)
  })

  test.each([false, true])('wide rows of many keys come in pieces; from an earlier release: %s', async (isOlder) => {
    const { holders, whereabouts } = await cluster([], [0, 1, 2])
    const { engine, whereabouts: there } = holders[1]!
    const batch = engine.createBatch()
    for (let n = 0; n < ROWS; n++) if (n % 7 > 0) batch.put(rowKey(n), AT, Buffer.alloc(50_000, n))
    await engine.write(batch, 'buffered')
    const sizes: number[] = []
    const ask = askInTurn((_, read) => {
      const { bytesMax: _bytes, ...whole } = read as KeysRead
      const answer = answerRead(engine, there, isOlder ? whole : read) as Answers['keys']
      sizes.push(Buffer.concat(answer.pages).length)
      return isOlder ? { pages: answer.pages } : answer
    })
    const far = withFarRanges(holders[0]!.engine, { whereabouts, ask, clock: systemClock })
    const keys = Array.from({ length: 400 }, (_, n) => rowKey((n * 37) % 320))
    const found = (from: Engine) =>
      rowsOf(from.getMany(keys, AT)).map((row) => [row.key, row.value.length, row.value[0]])
    expect(found(far)).toEqual(found(engine))
    if (isOlder) expect(sizes).toHaveLength(1)
    else expect(Math.max(...sizes)).toBeLessThan(3 << 20)
  })

  test('an answer is used again only while it must be the same', async () => {
    const { far, holders, whereabouts, reads } = await cluster([], [0])
    expect([35, 40, 35].map((at) => textAt(far, 1, at))).toEqual(['1.30', '1.30', '1.30'])
    expect(far.newest(rowKey(1))).toEqual({ timestamp: 30, deleted: false })
    expect(reads).toHaveLength(1)
    expect([25, 35].map((at) => textAt(far, 1, at))).toEqual(['1.20', '1.30'])
    const batch = far.createBatch()
    batch.put(rowKey(1), timestamp(50), Buffer.from('new'))
    await holders[1]!.engine.write(batch, 'buffered')
    holders[1]!.whereabouts.setApplied(rangeId(2), 6)
    whereabouts.setNeeded(rangeId(2), 6)
    expect(textAt(far, 1, 50)).toBe('new')
  })

  test('key after key is fetched in stretches, with the same answers', async () => {
    const { far, holders, reads } = await cluster([], [0, 1, 2])
    const { engine } = holders[1]!
    for (let n = 0; n < 900; n++) expect(textAt(far, n, 35)).toBe(textAt(engine, n, 35))
    expect(reads.length).toBeLessThan(25)
    for (let n = 0; n < 400; n += 3) {
      expect(textAt(far, n, 25)).toBe(textAt(engine, n, 25))
      expect(far.newest(rowKey(n))).toEqual(engine.newest(rowKey(n)))
    }
  })

  test('so is one short span after another', async () => {
    const { far, holders, reads } = await cluster([], [0, 1, 2])
    const same = (n: number, options: Partial<ScanOptions>): void => {
      const span = { from: rowKey(n), to: rowKey(n + (n % 4)), ...options }
      expect(scanned(far, span)).toEqual(scanned(holders[1]!.engine, span))
    }
    for (let n = 0; n < 400; n++) same(n, { at: timestamp(35) })
    expect(reads.length).toBeLessThan(25)
    for (let n = 0; n < 400; n += 3) same(n, { tombstones: n % 2 === 0 })
  })

  test('keys that descend are fetched in stretches too', async () => {
    const { far, holders, reads } = await cluster([], [0, 1, 2])
    const { engine } = holders[1]!
    for (let n = 900; n >= 0; n--) expect(textAt(far, n, 35)).toBe(textAt(engine, n, 35))
    expect(reads.length).toBeLessThan(45)
    for (let n = 0; n < 400; n++) {
      const span = { from: rowKey(n), to: rowKey(n + 3), at: timestamp(35) }
      expect(scanned(far, span)).toEqual(scanned(engine, span))
    }
  })

  /** One range of 20,000 rows, and lists of them; `commit` ends what was fetched. */
  async function longRange() {
    const { far, holders, whereabouts, reads } = await cluster([], [0, 1, 2])
    const keyAt = (n: number) => key(`${rowKey(50)}.${String(n).padStart(5, '0')}`)
    const batch = far.createBatch()
    for (let n = 0; n < 20_000; n++) batch.put(keyAt(n), AT, Buffer.from(`${n}`))
    await holders[1]!.engine.write(batch, 'buffered')
    let index = 5
    return {
      far,
      reads,
      expectAll: (numbers: readonly number[]) => far.expect!(numbers.map((n) => prefixSpan(keyAt(n)))),
      read: (n: number) => expect(far.get(keyAt(n), AT)?.buffer.toString()).toBe(`${n}`),
      commit() {
        holders[1]!.whereabouts.setApplied(rangeId(2), ++index)
        whereabouts.setNeeded(rangeId(2), index)
      },
      furtherSpans: () => reads.map((read) => (read as ScanRead).further?.spans.length ?? 0),
    }
  }
  const SCATTERED = Array.from({ length: 500 }, (_, n) => (n * 7919) % 20_000)

  test('scattered keys that were expected come together, and later reads of them by themselves', async () => {
    const { reads, expectAll, read, commit, furtherSpans } = await longRange()
    expectAll(SCATTERED)
    expect(reads).toEqual([])
    for (const n of SCATTERED) read(n)
    expect(reads.splice(0).length).toBeLessThan(18)
    for (const n of SCATTERED.slice(0, 20)) {
      commit()
      read(n)
    }
    expect(furtherSpans()).toEqual(Array(20).fill(0))
  })

  test('neighbours are still fetched in stretches, in whatever order', async () => {
    const { reads, expectAll, read } = await longRange()
    for (let from = 0; from < 20_000; from += 1000) {
      const numbers = Array.from({ length: 1000 }, (_, n) => Math.min(19_999, from + n + ((n * 7) % 5)))
      expectAll(numbers)
      for (const n of numbers) read(n)
    }
    expect(reads.length).toBeLessThan(100)
  })

  test('few come along while commits keep ending what was fetched', async () => {
    const { expectAll, read, commit, furtherSpans } = await longRange()
    expectAll(SCATTERED)
    for (const n of SCATTERED.slice(0, 11)) {
      commit()
      read(n)
    }
    expect(furtherSpans().slice(7)).toEqual([63, 3, 3, 3])
  })

  test('whatever was expected, reads give what the holder has, also between commits and from an earlier release', async () => {
    const span = fc.record({ n: fc.nat(ROWS + 20), length: fc.constantFrom(1, 1, 3, 120) })
    const step = fc.record({ span: fc.nat(), at: fc.constantFrom(15, 25, 35, 99), write: fc.nat(5) })
    const spans = fc.array(span, { minLength: 25, maxLength: 40 })
    const property = fc.property(
      spans,
      fc.array(step, { minLength: 30 }),
      fc.boolean(),
      async (given, steps, isOlder) => {
        const { holders, whereabouts } = await cluster([], [0, 1, 2])
        const { engine, whereabouts: there } = holders[1]!
        const ask = askInTurn((_, read) =>
          answerRead(engine, there, isOlder && read.kind === 'scan' ? withoutFurther(read) : read),
        )
        const far = withFarRanges(holders[0]!.engine, { whereabouts, ask, clock: systemClock })
        const expected = given.map(({ n, length }) => ({ from: rowKey(n), to: rowKey(n + length) }))
        far.expect!(expected)
        // A list is read forwards, and begins with single reads.
        const places = steps.map(({ span }) => span % given.length).sort((a, b) => a - b)
        for (const [i, { at, write }] of steps.entries()) {
          const { n } = given[places[i]!]!
          if (write < 2) {
            const batch = engine.createBatch()
            if (write === 0) batch.remove(rowKey(n), timestamp(40 + i))
            else batch.put(rowKey(n), timestamp(40 + i), Buffer.from('new'))
            await engine.write(batch, 'buffered')
            const { id } = whereabouts.routeOf(rowKey(n))!
            there.setApplied(id, 6 + i)
            whereabouts.setNeeded(id, 6 + i)
          }
          const read = { ...expected[places[i]!]!, at: timestamp(at) }
          if (i % 2 === 0) expect(scanned(far, read)).toEqual(scanned(engine, read))
          expect(textAt(far, n, at)).toBe(textAt(engine, n, at))
          expect(far.newest(rowKey(n))).toEqual(engine.newest(rowKey(n)))
        }
      },
    )
    await fc.assert(property)
  })

  test('garbage collection looks keys up together, and purges what it would purge at home', async () => {
    const entry = fc.record({ n: fc.nat(ROWS + 20), at: fc.constantFrom(10, 20, 30, 70), removed: fc.boolean() })
    const property = fc.property(
      fc.array(entry, { minLength: 40 }),
      fc.constantFrom(25, 99),
      async (entries, watermark) => {
        const { far, holders, reads } = await cluster([1], [0, 1, 2])
        const busy = far.createBatch()
        for (let at = 40; at <= 70; at++) busy.put(rowKey(5), timestamp(at), Buffer.from('busy'))
        await holders[1]!.engine.write(busy, 'buffered')
        const purgedIn = (engine: Engine) => {
          const queue = new GarbageQueue()
          for (const { n, at, removed } of entries.toSorted((a, b) => a.at - b.at))
            queue.add(rowKey(n), timestamp(at), removed)
          const batch = engine.createBatch()
          return [queue.collect(engine, batch, timestamp(watermark), 512), queue.size, Buffer.from(batch.serialize())]
        }
        expect(purgedIn(far)).toEqual(purgedIn(holders[1]!.engine))
        expect(reads.length).toBeLessThan(8 + 2 * entries.filter(({ n }) => n === 5).length)
      },
    )
    await fc.assert(property)
  })

  /** As an index scan goes through a list. */
  function visited(engine: Engine, spans: readonly KeySpan[], options: Partial<ScanOptions> = {}) {
    let next = 0
    const itinerary = { length: spans.length, coming: () => spans.slice(next) }
    return spans.map((span) => {
      next++
      return scanned(engine, { ...span, ...options, itinerary })
    })
  }
  const withoutFurther = ({ further: _, ...read }: ScanRead): Read => read
  const spansBetween = (cuts: readonly number[]): KeySpan[] =>
    cuts.flatMap((n, i) => (i % 2 === 1 ? [{ from: rowKey(cuts[i - 1]!), to: rowKey(n) }] : []))

  test('a list of spans is one read for each range', async () => {
    const { far, holders, reads } = await cluster([1], [0, 1, 2])
    const spans = spansBetween(Array.from({ length: 150 }, (_, n) => n * 2))
    expect(visited(far, spans)).toEqual(visited(holders[1]!.engine, spans))
    expect(reads.length).toBe(2)
  })

  test('it has the same rows whatever its spans, also from a holder of an earlier release', async () => {
    const cuts = fc.uniqueArray(fc.nat(ROWS + 20), { minLength: 10, maxLength: 40 })
    const property = fc.property(cuts, fc.boolean(), fc.boolean(), async (numbers, reverse, isOlder) => {
      const { holders, whereabouts } = await cluster([], [0, 1, 2])
      const { engine, whereabouts: there } = holders[1]!
      const ask = askInTurn((_, read) =>
        answerRead(engine, there, isOlder && read.kind === 'scan' ? withoutFurther(read) : read),
      )
      const far = withFarRanges(holders[0]!.engine, { whereabouts, ask, clock: systemClock })
      const spans = spansBetween(numbers.toSorted((a, b) => a - b))
      if (reverse) spans.reverse()
      expect(visited(far, spans, { reverse })).toEqual(visited(engine, spans, { reverse }))
    })
    await fc.assert(property)
  })

  test.each([
    ['here', [0]],
    ['elsewhere', []],
  ])('no version above the limit of a route is seen %s', async (_, held) => {
    const { far, whereabouts } = await cluster(held, [0, 1, 2])
    whereabouts.setNeeded(rangeId(2), 5, AT)
    expect(textAt(far, 1, 99)).toBe('1.20')
    expect(far.newest(rowKey(7))).toEqual({ timestamp: 20, deleted: true })
    const many = far.getMany([1, 101].map(rowKey), timestamp(99))
    expect(rowsOf(many).map(({ value }) => `${value}`)).toEqual(['1.20', '101.30'])
    const around = scanned(far, { from: rowKey(99), to: rowKey(101), at: timestamp(99) })
    expect(around.map(({ value }) => `${value}`)).toEqual(['99.20', '100.30'])
    expect([19, 20].map((at) => far.changedSince(rowKey(0), rowKey(100), timestamp(at)))).toEqual([true, false])
    expect(far.changedSince(rowKey(0), rowKey(101), timestamp(20))).toBe(true)
  })

  test('a checkpoint does not stand for a range that may have versions of a commit that was called off', async () => {
    const { far, holders, whereabouts } = await cluster([0, 1, 2])
    holders[0]!.engine.checkpoint = async () => {}
    whereabouts.setNeeded(rangeId(3), 5, AT)
    // A whole store keeps the debt that removes them.
    expect(await far.checkpointOwn!('')).toBeUndefined()
    await holders[0]!.drop(2)
    expect(await far.checkpointOwn!('')).toEqual(RANGES.slice(1).map(({ from, to }) => ({ from, to })))
  })

  test('nor for later commits, while a copy lags behind those', async () => {
    const { far, holders, whereabouts } = await cluster([0, 1, 2])
    holders[0]!.engine.checkpoint = async () => whereabouts.setApplied(rangeId(3), 7)
    whereabouts.setNeeded(rangeId(3), 6)
    const lacking = far.checkpointOwn!('')
    whereabouts.setApplied(rangeId(3), 6)
    whereabouts.setNeeded(rangeId(3), 7)
    expect(await lacking).toEqual([])
  })

  test('a node without routes does not pass its part off as the whole', async () => {
    const { far, whereabouts } = await cluster([0])
    whereabouts.setRoutes([], 0)
    expect(textAt(far, 1, 25)).toBe('1.20')
    const whole = readDirectory(far)
    const { ranges, lastId } = split(whole, TABLES.from)
    const placed = { ...ranges[1]!, placement: { holders: [nodeId(2)] } }
    const batch = far.createBatch()
    writeChange(batch, whole, { ranges: [ranges[0]!, placed], lastId })
    await far.write(batch, 'buffered')
    expect(() => textAt(far, 1, 25)).toThrow('does not coordinate')
    expect(() => scanned(far)).toThrow('does not coordinate')
  })

  test('copies that are behind are not read, and a scan goes on when one has caught up', async () => {
    const { far, holders, whereabouts } = await cluster([0, 1], [1])
    whereabouts.setNeeded(rangeId(3), 6)
    expect(() => textAt(far, 101, 25)).toThrow('range 3 cannot be read')
    const scanner = far.scan({ from: rowKey(99), to: rowKey(102), at: AT })
    expect(scanner.next(9)?.count).toBe(1)
    expect(() => scanner.next(9)).toThrow('range 3 cannot be read')
    expect(far.approximateBytes(rowKey(200), rowKey(300))).toBe(0)
    holders[1]!.whereabouts.setApplied(rangeId(3), 6)
    expect(scanner.next(9)?.count).toBe(2)
  })
})

describe('the choice of a holder', () => {
  function errands() {
    let now = 0
    const timers = new Set<{ at: number; run: () => void }>()
    const clock: Clock = {
      now: () => now,
      random: () => 0,
      after(milliseconds, run) {
        const timer = { at: now + milliseconds, run }
        timers.add(timer)
        return () => void timers.delete(timer)
      },
    }
    const sent: (Question & { to: NodeId })[] = []
    const core = new Errands(nodeId(9), clock, (to, question) => sent.push({ ...question, to }))
    for (const node of NODES) core.connected(node, true)
    const answers: Reply['answer'][] = []
    const readOf = (place: number): Read => ({ kind: 'size', route: { ...RANGES[place]!, index: 1, lastId: 4 } })
    return {
      core,
      sent,
      answers,
      ask: (place = 0) => core.run({ id: 0, read: readOf(place), waitMs: 700 }, (answer) => answers.push(answer)),
      reply: (answer: Reply['answer']) => core.replied(sent.at(-1)!.to, { id: sent.at(-1)!.id, answer }),
      pass(milliseconds: number) {
        for (const until = now + milliseconds; now < until;) {
          now++
          for (const timer of [...timers]) if (timer.at <= now && timers.delete(timer)) timer.run()
        }
      },
    }
  }

  test('a silent one costs a moment once, a dead one nothing', () => {
    const { core, sent, answers, ask, reply, pass } = errands()
    core.connected(nodeId(2), false)
    ask()
    pass(80)
    reply({ bytes: 1 })
    ask()
    reply({ bytes: 2 })
    expect(sent.map(({ to }) => to)).toEqual([1, 3, 3])
    expect(answers).toEqual([{ bytes: 1 }, { bytes: 2 }])
  })

  test('when none answers, one reader waits and the next does not', () => {
    const { answers, ask, reply, pass } = errands()
    ask()
    pass(699)
    expect(answers).toEqual([])
    pass(200)
    ask()
    const why = 'node 1 does not answer, node 2 does not answer, node 3 does not answer'
    expect(answers).toEqual([why, why])
    reply({ bytes: 1 })
    ask()
    reply({ bytes: 2 })
    expect(answers.at(-1)).toEqual({ bytes: 2 })
  })

  test('a copy that was behind is not waited for again, but that of another range is', () => {
    const { sent, answers, ask, reply } = errands()
    for (let round = 0; round < 2; round++) {
      ask()
      for (const _ of NODES) reply(BEHIND)
    }
    expect(sent.map(({ waitMs }) => waitMs > 0)).toEqual([true, true, true, false, false, false])
    expect(answers[1]).toBe('node 1 is behind, node 2 is behind, node 3 is behind')
    ask(1)
    expect(sent.at(-1)!.waitMs).toBeGreaterThan(0)
  })
})
