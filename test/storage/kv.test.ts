/** The kv over both engines: what survives a reopening and a crash, large transactions, failures, background work. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { type Engine, EngineError } from '../../storage/engine/engine.ts'
import { type MemoryEngine, openMemoryEngine } from '../../storage/engine/memory.ts'
import { rowsOf } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { type Key, logIndex, timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { int32Key } from '../../storage/keys/encode.ts'
import { GARBAGE_MARK, prefixSpan, rowKeyPrefix, sequenceKey, tableSpan } from '../../storage/keys/map.ts'
import type { BeginOptions, Kv, Span, Txn } from '../../storage/kv/kv.ts'
import { type KvOptions, type LocalKv, openKv } from '../../storage/kv/open-kv.ts'
import { KvError } from '../../storage/range/errors.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import type { RangeMachine } from '../../storage/range/log.ts'
import { manualClock } from './manual-clock.ts'

const TABLE = rowKeyPrefix(5, 16384)
const SPAN = tableSpan(5, 16384)
const row = (n: number): Key => int32Key(TABLE, n)

const folders: string[] = []
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true })
})

const open = (engine: Engine, options: Partial<KvOptions> = {}) =>
  openKv(engine, { clock: systemClock, openLog: openLocalLog(engine), ...options })

function begin(kv: Kv, options: Partial<BeginOptions> = {}): Txn {
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0, ...options })
  txn.beginStatement()
  return txn
}

function write(txn: Txn, n: number, value: string): void {
  expect(txn.lock(row(n), 'update', 'nowait')).toBe(undefined)
  txn.isChanged(row(n))
  txn.put(row(n), Buffer.from(value))
}

function values(kv: Kv, span: Span = SPAN): string[] {
  const txn = begin(kv)
  const scanner = txn.scan(span)
  const out: string[] = []
  for (let page = scanner.next(100); page !== undefined; page = scanner.next(100)) {
    out.push(...rowsOf(page).map((it) => it.value.toString()))
  }
  scanner.close()
  txn.rollback()
  return out
}

const reasonOf = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error: unknown) => (error instanceof KvError ? error.reason.kind : String(error)),
  )

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** Each gives an engine, and the same store opened anew. */
const STORES: Readonly<Record<string, () => { open(): Engine; reopen(closed: Engine): Engine }>> = {
  memory: () => ({
    open: () => openMemoryEngine({ crashable: true }),
    reopen: (closed) => (closed as MemoryEngine).crash(),
  }),
  rocksdb: () => {
    const path = mkdtempSync(join(tmpdir(), 'alopex-kv-'))
    folders.push(path)
    const opened = () => openRocksEngine({ path })
    return { open: opened, reopen: opened }
  },
}

