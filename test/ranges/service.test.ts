/** What a range's service promises to coordinators that race, and what the directory makes of splits and merges. */
import { expect, onTestFinished, test } from 'vitest'
import { Link, type LinkOptions } from '../../replication/ranges/link.ts'
import { WriteBatch } from '../../storage/engine/batch.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { key, logIndex, nodeId, rangeId, timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { int32Key } from '../../storage/keys/encode.ts'
import { rowKeyPrefix, tableSpan } from '../../storage/keys/map.ts'
import { printKey, printSpan } from '../../storage/keys/print.ts'
import { finishCommits } from '../../storage/kv/cuts.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { rangeAway } from '../../storage/range/errors.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import type { OpenLog, RangeLog } from '../../storage/range/log.ts'
import { openMachine } from '../../storage/range/machine.ts'
import { Absences } from '../../storage/router/absences.ts'
import { type Directory, merge, readDirectory, split, unite, writeChange } from '../../storage/router/directory.ts'
import { place, writeReshaped } from '../../storage/router/reshaping.ts'
import { openRouter } from '../../storage/router/router.ts'
import { RangeService } from '../../storage/router/service.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'

const keyOf = (row: number, table = 1) => int32Key(rowKeyPrefix(5, table), row)
const ANCHOR = { commit: 'c-1', piece: 0, anchor: rangeId(2) }

async function prepared() {
  const engine = openMemoryEngine()
  const entry = split(readDirectory(engine), keyOf(10)).ranges[1]!
  const log = await openLocalLog(engine)(
    entry.id,
    openMachine(engine, 'range/2', () => {}),
  )
  const service = new RangeService(entry, log, engine)
  const batch = engine.createBatch()
  batch.put(keyOf(1), timestamp(7), Buffer.from('x'))
  await service.prepare(entry.epoch, ANCHOR, batch, false)
  return { engine, service, batch, isThere: () => engine.get(keyOf(1), timestamp(7)) !== undefined }
}

test('a slow coordinator cannot commit what another has given up, even while that is on its way', async () => {
  const { service, isThere } = await prepared()
  expect(await Promise.all([service.decide('c-1'), service.record('c-1', false)])).toEqual(['aborted', 'aborted'])
  expect(isThere()).toBe(false)
})

test('nobody gives up what is being committed', async () => {
  const { service, isThere } = await prepared()
  expect(isThere()).toBe(false)
  expect(await Promise.all([service.record('c-1', false), service.decide('c-1')])).toEqual(['committed', 'committed'])
  expect(isThere()).toBe(true)
  expect(await service.records()).toEqual(['c-1'])
})

test('a request of another epoch is refused', async () => {
  const { service, batch } = await prepared()
  const moved = { reason: { kind: 'range-moved' } }
  await expect(service.write(service.entry.epoch - 1, batch, false)).rejects.toMatchObject(moved)
  await expect(service.prepare(service.entry.epoch - 1, ANCHOR, batch, false)).rejects.toMatchObject(moved)
})

test('the stored form of a prepared write stays', async () => {
  const { engine } = await prepared()
  const stored = [...engine.scanRaw('raft', '\x00' as never, '\xff' as never)]
  expect(stored.map(([key, value]) => `${printKey(key)} ${value.toString('hex')}`)).toMatchInlineSnapshot(`
    [
      "/range/2/prepared/c-1/0 020000000000000000000000010000000111080501001980000001fffffffffffffff80178",
    ]
  `)
})

