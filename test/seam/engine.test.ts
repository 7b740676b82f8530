/** One conformance suite over all engines. */
import { afterEach, describe, expect, test } from 'vitest'
import { forEachOperation, type Operation, WriteBatch } from '../../storage/engine/batch.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { PageBuilder, rowsOf } from '../../storage/engine/page.ts'
import { key as k, timestamp as t } from '../../storage/keys/brand.ts'
import { bytes, END, engines, get, MAX, rejection, START, scan, thrown, write } from './engines.ts'

describe.each(Object.keys(engines))('%s', (name) => {
  const open: Engine[] = []
  const openEngine = () => {
    const engine = engines[name]!()
    open.push(engine)
    return engine
  }
  afterEach(async () => {
    for (const engine of open.splice(0)) await engine.close()
  })

  test('a reader sees the newest version at or before its time', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      b.put(k('k1'), t(4), bytes('four'))
      b.put(k('k1'), t(9), bytes('nine'))
      b.put(k('k2'), t(3), bytes('three'))
      b.remove(k('k2'), t(7))
      b.put(k('far'), MAX, bytes('max'))
    })
    expect([3, 4, 8, 9, 100].map((at) => get(engine, 'k1', at))).toEqual([
      undefined,
      'four@4',
      'four@4',
      'nine@9',
      'nine@9',
    ])
    expect([2, 3, 6, 7].map((at) => get(engine, 'k2', at))).toEqual([undefined, 'three@3', 'three@3', undefined])
    expect(engine.newest(k('k2'))).toEqual({ timestamp: 7, deleted: true })
    expect(engine.newest(k('k1'))).toEqual({ timestamp: 9, deleted: false })
    expect(engine.newest(k('k'))).toBeUndefined()
    expect(engine.newest(k('far'))).toEqual({ timestamp: MAX, deleted: false })
    expect(scan(engine, 5)).toEqual(['k1@4=four', 'k2@3=three'])
    expect(scan(engine, 8)).toEqual(['k1@4=four'])
    expect(scan(engine, 8, { tombstones: true })).toEqual(['k1@4=four', 'k2@7='])
    expect(scan(engine, 8, { tombstones: true, reverse: true })).toEqual(['k2@7=', 'k1@4=four'])
    expect(scan(engine, 9, { versions: true })).toEqual(['k1@9=nine', 'k1@4=four', 'k2@7=', 'k2@3=three'])
    expect(scan(engine, 8, { versions: true, reverse: true })).toEqual(['k2@3=three', 'k2@7=', 'k1@4=four'])
  })

  test('a key that begins another key keeps its versions together', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      for (const rowKey of ['', 'a', 'a\xff', 'a\xff\xff\xff\xff\xff\xff\xff\xff\xff', 'ab', 'a\0', 'b']) {
        b.put(k(rowKey), t(1), bytes('1'))
        b.put(k(rowKey), t(2 ** 45 + 3), bytes('2'))
      }
    })
    const order = ['', 'a', 'a\0', 'ab', 'a\xff', 'a\xff\xff\xff\xff\xff\xff\xff\xff\xff', 'b']
    expect(scan(engine, 5)).toEqual(order.map((rowKey) => `${rowKey}@1=1`))
    expect(scan(engine, 5, { reverse: true })).toEqual(order.toReversed().map((rowKey) => `${rowKey}@1=1`))
    expect(scan(engine, Number(MAX), { from: k('a'), to: k('a\xff') })).toEqual(
      order.slice(1, 4).map((rowKey) => `${rowKey}@${2 ** 45 + 3}=2`),
    )
    expect(get(engine, 'a', 7)).toBe('1@1')
  })

  test('pages end where they are asked to, forward and backward, with long histories', async () => {
    const engine = openEngine()
    const rows: string[] = []
    await write(engine, (b) => {
      for (let i = 0; i < 300; i++) {
        const rowKey = `row${String(i).padStart(4, '0')}`
        for (let version = 1; version <= 1 + (i % 20); version++)
          b.put(k(rowKey), t(version * 10), bytes(`${i}.${version}`))
        rows.push(rowKey)
      }
    })
    for (const at of [5, 10, 55, 105, 1000]) {
      const expected = rows.flatMap((rowKey, i) => {
        const version = Math.min(Math.floor(at / 10), 1 + (i % 20))
        return version > 0 ? [`${rowKey}@${version * 10}=${i}.${version}`] : []
      })
      for (const pageRows of [1, 7, 300, 1000]) {
        expect(scan(engine, at, {}, pageRows)).toEqual(expected)
        expect(scan(engine, at, { reverse: true }, pageRows)).toEqual(expected.toReversed())
      }
      const all = scan(engine, at, { versions: true })
      expect(scan(engine, at, { versions: true }, 3)).toEqual(all)
      expect(scan(engine, at, { versions: true, reverse: true }, 3)).toEqual(all.toReversed())
    }
    expect(scan(engine, 10, { from: k('row0010'), to: k('row0013') }, 2)).toEqual([
      'row0010@10=10.1',
      'row0011@10=11.1',
      'row0012@10=12.1',
    ])
    expect(scan(engine, 10, { from: k('row0010'), to: k('row0010') })).toEqual([])
    expect(scan(engine, 10, { from: k('x'), to: k('a') })).toEqual([])
  })

  test('large values and large pages', async () => {
    const engine = openEngine()
    const sizes = [10, 300_000, 20, 70_000, 70_000, 70_000, 70_000, 70_000, 3_000_000, 5]
    await write(engine, (b) => {
      sizes.forEach((size, i) => {
        b.put(k(`big${i}`), t(1), Buffer.alloc(size, i + 1))
      })
    })
    sizes.forEach((size, i) => {
      const found = engine.get(k(`big${i}`), t(1))!
      expect(found.end - found.start).toBe(size)
      expect(found.buffer[found.end - 1]).toBe(i + 1)
    })
    for (const reverse of [false, true]) {
      const scanner = engine.scan({ from: START, to: END, at: t(1), reverse })
      const seen: number[] = []
      let pages = 0
      for (let page = scanner.next(100); page; page = scanner.next(100), pages++) {
        seen.push(...rowsOf(page).map((row) => row.value.length))
      }
      expect(seen).toEqual(reverse ? sizes.toReversed() : sizes)
      expect(pages).toBeGreaterThan(2)
      scanner.close()
    }
    const longKey = k('long'.repeat(20_000))
    await write(engine, (b) => b.put(longKey, t(2), bytes('v')))
    expect(get(engine, longKey, 2)).toBe('v@2')
    expect(engine.getMany([longKey, k('big8')], t(2)).count).toBe(2)
  })

  test('scanners live side by side, and a closed one ends', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      for (let i = 0; i < 50; i++) b.put(k(`k${10 + i}`), t(1), bytes(String(i)))
    })
    const scanners = Array.from({ length: 20 }, () => engine.scan({ from: START, to: END, at: t(1) }))
    const seen = scanners.map(() => [] as string[])
    for (let round = 0; round < 5; round++) {
      scanners.forEach((scanner, i) => {
        seen[i]!.push(...rowsOf(scanner.next(10)!).map((row) => row.key))
      })
      await write(engine, (b) => b.put(k(`later${round}`), t(2), bytes('unseen')))
    }
    for (const list of seen) expect(list).toEqual(Array.from({ length: 50 }, (_, i) => `k${10 + i}`))
    scanners[0]!.close()
    expect(scanners[0]!.next(10)).toBeUndefined()
    for (const scanner of scanners) scanner.close()
  })

  test('getMany packs what it finds in the order asked', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      b.put(k('a'), t(1), bytes('A'))
      b.put(k('b'), t(1), bytes('B'))
      b.remove(k('b'), t(2))
      b.put(k('c'), t(3), Buffer.alloc(200_000, 7))
    })
    const many = (at: number) =>
      rowsOf(engine.getMany([k('c'), k('b'), k('nope'), k('a')], t(at))).map(
        (row) => `${row.key}@${row.timestamp}:${row.value.length}`,
      )
    expect(many(1)).toEqual(['b@1:1', 'a@1:1'])
    expect(many(3)).toEqual(['c@3:200000', 'a@1:1'])
    expect(engine.getMany([], t(3)).count).toBe(0)
  })

  test('getMany of long lists, which two threads may share, finds what get does', async () => {
    const engine = openEngine()
    const names = Array.from({ length: 3000 }, (_, i) => `k${(i * 7919) % 3000}`)
    await write(engine, (b) => {
      for (const [i, name] of names.entries()) {
        if (i % 7 !== 0) b.put(k(name), t(1), Buffer.alloc(i % 500 === 1 ? 1_500_000 : 1 + (i % 90), i))
        if (i % 5 === 0) b.remove(k(name), t(2))
        if (i % 11 === 0) b.put(k(name), t(3), bytes(name))
      }
    })
    const shown = (key: string, timestamp: number, value: Uint8Array) =>
      `${key}@${timestamp}:${value.length}:${value.at(-1)}`
    for (let round = 0; round < 30; round++) {
      const [at, wanted] = [t(1 + (round % 3)), names.slice(round, 200 + round * 96)]
      const expected = wanted.flatMap((name) => {
        const row = engine.get(k(name), at)
        return row === undefined ? [] : [shown(name, row.timestamp, row.buffer.subarray(row.start, row.end))]
      })
      const rows = rowsOf(engine.getMany(wanted.map(k), at))
      expect(rows.map((row) => shown(row.key, row.timestamp, row.value))).toEqual(expected)
      if (engine.getNamed === undefined) continue
      const entries = new PageBuilder()
      for (const name of wanted) entries.add(k('entry'), bytes(name))
      const named = rowsOf(engine.getNamed(entries, at))
      expect(named.map((row) => shown(row.key, row.timestamp, row.value))).toEqual(expected)
    }
  })

  test('keys that are read in their order, up or down, find what a scan does, while others write', async () => {
    const engine = openEngine()
    const name = (i: number) => `k${String(i).padStart(4, '0')}`
    await write(engine, (batch) => {
      for (let i = 0; i < 600; i++)
        for (let at = 1; at <= (i % 50 === 0 ? 30 : i % 4); at++)
          if (i % 7 === 0 && at === 2) batch.remove(k(name(i)), t(at))
          else batch.put(k(name(i)), t(at), bytes(`${i}.${at}`))
    })
    await write(engine, (batch) => {
      for (let i = 100; i < 200; i++) for (let at = 1; at <= 3; at++) batch.purge(k(name(i)), t(at))
    })
    for (const [round, step] of [1, 1, 2, 9].entries()) {
      const keys = Array.from({ length: Math.floor(620 / step) }, (_, i) => name(i * step))
      const at = [2, 40][round % 2]!
      const found: string[] = []
      for (const [i, key] of keys.entries()) {
        if (i === 40) await write(engine, (batch) => batch.put(k(keys[41]!), t(2), bytes(`new ${round}`)))
        if (i === 60) await write(engine, (batch) => batch.purgeRange(k(keys[60]!), k(keys[63]!)))
        const row = get(engine, key, at)
        if (row !== undefined) found.push(row.replace(/(.*)@(.*)/, `${key}@$2=$1`))
      }
      const wanted = scan(engine, at).filter((row) => keys.includes(row.slice(0, 5)))
      expect(found).toEqual(wanted)
      const down = rowsOf(engine.getMany(keys.toReversed().map(k), t(at)))
      expect(down.map((row) => `${row.key}@${row.timestamp}=${row.value}`)).toEqual(wanted.toReversed())
    }
  })

  test('changedSince sees newer versions and deletion marks in the span alone', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      for (let i = 0; i < 20; i++) b.put(k('a'), t(i + 1), bytes('x'))
      b.put(k('b'), t(5), bytes('x'))
      b.remove(k('c'), t(9))
    })
    const changed = (from: string, to: string, after: number) => engine.changedSince(k(from), k(to), t(after))
    expect(changed('a', 'b', 19)).toBe(true)
    expect(changed('a', 'b', 20)).toBe(false)
    expect(changed('a', 'c', 20)).toBe(false)
    expect(changed('b', 'z', 8)).toBe(true)
    expect(changed('b', 'z', 9)).toBe(false)
    expect(changed('b', 'b', 0)).toBe(false)
    await engine.flush()
    expect(changed('a', 'b', 19)).toBe(true)
    expect(changed('a', 'z', 20)).toBe(false)
    await write(engine, (b) => b.put(k('b'), t(30), bytes('x')))
    expect(changed('a', 'z', 29)).toBe(true)
    expect(changed('b\0', 'z', 20)).toBe(false)
  })

  test('purge takes one version, purgeRange every version of a span', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      for (const rowKey of ['a', 'b', 'c', 'd']) for (const at of [1, 2, 3]) b.put(k(rowKey), t(at), bytes(`${at}`))
    })
    expect(scan(engine, 3)).toHaveLength(4)
    await write(engine, (b) => {
      b.purge(k('a'), t(3))
      b.purge(k('a'), t(1))
      b.purge(k('nothing'), t(1))
    })
    expect(get(engine, 'a', 9)).toBe('2@2')
    expect(get(engine, 'a', 1)).toBeUndefined()
    await write(engine, (b) => b.purgeRange(k('b'), k('d')))
    expect(scan(engine, 9)).toEqual(['a@2=2', 'd@3=3'])
    expect(engine.newest(k('b'))).toBeUndefined()
    expect(get(engine, 'c', 9)).toBeUndefined()
    await write(engine, (b) => {
      b.purgeRange(k('c'), k('b'))
      b.put(k('c'), t(1), bytes('again'))
    })
    await engine.compact()
    expect(scan(engine, 9)).toEqual(['a@2=2', 'c@1=again', 'd@3=3'])
  })

  test('raw families are apart from each other and from versions', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      b.putRaw('raft', k('a'), bytes('raft'))
      b.putRaw('state', k('a'), bytes('state'))
      b.putRaw('local', k('b'), bytes(''))
      b.put(k('a'), t(1), bytes('data'))
      for (let i = 0; i < 3000; i++) b.putRaw('local', k(`log${String(i).padStart(5, '0')}`), Buffer.alloc(200, i))
    })
    expect(engine.getRaw('raft', k('a'))?.toString()).toBe('raft')
    expect(engine.getRaw('state', k('a'))?.toString()).toBe('state')
    expect(engine.getRaw('local', k('a'))).toBeUndefined()
    expect(engine.getRaw('local', k('b'))).toEqual(Buffer.alloc(0))
    const logs = [...engine.scanRaw('local', k('log'), k('loh'))]
    expect(logs).toHaveLength(3000)
    expect(logs[1500]![0]).toBe('log01500')
    expect(logs[1500]![1][0]).toBe(1500 & 255)
    for (const [rawKey] of engine.scanRaw('local', k('log00005'), END)) {
      expect(rawKey).toBe('log00005')
      break
    }
    await write(engine, (b) => b.deleteRaw('raft', k('a')))
    expect(engine.getRaw('raft', k('a'))).toBeUndefined()
    expect(scan(engine, 1)).toEqual(['a@1=data'])
    expect(thrown(() => engine.getRaw('data', k('a')))).toBe('invalid')
    expect(thrown(() => engine.createBatch().putRaw('data', k('a'), bytes('x')))).toBe('invalid')
  })

  test('batches are copied, appended, shipped', async () => {
    const engine = openEngine()
    const batch = engine.createBatch()
    batch.put(k('a'), t(1), bytes('a'))
    const first = engine.write(batch, 'synced')
    batch.clear()
    expect([batch.count, batch.bytes]).toEqual([0, 12])
    batch.put(k('b'), t(1), bytes('b'))
    const other = engine.createBatch()
    other.remove(k('a'), t(2))
    other.purgeRange(k('x'), k('y'))
    batch.append(other)
    expect(batch.count).toBe(3)
    const shipped = WriteBatch.from(Buffer.from(batch.serialize()))
    expect([shipped.count, shipped.deletesRanges]).toEqual([3, true])
    await first
    expect(scan(engine, 9)).toEqual(['a@1=a'])
    // In parts that are cut between records, however long those are.
    const long = engine.createBatch()
    for (const size of [1, 200, 70_000, 3]) long.put(k('long'), t(size), Buffer.alloc(size, 1))
    long.append(batch)
    long.putRaw('raft', k('r'.repeat(200)), bytes(''))
    long.deleteRaw('raft', k('r'))
    long.purge(k('c'), t(1))
    const operations = (parts: readonly WriteBatch[]): Operation[] => {
      const all: Operation[] = []
      for (const part of parts) forEachOperation(part.serialize(), (operation) => all.push(operation))
      return all
    }
    const whole = WriteBatch.from(long.serialize())
    for (const size of [1, 40, 300, 100_000]) expect(operations(whole.split(size))).toEqual(operations([whole]))
    expect(whole.split(1).map(({ count }) => count)).toEqual(Array.from({ length: 10 }, () => 1))
    await engine.write(shipped, 'buffered')
    expect(scan(engine, 9, { tombstones: true })).toEqual(['a@2=', 'b@1=b'])
    expect(thrown(() => WriteBatch.from(Buffer.from(batch.serialize()).subarray(0, 20)))).toBe('invalid')
    expect(thrown(() => batch.put(k('a'), t(1), bytes('')))).toBe('invalid')
    await engine.write(engine.createBatch(), 'synced')
  })

  test('completions come later, in the order of the calls, with the write visible', async () => {
    const engine = openEngine()
    const order: number[] = []
    let last: Promise<void> | undefined
    for (let i = 0; i < 500; i++) {
      const batch = engine.createBatch()
      batch.put(k('counter'), t(i + 1), bytes(String(i)))
      if (i % 3 === 0) last = engine.write(batch, 'buffered').then(() => void order.push(i))
      else {
        engine.writeThen(batch, 'synced', (error) => {
          expect(error).toBeUndefined()
          expect(engine.newest(k('counter'))!.timestamp).toBeGreaterThan(i)
          order.push(i)
        })
      }
    }
    expect(order).toEqual([])
    await last
    await write(engine, () => {})
    expect(order.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 500 }, (_, i) => i))
    expect(order.filter((i) => i % 3 !== 0)).toEqual(
      Array.from({ length: 500 }, (_, i) => i).filter((i) => i % 3 !== 0),
    )
  })

  test('ingest makes versions of a sorted load', async () => {
    const engine = openEngine()
    await write(engine, (b) => {
      b.put(k('row000005'), t(50), bytes('newer'))
      b.put(k('row000006'), t(5), bytes('older'))
    })
    expect(scan(engine, 100)).toHaveLength(2)
    function* pages() {
      const page = new PageBuilder(1024)
      for (let i = 0; i < 20_000; i++) {
        page.add(k(`row${String(i).padStart(6, '0')}`), bytes(`value ${i}`))
        if (page.bytes > 60_000) {
          yield page
          page.clear()
        }
      }
      yield page
    }
    await engine.ingest(pages(), t(10))
    expect(get(engine, 'row000005', 100)).toBe('newer@50')
    expect(get(engine, 'row000005', 49)).toBe('value 5@10')
    expect(get(engine, 'row000006', 100)).toBe('value 6@10')
    expect(get(engine, 'row000006', 9)).toBe('older@5')
    expect(scan(engine, 10)).toHaveLength(20_000)
    expect(engine.changedSince(START, k('row000005'), t(9))).toBe(true)
    expect(engine.changedSince(START, k('row000005'), t(10))).toBe(false)
    expect(engine.approximateBytes(START, END)).toBeGreaterThan(100_000)
    const removing = new PageBuilder()
    removing.add(k('row000006'), bytes(''))
    removing.add(k('row000007'), bytes('kept'))
    await engine.ingest([removing], t(11))
    expect(get(engine, 'row000006', 100)).toBeUndefined()
    expect(get(engine, 'row000006', 10)).toBe('value 6@10')
    expect(get(engine, 'row000007', 100)).toBe('kept@11')
    const wrong = new PageBuilder()
    wrong.add(k('b'), bytes('1'))
    wrong.add(k('a'), bytes('1'))
    expect(await rejection(engine.ingest([wrong], t(12)))).toBe('invalid')
    await engine.ingest([], t(12))
    expect(scan(engine, 100, { to: k('row') })).toEqual([])
  })

  test('use after close', async () => {
    const engine = openEngine()
    const batch = engine.createBatch()
    batch.put(k('a'), t(1), bytes('a'))
    const scanner = engine.scan({ from: START, to: END, at: t(1) })
    let done = false
    engine.writeThen(batch, 'synced', (error) => {
      done = error === undefined
    })
    await engine.close()
    await engine.close()
    expect(done).toBe(true)
    expect(thrown(() => engine.get(k('a'), t(1)))).toBe('closed')
    expect(thrown(() => scanner.next(1))).toBe('closed')
    scanner.close()
    expect(await rejection(engine.write(batch, 'synced'))).toBe('closed')
    expect(await rejection(engine.flush())).toBe('closed')
  })
})

test('a crash of the engine in memory keeps what was synced', async () => {
  const engine = openMemoryEngine({ crashable: true })
  await write(engine, (b) => b.put(k('a'), t(1), bytes('synced')))
  const buffered = engine.createBatch()
  buffered.put(k('b'), t(1), bytes('buffered'))
  await engine.write(buffered, 'buffered')
  expect(scan(engine, 1)).toHaveLength(2)
  const survivor = engine.crash()
  expect(scan(survivor, 1)).toEqual(['a@1=synced'])
  expect(thrown(() => engine.get(k('a'), t(1)))).toBe('closed')
})