describe.each(Object.keys(STORES))('%s', (name) => {
  test('a reopened store has every commit, newer timestamps and greater ids, wherever the clock went', async () => {
    const store = STORES[name]!()
    let engine = store.open()
    const clock = manualClock()
    let kv = await open(engine, { clock })
    const first = begin(kv)
    write(first, 1, 'one')
    const at = await first.commit()
    const second = begin(kv)
    void second.lock(row(1), 'update', 'wait')
    second.remove(row(1))
    write(second, 2, 'two')
    await second.commit()
    await kv.close()
    await engine.close()

    engine = store.reopen(engine)
    clock.setWall(0)
    kv = await open(engine, { clock })
    expect(values(kv)).toEqual(['two'])
    const third = begin(kv)
    expect(third.takeNumber()).toBeGreaterThan(second.number!)
    expect(third.snapshot).toBeGreaterThan(at)
    write(third, 3, 'three')
    expect(await third.commit()).toBeGreaterThan(third.snapshot)
    expect(values(kv)).toEqual(['two', 'three'])
    await kv.close()
    await engine.close()
  })

  test('unversioned state is read at once and is durable with the next commit, even one that only reads', async () => {
    const store = STORES[name]!()
    let engine = store.open()
    let kv = await open(engine)
    const key = sequenceKey(5, 1)
    expect(kv.getState(key)).toBe(undefined)
    const txn = begin(kv)
    kv.putState(key, Uint8Array.of(32))
    expect(kv.getState(key)).toEqual(Buffer.of(32))
    expect(txn.awaitsState).toBe(false)
    txn.relyOnState()
    await txn.commit()
    await engine.close()

    engine = store.reopen(engine)
    kv = await open(engine)
    expect(kv.getState(key)).toEqual(Buffer.of(32))
    kv.deleteState(key)
    expect(kv.getState(key)).toBe(undefined)
    await kv.close()
    await engine.close()
    engine = store.reopen(engine)
    kv = await open(engine)
    expect(kv.getState(key)).toBe(undefined)
    await kv.close()
    await engine.close()
  })

  test('a dropped span goes after a restart too', async () => {
    const store = STORES[name]!()
    let engine = store.open()
    let kv = await open(engine)
    const load = begin(kv)
    for (let n = 0; n < 100; n++) load.put(row(n), Buffer.from(`${n}`))
    await load.commit()
    const reader = begin(kv, { isolation: 'repeatable-read' })
    const drop = begin(kv)
    kv.scheduleRemoval(drop, SPAN)
    await drop.commit()
    await sleep(300)
    // The reader began before: it still sees the rows.
    expect(rowsOf(reader.scan(SPAN).next(1000)!).length).toBe(100)
    await engine.close()

    engine = store.reopen(engine)
    kv = await open(engine)
    expect(values(kv).length).toBe(100)
    await expect.poll(() => values(kv)).toEqual([])
    await kv.close()
    await engine.close()
  })

  test('a dropped span takes along what a transaction had written there and commits later', async () => {
    const engine = STORES[name]!().open()
    const kv = await open(engine)
    const writer = begin(kv, { isolation: 'read-committed', pid: 2 })
    writer.put(row(1), Buffer.from('late'))
    const drop = begin(kv)
    kv.scheduleRemoval(drop, SPAN)
    await drop.commit()
    writer.beginStatement()
    await sleep(300)
    await writer.commit()
    await expect.poll(() => values(kv), { timeout: 10_000 }).toEqual([])
    await kv.close()
    await engine.close()
  })

  test('a large commit that drops a span, removes rows and overwrites its own is whole after a restart', async () => {
    const store = STORES[name]!()
    let engine = store.open()
    let kv = await open(engine)
    const old = begin(kv)
    old.put(rowKeyPrefix(5, 16385), Buffer.from('old'))
    for (let n = 0; n < 10; n++) old.put(row(n), Buffer.from('old'))
    await old.commit()
    const large = begin(kv)
    kv.scheduleRemoval(large, tableSpan(5, 16385))
    const value = Buffer.alloc(10_000, 'x')
    for (let n = 100; n < 4000; n++) large.put(row(n), value)
    for (let n = 0; n < 10; n += 2) large.remove(row(n))
    large.put(row(150), Buffer.from('last'))
    await large.commit()
    await engine.close()

    engine = store.reopen(engine)
    kv = await open(engine)
    const found = values(kv)
    expect(found.length).toBe(3905)
    expect(found.slice(0, 6).map((it) => it.length)).toEqual([3, 3, 3, 3, 3, 10_000])
    expect(found[5 + 50]).toBe('last')
    await expect.poll(() => values(kv, tableSpan(5, 16385))).toEqual([])
    expect(values(kv).length).toBe(3905)
    await kv.close()
    await engine.close()
  })

  test('the last of thousands of locks is awaited, kept and given up like any other', async () => {
    const engine = STORES[name]!().open()
    const kv = (await open(engine)) as LocalKv
    const [bulk, other] = [begin(kv), begin(kv, { pid: 2 })]
    for (let n = 0; n <= 5000; n++) void bulk.lock(row(n), 'update', 'nowait')
    bulk.unlock(row(5000))
    expect(other.lock(row(5000), 'update', 'skip')).toBe(undefined)
    expect(bulk.lock(row(5000), 'update', 'skip')).toBe(false)

    void bulk.lock(row(5001), 'update', 'nowait')
    const waiting = other.lock(row(5001), 'update', 'wait')
    write(bulk, 5002, 'next')
    await bulk.commit()
    expect(await waiting).toBe(true)
    other.rollback()
    expect(kv.lockTables.rows.size).toBe(0)
    await kv.close()
    await engine.close()
  })

  test('thousands of updates let foreign keys lock their rows, until a key is to change', async () => {
    const engine = STORES[name]!().open()
    const kv = await open(engine)
    const [bulk, other] = [begin(kv), begin(kv, { pid: 2 })]
    for (let n = 0; n <= 5000; n++) {
      void bulk.lock(row(n), 'no-key-update', 'nowait')
      if (n < 5000) bulk.put(row(n), Buffer.from('new'))
    }
    for (const n of [4999, 5000]) {
      expect(other.lock(row(n), 'share', 'skip')).toBe(false)
      expect(other.lock(row(n), 'key-share', 'skip')).toBe(undefined)
    }
    for (const n of [5000, 4999]) expect(bulk.lock(row(n), 'update', 'skip')).toBe(false)
    expect(bulk.lock(row(4998), 'update', 'skip')).toBe(undefined)
    expect(other.lock(row(4998), 'key-share', 'skip')).toBe(false)
    for (const txn of [bulk, other]) txn.rollback()
    await kv.close()
    await engine.close()
  })

  test('a bulk load holds few locks, all of them count, and its commit is one', async () => {
    const store = STORES[name]!()
    const engine = store.open()
    const kv = (await open(engine)) as LocalKv
    const bulk = begin(kv)
    for (let n = 0; n < 20_000; n++) write(bulk, n, `row ${n}`)
    expect(kv.lockTables.rows.size).toBe(2 * 4096)
    expect(values(kv)).toEqual([])

    const other = begin(kv, { pid: 2 })
    expect(other.lock(row(5), 'update', 'skip')).toBe(false)
    expect(other.lock(row(19_999), 'key-share', 'skip')).toBe(false)
    expect(() => other.lock(row(10_000), 'update', 'nowait')).toThrow(KvError)
    expect(other.lock(row(20_000), 'update', 'nowait')).toBe(undefined)
    // The bulk load meets another's lock like anyone else.
    expect(bulk.lock(row(20_000), 'update', 'skip')).toBe(false)
    const waiting = other.lock(row(15_000), 'update', 'wait')
    const committed = bulk.commit()
    expect(await waiting).toBe(true)
    await committed
    expect(other.isChanged(row(15_000))).toBe(true)
    other.rollback()
    expect(values(kv).length).toBe(20_000)
    expect(kv.locks()).toEqual([])
    await kv.close()
    await engine.close()
  })

  test('commits that come during a large one follow it', async () => {
    const store = STORES[name]!()
    const engine = store.open()
    const kv = await open(engine)
    const large = begin(kv, { pid: 1, isolation: 'serializable' })
    const small = begin(kv, { pid: 2, isolation: 'serializable' })
    const reader = begin(kv, { pid: 3, isolation: 'serializable' })
    large.get(row(50_000))
    reader.get(row(7))
    write(reader, 50_000, 'x')
    for (let n = 0; n < 10_000; n++) large.put(row(n), Buffer.from('v'))
    write(small, 60_000, 'small')
    const order: string[] = []
    const noting = (name: string) => (at: number) => {
      order.push(name)
      return at
    }
    const commits = [
      large.commit().then(noting('large')),
      small.commit().then(noting('small')),
      // Each read what the other writes.
      reasonOf(reader.commit()),
    ]
    const [first, second, third] = await Promise.all(commits)
    expect(order).toEqual(['large', 'small'])
    expect(Number(second)).toBeGreaterThan(Number(first))
    expect(third).toBe('read-conflict')
    await kv.close()
    await engine.close()
  })

  test('a commit of many megabytes takes its place among the others, with the state that goes along', async () => {
    const store = STORES[name]!()
    let engine = store.open()
    let kv = await open(engine)
    const load = begin(kv, { pid: 1 })
    const value = Buffer.alloc(100_000, 'v')
    for (let n = 400; n >= 0; n--) load.put(row(n), value)
    kv.putState(sequenceKey(5, 1), Uint8Array.of(7))
    const before = begin(kv, { pid: 2 })
    const after = begin(kv, { pid: 3 })
    write(before, 1000, 'before')
    write(after, 1001, 'after')
    const times = await Promise.all([before.commit(), load.commit(), after.commit()])
    expect([...times].sort((a, b) => a - b)).toEqual(times)
    const change = begin(kv)
    write(change, 7, 'changed')
    await change.commit()
    await kv.close()
    await engine.close()
    engine = store.reopen(engine)
    kv = await open(engine)
    expect(values(kv).length).toBe(403)
    expect(values(kv, prefixSpan(row(7)))).toEqual(['changed'])
    expect(kv.getState(sequenceKey(5, 1))).toEqual(Buffer.of(7))
    await kv.close()
    await engine.close()
  })

  test('garbage goes in the background, rows stay', async () => {
    const store = STORES[name]!()
    const engine = store.open()
    const kv = await open(engine)
    const load = begin(kv)
    for (let n = 0; n < 6000; n++) load.put(row(n), Buffer.from('v0'))
    await load.commit()
    const versions = () => {
      const scanner = engine.scan({ ...SPAN, at: timestamp(Number.MAX_SAFE_INTEGER), versions: true })
      let count = 0
      for (let page = scanner.next(1000); page !== undefined; page = scanner.next(1000)) count += page.count
      scanner.close()
      return count
    }
    const reader = begin(kv, { isolation: 'repeatable-read', pid: 9 })
    for (let round = 0; round < 3; round++) {
      // The first round is remembered key by key, the others by their index.
      const txn = begin(kv)
      for (let n = 0; n < (round === 0 ? 1000 : 6000); n++) write(txn, n, `v${round + 1}`)
      await txn.commit()
    }
    const remove = begin(kv)
    for (let n = 0; n < 500; n++) {
      void remove.lock(row(n), 'update', 'wait')
      remove.isChanged(row(n))
      remove.remove(row(n))
    }
    await remove.commit()
    await sleep(300)
    expect(rowsOf(reader.scan(SPAN).next(10)!).map((it) => it.value.toString())).toEqual(Array(10).fill('v0'))
    reader.rollback()
    await expect.poll(versions, { interval: 100 }).toBe(5500)
    expect(values(kv).length).toBe(5500)
    expect(await kv.collectGarbage()).toBe(0)
    await kv.close()
    await engine.close()
  })
})