test('ids are never given twice, epochs grow with each change of a span, and the store keeps all of it', async () => {
  const engine = openMemoryEngine()
  let directory = readDirectory(engine)
  const story: string[] = []
  const change = async (after: Directory) => {
    const batch = engine.createBatch()
    writeChange(batch, directory, after)
    await engine.write(batch, 'synced')
    directory = readDirectory(engine)
    expect(directory).toEqual(after)
    story.push(directory.ranges.map((range) => `${range.id}.${range.epoch} ${printSpan(range)}`).join('  '))
  }
  await change(split(directory, keyOf(10), { label: '10' }))
  await change(split(directory, keyOf(5)))
  await change(split(directory, keyOf(5, 2)))
  expect(split(directory, keyOf(5))).toBe(directory)
  expect(merge(directory, tableSpan(5, 3))).toBe(directory)
  await change(merge(directory, tableSpan(5, 1)))
  await change(unite(directory))
  await change(split(directory, keyOf(1)))
  expect(story.join('\n')).toMatchInlineSnapshot(`
    "1.2 [/x00, /table)  2.2 [/table, /table/5/1/pk/10)  3.1 [/table/5/1/pk/10, /xff)
    1.2 [/x00, /table)  2.3 [/table, /table/5/1/pk/5)  4.1 [/table/5/1/pk/5, /table/5/1/pk/10)  3.1 [/table/5/1/pk/10, /xff)
    1.2 [/x00, /table)  2.3 [/table, /table/5/1/pk/5)  4.1 [/table/5/1/pk/5, /table/5/1/pk/10)  3.2 [/table/5/1/pk/10, /table/5/2/pk/5)  5.1 [/table/5/2/pk/5, /xff)
    1.2 [/x00, /table)  6.1 [/table, /table/5/2/pk/5)  5.1 [/table/5/2/pk/5, /xff)
    1.1 [/x00, /xff)
    1.2 [/x00, /table)  7.2 [/table, /table/5/1/pk/1)  8.1 [/table/5/1/pk/1, /xff)"
  `)
})

/** A commit of two ranges, of which the second has not got its part. */
async function halfOfRound() {
  const engine = openMemoryEngine()
  const whole = readDirectory(engine)
  const directory = split(whole, keyOf(10))
  const batch = engine.createBatch()
  writeChange(batch, whole, directory)
  await engine.write(batch, 'synced')
  const [entry, next] = [directory.ranges[1]!, directory.ranges[2]!]
  const log = await openLocalLog(engine)(
    entry.id,
    openMachine(engine, 'range/2', () => {}),
  )
  const [writes, undo] = [new WriteBatch(), new WriteBatch()]
  writes.put(keyOf(1), timestamp(7), Buffer.from('x'))
  undo.purge(keyOf(1), timestamp(7))
  await new RangeService(entry, log, engine).writeNoted(entry.epoch, writes, { round: 1, next: next.id, undo }, false)
  return { engine, isThere: () => engine.get(keyOf(1), timestamp(7)) !== undefined }
}

test('an automatic cut keeps its mark through a merge, and loses it when somebody asks for that cut', () => {
  const automatic = { isAutomatic: true } as const
  const cut = split(split(readDirectory(openMemoryEngine()), keyOf(10), automatic), keyOf(20), automatic)
  const merged = merge(cut, { from: keyOf(20), to: keyOf(21) })
  expect(merged.ranges.map(({ isAutomatic }) => isAutomatic)).toEqual([undefined, undefined, true])
  expect(split(merged, keyOf(10), automatic)).toBe(merged)
  const asked = split(merged, keyOf(10), { label: '10' })
  expect(asked.ranges[2]).toEqual({ ...merged.ranges[2], label: '10', isAutomatic: undefined })
  expect(split(asked, keyOf(10), automatic)).toBe(asked)
})

test('what the cluster cuts off a range that a person has moved is free to go', () => {
  const engine = openMemoryEngine()
  const whole = split(readDirectory(engine), keyOf(10))
  const moved = place(whole, whole.ranges[2]!.id, { holders: [nodeId(1)], byHandAt: 5 })
  const members = { voters: [nodeId(1)], learners: [] }
  const pins = (cut: object) =>
    writeReshaped(engine.createBatch(), moved, split(moved, keyOf(20), cut), members, () => ({ index: 1, term: 1 }))
      .ranges.slice(2)
      .map(({ placement }) => placement?.byHandAt)
  expect(pins({ isAutomatic: true })).toEqual([5, undefined])
  expect(pins({})).toEqual([5, 5])
})