test.each(Object.keys(STORES))(
  '%s: half of many rows goes at once, but for who still sees them, and others write meanwhile',
  async (name) => {
    const store = STORES[name]!()
    const engine = store.open()
    const kv = await open(engine)
    const load = begin(kv)
    for (let n = 0; n < 60_000; n++) load.put(row(n), Buffer.from('old'))
    await load.commit()
    const reader = begin(kv, { isolation: 'repeatable-read', pid: 9 })
    const remove = begin(kv)
    for (let n = 0; n < 60_000; n += 2) remove.remove(row(n))
    await remove.commit()
    const versions = () => {
      const scanner = engine.scan({ ...SPAN, at: timestamp(Number.MAX_SAFE_INTEGER), versions: true })
      let count = 0
      for (let page = scanner.next(1000); page !== undefined; page = scanner.next(1000)) count += page.count
      scanner.close()
      return count
    }
    await kv.collectGarbage(SPAN)
    expect(versions()).toBe(90_000)
    expect(reader.get(row(0))).toBeDefined()
    expect(reader.get(row(59_998))).toBeDefined()
    reader.rollback()
    const collected = kv.collectGarbage(SPAN)
    const change = begin(kv)
    write(change, 2, 'again')
    write(change, 59_999, 'new')
    await change.commit()
    await collected
    expect(values(kv)).toHaveLength(30_001)
    expect(values(kv, prefixSpan(row(2)))).toEqual(['again'])
    expect(values(kv, prefixSpan(row(59_999)))).toEqual(['new'])
    await expect.poll(versions, { timeout: 30_000 }).toBe(30_001)
    await kv.close()
    await engine.close()
  },
  60_000,
)

test('sweeps read where large commits have written, and VACUUM what is not clean yet', async () => {
  const engine = openMemoryEngine()
  const swept: Span[] = []
  const scan = engine.scan.bind(engine)
  engine.scan = (options) => {
    if (options.versions === true) swept.push({ from: options.from, to: options.to })
    return scan(options)
  }
  const versions = () => scan({ ...SPAN, at: timestamp(Number.MAX_SAFE_INTEGER), versions: true })
  const count = () => {
    let rows = 0
    const scanner = versions()
    for (let page = scanner.next(1000); page !== undefined; page = scanner.next(1000)) rows += page.count
    scanner.close()
    return rows
  }
  const kv = await open(engine)
  const load = begin(kv)
  for (let n = 0; n < 20_000; n++) load.put(row(n), Buffer.from('old'))
  await load.commit()
  const reader = begin(kv, { isolation: 'repeatable-read', pid: 9 })
  for (const first of [9000, 2000]) {
    const change = begin(kv)
    for (let n = first; n < first + 5000; n++) write(change, n, 'new')
    await change.commit()
  }
  reader.rollback()
  await expect.poll(count, { timeout: 30_000 }).toBe(20_000)
  expect(swept.splice(0)).toEqual([{ from: row(2000), to: prefixSpan(row(13_999)).to }])
  await kv.collectGarbage({ from: row(100), to: row(200) })
  await kv.collectGarbage(SPAN)
  await kv.collectGarbage({ from: row(300), to: row(400) })
  expect(swept).toEqual([
    { from: row(100), to: row(200) },
    { from: SPAN.from, to: row(100) },
    { from: row(200), to: SPAN.to },
  ])
  await kv.close()
})

test('a commit that is not durable yet is invisible, and lost in a crash with all that came after', async () => {
  const due: (() => void)[] = []
  const engine = openMemoryEngine({ crashable: true, schedule: (run) => due.push(run) })
  const kv = await open(engine)
  const first = begin(kv)
  write(first, 1, 'kept')
  const firstDone = first.commit()
  for (const run of due.splice(0)) run()
  await firstDone
  const second = begin(kv)
  write(second, 2, 'lost')
  let isDone = false
  second.commitThen(() => {
    isDone = true
  })
  expect(kv.get(row(2))).toBe(undefined)
  expect(values(kv)).toEqual(['kept'])
  expect(isDone).toBe(false)
  const survivor = engine.crash()
  const reopened = await open(survivor)
  expect(values(reopened)).toEqual(['kept'])
})