test('the stored form of a note stays', async () => {
  const { engine } = await halfOfRound()
  const stored = [...engine.scanRaw('raft', '\x00' as never, '\xff' as never)]
  expect(stored.map(([key, value]) => `${printKey(key)} ${value.toString('hex')}`)).toMatchInlineSnapshot(`
    [
      "/range/2/round 000000000000f03f030000000000000000000000010000000011080501001980000001fffffffffffffff8",
    ]
  `)
})

test('half of a round is taken back once: what a restore writes afterwards stays', async () => {
  const { engine, isThere } = await halfOfRound()
  expect(isThere()).toBe(true)
  await finishCommits(engine, systemClock)
  expect(isThere()).toBe(false)
  const replayed = engine.createBatch()
  replayed.put(keyOf(1), timestamp(7), Buffer.from('x'))
  await engine.write(replayed, 'synced')
  await finishCommits(engine, systemClock)
  expect(isThere()).toBe(true)
})

test('a version that was called off is hidden from readers until its range is back and has removed it', async () => {
  const { engine, service, batch, isThere } = await prepared()
  await service.append(batch, false)
  const shown: unknown[] = []
  let isBack = false
  const away = {
    far: { showUpTo: (at: unknown) => shown.push([at, isThere()]) },
    append: (written: WriteBatch, done: Parameters<RangeLog['append']>[1]) =>
      isBack
        ? service.log.append(written, done)
        : void setTimeout(() => done(rangeAway(service.entry.id), logIndex(0)), 1),
  } as unknown as RangeLog
  const services = new Map([
    [rangeId(1), new RangeService(service.entry, service.log, engine)],
    [service.entry.id, new RangeService(service.entry, away, engine)],
  ])
  const absences = new Absences(services, systemClock, () => expect.fail('the debt was not paid'))
  const awaited = () => [...absences.ranges][0]
  await absences.callOff([{ range: service.entry, batch: batch as WriteBatch, bytes: batch.bytes }])
  await expect(absences.until(awaited, 10)).rejects.toMatchObject({ reason: { kind: 'range-away' } })
  expect(shown).toEqual([[6, true]])
  isBack = true
  await absences.until(awaited, 60_000)
  expect(shown.at(-1)).toEqual([undefined, false])
})

test.each([1000, 1001])('no deleted row shows while garbage goes in pieces (keys of %i bytes)', async (bytes) => {
  const engine = openMemoryEngine()
  const keys = Array.from({ length: 600 }, (_, row) => key(keyOf(row).padEnd(bytes, 'x')))
  const batch = engine.createBatch()
  for (const each of keys) {
    batch.put(each, timestamp(1), Buffer.from('x'))
    batch.remove(each, timestamp(2))
  }
  await engine.write(batch, 'synced')
  let shown = 0
  const openLog: OpenLog = async (id, machine) => {
    const log = await openLocalLog(engine)(id, machine)
    const append = log.append.bind(log)
    log.append = (written, done) => {
      shown += engine.getMany(keys, timestamp(3)).count
      append(written, done)
    }
    return log
  }
  const kv = await openKv(engine, { clock: systemClock, openLog })
  await kv.cuts.split(keyOf(keys.length))
  expect(await kv.collectGarbage()).toBe(2 * keys.length)
  await kv.close()
  expect(shown).toBe(0)
})

/** Ranges 2, 3 and 4; the last two begin at rows 10 and 20. Those in `leaderless` refuse everything. */
async function cutStore(leaderless: ReadonlySet<number>) {
  const engine = openMemoryEngine()
  const whole = readDirectory(engine)
  const batch = engine.createBatch()
  writeChange(batch, whole, split(split(whole, keyOf(10)), keyOf(20)))
  await engine.write(batch, 'synced')
  const hidden = new Set<number>()
  const openLog: OpenLog = async (id, machine) => {
    const log = await openLocalLog(engine)(id, machine)
    const append = log.append.bind(log)
    return Object.assign(log, {
      append: (written, done) =>
        leaderless.has(id) ? void setTimeout(done, 1, rangeAway(id), logIndex(0)) : append(written, done),
      readBarrier: () => (leaderless.has(id) ? Promise.reject(rangeAway(id)) : undefined),
      coordinating: { takesPlaces: () => true, waitMs: () => 100, resign() {} },
      far: {
        position: { index: leaderless.has(id) ? 0 : 1, term: 1 },
        peek: async ({ from, to }) => [...engine.scanRaw('raft', from, to)],
        hide: (isHidden) => void (isHidden ? hidden.add(id) : hidden.delete(id)),
        showUpTo() {},
        whole: () => [nodeId(1)],
        settledAt: () => undefined,
      },
    } satisfies Partial<RangeLog>)
  }
  return { engine, openLog, hidden }
}