test('a failed write ends the commit with its reason, and publishes nothing', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine)
  const txn = begin(kv)
  write(txn, 1, 'x')
  await engine.close()
  expect(await reasonOf(txn.commit())).toBe('engine')
  expect(kv.locks()).toEqual([])
})

test('a transaction has its limit', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine, { txnBytesMax: 1 << 20 })
  const txn = begin(kv)
  const value = Buffer.alloc(100_000, 1)
  expect(() => {
    for (let n = 0; n < 100; n++) txn.put(row(n), value)
  }).toThrow(KvError)
  txn.rollback()
  expect(values(kv)).toEqual([])
})

test('where memory lacks, what a transaction has written goes to the disk and comes back', async () => {
  const path = mkdtempSync(join(tmpdir(), 'alopex-kv-'))
  folders.push(path)
  const engine = openRocksEngine({ path })
  let isShort = false
  let asked = 0
  // Short whenever it is asked first, and not when that has helped.
  const memoryLeft = (): number => {
    asked++
    isShort = !isShort
    return isShort ? 0 : 1 << 30
  }
  const kv = await open(engine, { memoryLeft })
  const txn = begin(kv)
  const value = (n: number): Buffer => Buffer.alloc(5000, `${n} `)
  for (let n = 0; n < 12_000; n++) txn.put(row(n), value(n))
  const savepoint = txn.savepoint()
  for (let n = 10_000; n < 16_000; n++) txn.put(row(n), Buffer.from('undone'))
  txn.rollbackTo(savepoint)
  for (let n = 12_000; n < 14_000; n++) txn.put(row(n), value(n))
  txn.put(row(5), Buffer.from('again'))
  expect(asked).toBeGreaterThan(10)
  const read = (from: Txn, n: number): string => {
    const found = from.get(row(n))!
    return found.buffer.toString('latin1', found.start, found.end)
  }
  const expected = (n: number): string => (n === 5 ? 'again' : value(n).toString('latin1'))
  for (let n = 0; n < 14_000; n += 37) expect(read(txn, n)).toBe(expected(n))
  await txn.commit()
  const later = begin(kv)
  for (let n = 5; n < 14_000; n += 311) expect(read(later, n)).toBe(expected(n))
  expect(later.get(row(14_000))).toBe(undefined)
  later.rollback()

  const refused = begin(await open(openMemoryEngine(), { memoryLeft: () => 0 }))
  expect(() => {
    for (let n = 0; n < 12_000; n++) refused.put(row(n), value(n))
  }).toThrow(/no memory left/)
  await kv.close()
  await engine.close()
})

test('with a deadlock timeout the wait that lasts longest looks first', async () => {
  const clock = manualClock()
  const engine = openMemoryEngine()
  const kv = await open(engine, { clock })
  const slow: Partial<BeginOptions> = { pid: 1, deadlockTimeoutMs: () => 1000 }
  const [a, b] = [begin(kv, slow), begin(kv, { ...slow, pid: 2, deadlockTimeoutMs: () => 10 })]
  void a.lock(row(1), 'update', 'wait')
  void b.lock(row(2), 'update', 'wait')
  const aWaits = a.lock(row(2), 'update', 'wait') as Promise<boolean>
  const bWaits = reasonOf(b.lock(row(1), 'update', 'wait') as Promise<boolean>)
  clock.advance(10)
  expect(await bWaits).toBe('deadlock')
  b.rollback()
  expect(await aWaits).toBe(true)
  a.rollback()
})

test('a lock that only a buffered write stands for goes with the write', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine)
  const bulk = begin(kv)
  for (let n = 0; n < 5000; n++) write(bulk, n, 'v')
  void bulk.lock(row(9000), 'update', 'wait') // locked, not written
  const mark = bulk.savepoint()
  for (let n = 5000; n < 6000; n++) write(bulk, n, 'v')
  bulk.put(row(9000), Buffer.from('v'))
  bulk.rollbackTo(mark)
  const other = begin(kv, { pid: 2 })
  expect(other.lock(row(5500), 'update', 'skip')).toBe(undefined)
  expect(other.lock(row(4500), 'update', 'skip')).toBe(false)
  expect(other.lock(row(9000), 'update', 'skip')).toBe(false)
  // A row written before the savepoint, whose lock was entered after it, stays locked.
  const second = bulk.savepoint()
  expect(other.lock(row(4800), 'update', 'skip')).toBe(false)
  bulk.rollbackTo(second)
  expect(other.lock(row(4800), 'update', 'skip')).toBe(false)
  bulk.rollback()
  expect(other.lock(row(4800), 'update', 'skip')).toBe(undefined)
  expect(other.lock(row(4500), 'update', 'skip')).toBe(undefined)
  other.rollback()
  expect(kv.locks()).toEqual([])
})

test('new rows hold their locks by being written, whatever order they come in and whoever else has many', async () => {
  const kv = await open(openMemoryEngine())
  const insert = (txn: Txn, n: number): void => {
    expect(txn.lockNew(row(n))).toBe(undefined)
    txn.put(row(n), Buffer.from(`row ${n}`))
  }
  const [one, two, asker] = [begin(kv), begin(kv, { pid: 2 }), begin(kv, { pid: 3 })] as const
  // Side by side, ascending and not, and one that appends rows without asking for locks.
  for (let n = 0; n < 1000; n++) {
    insert(one, n % 2 === 0 ? 2 * n : 4000 - 2 * n)
    insert(two, 2 * n + 1)
  }
  expect(two.putBytes(Buffer.from(`${row(9000)}x`, 'latin1'), 0, row(9000).length, 1)).toBe(true)
  insert(one, 8000)
  expect(kv.locks().length).toBeLessThan(100)
  const held = [...Array(500).keys()].flatMap((n) => [4 * n, 4000 - 2 * (2 * n + 1)]).concat(8000)
  for (const n of [...held, ...Array.from({ length: 1000 }, (_, at) => 2 * at + 1), 9000]) {
    expect(asker.lock(row(n), 'key-share', 'skip')).toBe(false)
  }
  expect(asker.lock(row(8500), 'update', 'skip')).toBe(undefined)
  expect(one.lock(row(1999), 'update', 'skip')).toBe(false)

  // Its own later lock of such a row makes the row's lock no weaker.
  insert(one, 10_000)
  expect(one.lock(row(10_000), 'no-key-update', 'wait')).toBe(undefined)
  expect(asker.lock(row(10_000), 'key-share', 'skip')).toBe(false)
  // A savepoint gives them back with the rows.
  const mark = one.savepoint()
  insert(one, 10_001)
  one.rollbackTo(mark)
  expect(asker.lock(row(10_001), 'update', 'skip')).toBe(undefined)

  const waiting = asker.lock(row(8000), 'update', 'wait')
  await one.commit()
  expect(await waiting).toBe(true)
  two.rollback()
  expect(asker.lock(row(1), 'update', 'skip')).toBe(undefined)
  asker.rollback()
  expect(kv.locks()).toEqual([])
  await kv.close()
})

test('a range copies itself to another engine', async () => {
  const [from, to] = [openMemoryEngine(), openMemoryEngine()]
  const machines: RangeMachine[] = []
  const openLog =
    (engine: Engine): KvOptions['openLog'] =>
    (range, machine) => {
      machines.push(machine)
      return openLocalLog(engine)(range, machine)
    }
  const kv = await open(from, { openLog: openLog(from) })
  for (let round = 0; round < 3; round++) {
    const txn = begin(kv)
    for (let n = 0; n < 3000; n++) write(txn, n, `${round} ${'x'.repeat(300)}`)
    kv.putState(sequenceKey(5, 1), Uint8Array.of(round))
    await txn.commit()
  }
  const other = await open(to, { openLog: openLog(to) })
  const old = begin(other)
  write(old, 99_999, 'not of this history')
  await old.commit()
  await other.close()
  await machines[1]!.restore(logIndex(7), machines[0]!.snapshot())
  expect(machines[1]!.appliedIndex()).toBe(7)
  const copy = await open(to)
  expect(values(copy)).toEqual(values(kv))
  expect(copy.getState(sequenceKey(5, 1))).toEqual(Buffer.of(2))
  expect(copy.now()).toBeGreaterThanOrEqual(kv.now())
  await kv.close()
  await copy.close()
})

test('a scan that is still open keeps its own snapshot when the transaction takes a new one', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine)
  const load = begin(kv)
  for (let n = 0; n < 100; n++) load.put(row(n), Buffer.from('old'))
  await load.commit()
  const txn = begin(kv, { pid: 2 })
  const scanner = txn.scan(SPAN)
  const at = txn.snapshot
  for (let round = 0; round < 2; round++) {
    const change = begin(kv)
    for (let n = 0; n < 100; n++) write(change, n, `new ${round}`)
    await change.commit()
    txn.beginStatement()
    expect(kv.watermark()).toBe(at)
  }
  await kv.collectGarbage()
  const seen: string[] = []
  for (let page = scanner.next(7); page !== undefined; page = scanner.next(7))
    seen.push(...rowsOf(page).map((it) => it.value.toString()))
  expect(seen).toEqual(Array(100).fill('old'))
  expect(kv.watermark()).toBe(txn.snapshot)
  const left = txn.scan(SPAN)
  const again = begin(kv)
  write(again, 1, 'newer')
  await again.commit()
  txn.beginStatement()
  expect(left.next(1)?.count).toBe(1)
  txn.rollback()
  expect(kv.watermark()).toBe(kv.now())
  await kv.close()
})