async function coordinating(leaderless: ReadonlySet<number>) {
  const { engine, openLog, hidden } = await cutStore(leaderless)
  const machine = openMachine(engine, 'range/1', () => {})
  const router = await openRouter(await openLog(rangeId(1), machine), {
    engine,
    clock: systemClock,
    openLog,
    united() {},
  })
  onTestFinished(() => router.close())
  return { router, hidden }
}

test("a dropped table's cuts stay until their ranges have leaders", async () => {
  const leaderless = new Set<number>()
  const { router } = await coordinating(leaderless)
  const batch = new WriteBatch()
  batch.purgeRange(keyOf(15), keyOf(25))
  const purge = () => new Promise((resolve) => router.append(batch, resolve))
  leaderless.add(3).add(4)
  expect(await purge()).toMatchObject({ reason: { kind: 'range-away' } })
  expect(router.directory.ranges).toHaveLength(4)
  leaderless.clear()
  await expect.poll(purge).toBeUndefined()
  expect(router.directory.ranges).toHaveLength(3)
})

test('garbage goes from other ranges while a dropped table lies in one without a leader', async () => {
  const leaderless = new Set<number>()
  const { engine, openLog } = await cutStore(leaderless)
  const kv = await openKv(engine, { clock: systemClock, openLog })
  onTestFinished(() => kv.close())
  const spanOf = (row: number) => ({ from: keyOf(row), to: keyOf(row + 1) })
  const commit = async (written: readonly number[], dropped: readonly number[]) => {
    const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
    txn.beginStatement()
    for (const row of written) {
      await txn.lock(keyOf(row), 'update', 'nowait')
      expect(txn.isChanged(keyOf(row))).toBe(false)
      txn.put(keyOf(row), Buffer.from('x'))
    }
    for (const row of dropped) kv.scheduleRemoval(txn, spanOf(row))
    await txn.commit()
  }
  await commit([1, 2, 25], [])
  const first = kv.now()
  const left = () => [1, 2, 25].filter((row) => engine.get(keyOf(row), first) !== undefined)
  leaderless.add(4)
  await commit([], [2, 25])
  await kv.collectGarbage(spanOf(1))
  await commit([1], [])
  await expect.poll(left, { timeout: 10_000 }).toEqual([25])
  leaderless.clear()
  await expect.poll(left, { timeout: 10_000 }).toEqual([])
})

test('a range that a new coordinator has missed is served when it is back, though another has gone since', async () => {
  const leaderless = new Set([3])
  const { hidden } = await coordinating(leaderless)
  expect([...hidden]).toEqual([3])
  leaderless.add(4).delete(3)
  await expect.poll(() => [...hidden], { timeout: 10_000 }).toEqual([])
})

test('while a range may keep a piece of a commit, others are split, but none is merged away', async () => {
  const { router } = await coordinating(new Set([4]))
  expect(await router.split(keyOf(5))).toBe(true)
  await expect(router.merge({ from: keyOf(5), to: keyOf(6) })).rejects.toMatchObject({ reason: { kind: 'range-away' } })
})

test('a question to a range ends when its coordinator stops just as the range has answered', async () => {
  const link = new Link({
    range: rangeId(2),
    whereabouts: new Whereabouts(),
    nextStream: () => [1, 1],
    leader: () => undefined,
    near: () => ({ applied: 0, learn() {} }),
  } as unknown as LinkOptions)
  const peeked = link.peek(tableSpan(5, 1))
  link.answered({ kind: 'done', stream: [1, 1], number: 1, position: { index: 2, term: 1 } }, nodeId(2))
  await link.close()
  await expect(peeked).rejects.toMatchObject({ reason: { kind: 'not-leader' } })
})