test('spans that end nowhere are empty, and others keep to their ends', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine)
  const txn = begin(kv)
  for (let n = 0; n < 10; n++) txn.put(row(n), Buffer.from(`${n}`))
  await txn.commit()
  expect(values(kv, { from: row(3), to: row(3) })).toEqual([])
  expect(values(kv, prefixSpan(row(3)))).toEqual(['3'])
  expect(values(kv, { from: row(7), to: SPAN.to })).toEqual(['7', '8', '9'])
  const check = begin(kv)
  expect(check.anyIn({ from: row(3), to: row(4) })).toBe(true)
  void check.lock(row(3), 'update', 'wait')
  check.remove(row(3))
  expect(check.anyIn({ from: row(3), to: row(4) })).toBe(false)
  check.rollback()
  await kv.close()
})

test('a session and its transaction are on one side', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine)
  expect(kv.lockSession(1, 'advisory 1', 'exclusive', 'wait', 0)).toBe(true)
  const own = begin(kv, { pid: 1 })
  expect(own.lockTarget('advisory 1', 'exclusive', 'nowait')).toBe(undefined)
  const other = begin(kv, { pid: 2 })
  expect(other.lockTarget('advisory 1', 'exclusive', 'skip')).toBe(false)
  expect(await reasonOf(kv.lockSession(3, 'advisory 1', 'share', 'wait', 20) as Promise<boolean>)).toBe('lock-timeout')
  own.rollback()
  kv.unlockSessionAll(1)
  expect(other.lockTarget('advisory 1', 'exclusive', 'skip')).toBe(undefined)
  other.rollback()
  expect(kv.locks()).toEqual([])
})

test('state that went with a refused commit is written before another one that relies on it is answered', async () => {
  const engine = openMemoryEngine()
  const kv = await open(engine)
  const [refused, relying] = [begin(kv), begin(kv, { pid: 2 })]
  kv.putState(sequenceKey(5, 1), Uint8Array.of(32))
  relying.relyOnState()
  write(refused, 1, 'refused')
  vi.spyOn(engine, 'writeThen').mockImplementationOnce((_batch, _durability, done) =>
    queueMicrotask(() => done(new Error('refused'))),
  )
  const outcome = reasonOf(refused.commit())
  kv.putState(sequenceKey(5, 2), Uint8Array.of(1))
  await relying.commit()
  expect(engine.getRaw('state', sequenceKey(5, 1))).toEqual(Buffer.of(32))
  expect(await outcome).not.toBe('none')
  await kv.close()
})

test.each(['makes room', 'is large', 'waits behind a large one', 'follows a refusal that is not told yet'])(
  'rows are not written without the state that a refused commit had: their commit %s',
  async (way) => {
    const engine = openMemoryEngine()
    // State is not written in the background meanwhile.
    const after: typeof systemClock.after = (ms, run) => (ms === 0 ? systemClock.after(ms, run) : () => {})
    const kv = await open(engine, { clock: { ...systemClock, after } })
    const [refused, relying, other] = [begin(kv), begin(kv, { pid: 2 }), begin(kv, { pid: 3 })]
    const isAtOnce = way.startsWith('follows')
    write(refused, 1, 'refused')
    write(relying, 2, 'relying')
    write(other, 3, 'other')
    if (way.includes('large')) for (let n = 4; n < 5000; n++) write(way === 'is large' ? relying : other, n, 'more')
    if (way === 'makes room') kv.scheduleRemoval(relying, tableSpan(5, 16385))
    const earlier = isAtOnce ? other.commit() : undefined
    kv.putState(sequenceKey(5, 1), Uint8Array.of(32))
    relying.relyOnState()
    vi.spyOn(engine, 'writeThen').mockImplementationOnce((_batch, _durability, done) =>
      isAtOnce ? done(new Error('refused')) : queueMicrotask(() => done(new Error('refused'))),
    )
    await Promise.all([reasonOf(refused.commit()), earlier ?? other.commit(), relying.commit()])
    expect(engine.getRaw('state', sequenceKey(5, 1))).toEqual(Buffer.of(32))
    await kv.close()
  },
)

test("a transaction that is used after its end neither keeps a snapshot nor loses others'", async () => {
  const kv = await open(openMemoryEngine())
  const commit = async (): Promise<void> => {
    const writer = begin(kv)
    write(writer, 1, 'a')
    await writer.commit()
  }
  const ended = begin(kv)
  const view = ended.switchView()
  ended.rollback()
  await commit()
  ended.switchView()
  ended.beginStatement()
  ended.returnTo(view)
  await commit()
  const reader = begin(kv)
  await commit()
  expect(kv.watermark()).toBe(reader.snapshot)
  reader.rollback()
  await kv.close()
})

describe('a SERIALIZABLE commit that the log has refused', () => {
  /** It has read row 1, which another has overwritten, and has changed row 2. */
  async function afterRefusal(): Promise<LocalKv> {
    const engine = openMemoryEngine()
    const kv = await open(engine, { clock: manualClock() })
    const [refused, other] = [1, 2].map((pid) => begin(kv, { isolation: 'serializable', pid })) as [Txn, Txn]
    refused.getMany([row(1), row(2)])
    write(refused, 2, 'refused')
    write(other, 1, 'other')
    await other.commit()
    vi.spyOn(engine, 'writeThen').mockImplementationOnce((_batch, _durability, done) =>
      queueMicrotask(() => done(new EngineError('disk-full', 'no room'))),
    )
    expect(await reasonOf(refused.commit())).toBe('engine')
    return kv as LocalKv
  }

  test('is no conflict for its next try', async () => {
    const again = begin(await afterRefusal(), { isolation: 'serializable' })
    again.get(row(2))
    write(again, 2, 'again')
    expect(await reasonOf(again.commit())).toBe('none')
  })

  test('is not waited for by a DEFERRABLE transaction', async () => {
    const kv = await afterRefusal()
    const reader = kv.begin({ isolation: 'serializable', readOnly: true, pid: 3, lockTimeoutMs: () => 0 })
    const waiting = reader.beginSafely()
    // Such a wait would let no timer run, not even the test's.
    reader.rollback()
    expect(waiting).toBe(undefined)
  })
})

test.each(['VACUUM', 'the background'])('a sweep of %s tells a replica that is back what it removes', async (whose) => {
  const [engine, clock] = [openMemoryEngine(), manualClock()]
  const openLog: KvOptions['openLog'] = async (id, machine) =>
    Object.assign(await openLocalLog(engine)(id, machine), { isReplicated: true })
  const kv = await open(engine, { clock, openLog })
  const load = begin(kv)
  load.put(row(10_000), Buffer.from('old'))
  const snapshot = await load.commit()
  // The first slice finds nothing to remove.
  const change = begin(kv)
  for (let n = 0; n <= 10_000; n++) write(change, n, 'new')
  const changed = change.commit()
  clock.advance(0)
  const changedAt = await changed
  const scan = engine.scan.bind(engine)
  engine.scan = (options) => {
    kv.oldestElsewhere = () => snapshot
    return scan(options)
  }
  const collected = whose === 'VACUUM' ? kv.collectGarbage(SPAN) : undefined
  while (engine.get(row(10_000), snapshot) !== undefined) {
    clock.advance(whose === 'VACUUM' ? 0 : 200)
    await sleep(1)
  }
  clock.advance(0)
  await collected
  expect(engine.getRaw('state', GARBAGE_MARK)?.readDoubleLE()).toBeGreaterThanOrEqual(changedAt)
})

test.each([
  ['its record', 1, 30_000],
  ["its record's removal", 2, 15_000],
])('a transaction that has no room for %s is not prepared, and leaves nothing behind', async (_, times, bytes) => {
  const kv = await open(openMemoryEngine(), { txnBytesMax: 30_020 })
  const large = begin(kv)
  for (let n = 0; n < times; n++) large.put(row(1), Buffer.alloc(bytes - 10, 1))
  expect(await reasonOf(kv.prepare(large, 'name', ''))).toBe('too-large')
  large.rollback()
  expect(kv.locks()).toEqual([])
  expect(kv.preparedRecords().size).toBe(0)
  await kv.close()
})

test('garbage collection keeps up with commits that never pause', async () => {
  const [engine, clock] = [openMemoryEngine(), manualClock()]
  const kv = await open(engine, { clock })
  for (let round = 0; round < 200; round++) {
    const txn = begin(kv)
    for (let n = 0; n < 200; n++) write(txn, n, `v${round}`)
    const committed = txn.commit()
    clock.advance(1)
    await committed
  }
  const scanner = engine.scan({ ...SPAN, at: timestamp(Number.MAX_SAFE_INTEGER), versions: true })
  let versions = 0
  for (let page = scanner.next(1000); page !== undefined; page = scanner.next(1000)) versions += page.count
  // What the first delay lets pile up, and no more.
  expect(versions).toBeLessThan(60 * 200)
  await kv.close()
})
