/** What only a disk can show: reopening, checkpoints, torn and damaged files, room that is given back. */
import { spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { EngineError } from '../../storage/engine/engine.ts'
import { PageBuilder } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key as k, timestamp as t } from '../../storage/keys/brand.ts'
import { bytes, END, freshPath, get, MAX, rejection, START, scan, small, thrown, write } from './engines.ts'

describe('on disk', () => {
  async function reopened(path: string): Promise<string[]> {
    const engine = openRocksEngine({ path, ...small })
    const rows = scan(engine, Number(MAX), { tombstones: true })
    await engine.close()
    return rows
  }

  /** A store with `groups` synced groups of one row each, left in its log. */
  async function storeWithLog(groups: number): Promise<{ path: string; log: string }> {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    for (let i = 0; i < groups; i++) await write(engine, (b) => b.put(k(`k${i}`), t(1), Buffer.alloc(5000, 97)))
    await engine.close()
    return { path, log: newestLog(path) }
  }

  function newestLog(path: string): string {
    const logs = readdirSync(path).filter((file) => file.endsWith('.log'))
    return join(path, logs.sort().at(-1)!)
  }

  test('what was written is there after closing and opening', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    await write(engine, (b) => {
      b.put(k('a'), t(1), bytes('one'))
      b.remove(k('a'), t(2))
      b.putRaw('state', k('applied'), bytes('17'))
    })
    const buffered = engine.createBatch()
    buffered.put(k('b'), t(3), bytes('two'))
    await engine.write(buffered, 'buffered')
    await engine.close()
    expect(await reopened(path)).toEqual(['a@2=', 'b@3=two'])
    const again = openRocksEngine({ path, ...small })
    expect(again.getRaw('state', k('applied'))?.toString()).toBe('17')
    await again.close()
  })

  test('a thread with time to spare hears of each write once and in order, whoever wrote it', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small, hasTime: () => true })
    const heard: number[] = []
    const put = async (i: number) => {
      await write(engine, (b) => b.put(k(`k${1000 + i}`), t(1), bytes('v')))
      expect(engine.get(k(`k${1000 + i}`), MAX)).toBeDefined()
      heard.push(i)
    }
    for (let i = 0; i < 200; i += 4) {
      await put(i)
      await put(i + 1)
      await Promise.all([put(i + 2), put(i + 3)])
    }
    const last = write(engine, (b) => b.put(k('last'), t(1), bytes('v')))
    await Promise.all([engine.close(), last])
    expect(heard).toEqual(Array.from({ length: 200 }, (_, i) => i))
    expect(await reopened(path)).toEqual([...heard.map((i) => `k${1000 + i}@1=v`), 'last@1=v'])
  })

  test('one write after the other leaves the event loop its turns', async () => {
    const engine = openRocksEngine({ path: freshPath(), ...small, hasTime: () => true })
    for (let round = 0; round < 20; round++) {
      let hasTurned = false
      setImmediate(() => (hasTurned = true))
      for (let i = 0; i < 10; i++) await write(engine, (b) => b.put(k(`k${round}.${i}`), t(1), bytes('v')))
      expect(hasTurned).toBe(true)
    }
    await engine.close()
  })

  test('a checkpoint is a store of its own', async () => {
    const path = freshPath()
    const copy = freshPath()
    const engine = openRocksEngine({ path, ...small })
    for (let i = 0; i < 100; i++) await write(engine, (b) => b.put(k(`k${i}`), t(1), bytes(String(i))))
    let running = true
    const writer = (async () => {
      for (let i = 0; running; i++) {
        await write(engine, (b) => {
          b.put(k('counter'), t(i + 1), bytes(String(i)))
          b.putRaw('state', k('counter'), bytes(String(i)))
        })
      }
    })()
    await new Promise((resolve) => setTimeout(resolve, 20))
    await engine.checkpoint(copy)
    running = false
    await writer
    await write(engine, (b) => b.purgeRange(START, END))
    await engine.compact()
    const other = openRocksEngine({ path: copy, ...small })
    expect(scan(other, 1, { to: k('l'), from: k('k') })).toHaveLength(100)
    const counter = get(other, 'counter', Number(MAX))!.split('@')[0]
    expect(other.getRaw('state', k('counter'))?.toString()).toBe(counter)
    await write(other, (b) => b.put(k('own'), t(5), bytes('life')))
    await other.close()
    expect(await rejection(engine.checkpoint(copy))).toBe('io')
    expect(scan(engine, 5)).toEqual([])
    await engine.close()
  })

  const source = (name: string) => JSON.stringify(new URL(`../../storage/${name}`, import.meta.url).href)
  const child = (program: string, limits = '') =>
    spawnSync('bash', ['-c', `${limits} exec "$0" --input-type=module -e "$1"`, process.execPath, program], {
      encoding: 'utf8',
    })

  test('a second process is turned away in one line', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    const { stdout } = child(`
      const { openRocksEngine } = await import(${source('engine/rocksdb.ts')})
      try { openRocksEngine({ path: ${JSON.stringify(path)} }) } catch (error) { console.log(error.reason, error.message) }
    `)
    expect(stdout).toBe(`locked the data folder ${path} is in use by another process\n`)
    await engine.close()
  })

  test('closing waits for work that is under way', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    const batch = engine.createBatch()
    for (let i = 0; i < 50_000; i++) batch.put(k(`k${i}`), t(1), Buffer.alloc(100, 97))
    const work = [engine.write(batch, 'synced'), engine.compact(), engine.flush(), engine.checkpoint(freshPath())]
    await engine.close()
    const settled = Promise.all(work)
    expect(
      child(`
      const { openRocksEngine } = await import(${source('engine/rocksdb.ts')})
      console.log(openRocksEngine({ path: ${JSON.stringify(path)} }).approximateKeys() > 40_000)
      process.exit(0)
    `).stdout,
    ).toBe('true\n')
    await settled
  })

  test('two openings in one process share the store', async () => {
    const path = freshPath()
    const one = openRocksEngine({ path, ...small })
    const two = openRocksEngine({ path, ...small })
    await write(one, (b) => b.put(k('a'), t(1), bytes('x')))
    expect(get(two, 'a', 1)).toBe('x@1')
    await one.close()
    await write(two, (b) => b.put(k('b'), t(1), bytes('y')))
    await two.close()
    expect(await reopened(path)).toHaveLength(2)
  })

  test('after a failed write nothing is acknowledged, and nothing acknowledged is lost', async () => {
    const path = freshPath()
    const { stdout } = child(
      `
      const { openRocksEngine } = await import(${source('engine/rocksdb.ts')})
      const engine = openRocksEngine({ path: ${JSON.stringify(path)} })
      const outcomes = []
      for (let i = 0; i < 400; i++) {
        const batch = engine.createBatch()
        batch.put('k' + String(i).padStart(4, '0'), 1, Buffer.alloc(i < 300 ? 20000 : 10, 97))
        outcomes.push(await engine.write(batch, 'synced').then(() => 'ok', (error) => error.reason))
      }
      console.log(JSON.stringify(outcomes))
      process.exit(0)
    `,
      'ulimit -f 4000;',
    )
    const outcomes = JSON.parse(stdout) as string[]
    const failed = outcomes.findIndex((outcome) => outcome !== 'ok')
    expect(failed).toBeGreaterThan(50)
    expect(failed).toBeLessThan(300)
    expect(new Set(outcomes.slice(failed))).toEqual(new Set(['io']))
    const rows = await reopened(path)
    expect(rows.length).toBeGreaterThanOrEqual(failed)
    expect(rows.length).toBeLessThanOrEqual(failed + 1)
  })

  test('a torn end of the log opens with everything before it', async () => {
    for (const cut of [1, 7, 4000, 5100]) {
      const { path, log } = await storeWithLog(20)
      truncateSync(log, readFileSync(log).length - cut)
      expect(await reopened(path)).toHaveLength(cut < 5030 ? 19 : 18)
      expect((await reopened(path)).length).toBeGreaterThan(17)
    }
    // The file's length arrived and the last pages did not.
    const { path, log } = await storeWithLog(20)
    const content = readFileSync(log)
    content.fill(0, content.length - 4500)
    writeFileSync(log, content)
    expect(await reopened(path)).toHaveLength(19)
  })

  test('a log that is synced in small steps ends in zeros, which a crash leaves there', async () => {
    const path = freshPath()
    const crashed = freshPath()
    const engine = openRocksEngine({ path, ...small })
    for (let i = 0; i < 100; i++) await write(engine, (b) => b.put(k(`k${i}`), t(1), Buffer.alloc(5000, 97)))
    cpSync(path, crashed, { recursive: true })
    await engine.close()
    expect(readFileSync(newestLog(crashed)).subarray(-8192)).toEqual(Buffer.alloc(8192))
    expect(readFileSync(newestLog(path)).at(-1)).toBe(97)
    expect(await reopened(crashed)).toHaveLength(100)
  })

  test('zeros amid the log end it, unless what follows them was durable', async () => {
    const BLOCK = 32_768
    for (const durability of ['buffered', 'synced'] as const) {
      // Each group fills one block of the log, so that nothing but the zeros tells of a missing one.
      const fill = async (valueBytes: number, groups: number) => {
        const path = freshPath()
        const engine = openRocksEngine({ path, ...small })
        await write(engine, (b) => b.put(k('first'), t(1), bytes('x')))
        const sizes = [statSync(newestLog(path)).size]
        for (let i = 0; i < groups; i++) {
          const batch = engine.createBatch()
          const mark = i === 0 || durability === 'synced' ? 3 : 0
          batch.put(k(`k${i}`), t(1), Buffer.alloc(valueBytes - mark - (i === 0 ? sizes[0]! : 0), 97))
          await engine.write(batch, durability)
        }
        await engine.close()
        return { path, content: readFileSync(newestLog(path)) }
      }
      const beside = (await fill(20_000, 1)).content.length - 20_000
      const { path, content } = await fill(BLOCK - beside, 4)
      expect(content).toHaveLength(4 * BLOCK)
      writeFileSync(newestLog(path), content.fill(0, 2 * BLOCK, 3 * BLOCK))
      if (durability === 'synced') expect(await rejection(reopened(path))).toBe('corruption')
      else expect((await reopened(path)).map((row) => row.split('@')[0])).toEqual(['first', 'k0', 'k1'])
    }
  })

  test('a damaged middle of the log is reported, and stays where it is', async () => {
    for (let i = 0; i < 25; i++) {
      const { path, log } = await storeWithLog(40)
      const content = readFileSync(log)
      const at = Math.floor(((content.length - 5100) * (i + Math.random())) / 25)
      content[at]! ^= 1 << (i % 8)
      writeFileSync(log, content)
      const rows = await reopened(path).catch((error: EngineError) => error.reason)
      if (rows === 'corruption') expect(await rejection(reopened(path))).toBe('corruption')
      else expect(rows).toHaveLength(40) // in the padding at the end of a block
    }
  })

  test("damage in a record's own header is reported, whatever its length says then", async () => {
    // Records of one 32 KiB block: u32 checksum, u16 length, u8 type, payload.
    for (let bit = 0; bit < 24; bit++) {
      const { path, log } = await storeWithLog(5)
      const content = readFileSync(log)
      const second = 7 + content.readUInt16LE(4)
      content[second + 4 + (bit >> 3)]! ^= 1 << (bit & 7)
      writeFileSync(log, content)
      expect(await rejection(reopened(path)), `bit ${bit}`).toBe('corruption')
    }
  })

  test('a damaged data file gives an error, never a wrong row', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    for (let i = 0; i < 20; i++) await write(engine, (b) => b.put(k(`k${10 + i}`), t(1), Buffer.alloc(3000, 97)))
    await engine.compact()
    await engine.close()
    const file = join(path, readdirSync(path).find((each) => each.endsWith('.sst'))!)
    const content = readFileSync(file)
    content[content.length >> 1]! ^= 1
    writeFileSync(file, content)
    const damaged = openRocksEngine({ path, ...small })
    expect(thrown(() => scan(damaged, 1))).toBe('corruption')
    expect(thrown(() => scan(damaged, 1, { reverse: true }))).toBe('corruption')
    const outcomes = Array.from({ length: 20 }, (_, i) =>
      thrown(() => expect(damaged.get(k(`k${10 + i}`), t(1))!.end).toBe(3000)),
    )
    expect(new Set(outcomes)).toEqual(new Set(['no error', 'corruption']))
    await damaged.close()
  })

  test('versions of a key on both sides of where threads part the work go together, and are counted once', async () => {
    const engine = openRocksEngine({ path: freshPath() })
    const name = (i: number) => k(`row${1000 + i}`)
    const page = new PageBuilder()
    for (let i = 0; i < 60; i++) page.add(name(i), Buffer.alloc(1 << 20))
    await engine.ingest([page], t(1))
    // The work can only be parted at the end of this file.
    await write(engine, (b) => b.put(name(40), t(2), bytes('second')))
    await engine.flush()
    await write(engine, (b) => {
      for (let i = 0; i < 60; i++) if (i !== 45) b.remove(name(i), t(3))
      b.put(name(45), t(3), bytes('stays'))
    })
    expect(await engine.rewrite(k('row'), k('rox'), t(3))).toBe(59 * 2 + 2)
    expect(scan(engine, 3, { from: k('row'), to: k('rox'), versions: true })).toEqual(['row1045@3=stays'])
    await engine.close()
  })

  test('a large store is not written anew for one span of it', async () => {
    const engine = openRocksEngine({ path: freshPath(), ...small })
    const large = Buffer.alloc(1 << 20)
    for (const letter of 'abcdefghijklmnopqrst') {
      const page = new PageBuilder()
      page.add(k(letter), large)
      await engine.ingest([page], t(1))
    }
    await write(engine, (b) => b.put(k('m'), t(2), bytes('new')))
    expect(await engine.rewrite(k('m'), k('n'), t(2))).toBe(1)
    // These come into one file with the span's: it reaches over all others.
    await write(engine, (b) => {
      for (const letter of 'amt') b.put(k(letter), t(3), bytes('newer'))
    })
    expect(await engine.rewrite(k('m'), k('n'), t(3))).toBeUndefined()
    expect(scan(engine, 3, { from: k('m'), to: k('n'), versions: true })).toEqual(['m@3=newer', 'm@2=new'])
    await engine.close()
  })

  test('a span of a large store gives its room back, though no file is all its own', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    for (const letters of ['abcd', 'efgh', 'ijkl', 'mnop', 'qrst']) {
      const page = new PageBuilder()
      for (const letter of letters) page.add(k(letter), Buffer.alloc(1 << 20))
      await engine.ingest([page], t(1))
    }
    await write(engine, (b) => {
      for (const letter of 'at') b.put(k(letter), t(2), bytes('new'))
    })
    await engine.discard(k('g'), k('k'))
    const megabytes = readdirSync(path)
      .filter((name) => name.endsWith('.sst'))
      .reduce((sum, name) => sum + statSync(join(path, name)).size / 2 ** 20, 0)
    expect(Math.round(megabytes)).toBe(16)
    expect([...'abcdefklmnopqrst'].filter((letter) => engine.get(k(letter), t(1)) === undefined)).toEqual([])
    await engine.close()
  })

  test('files are not written anew for a span that is a small part of them', async () => {
    const engine = openRocksEngine({ path: freshPath(), ...small })
    const page = new PageBuilder()
    for (const letter of 'abcdefghijklmnopqrst') page.add(k(letter), Buffer.alloc(100_000, letter))
    await engine.ingest([page], t(1))
    await write(engine, (b) => b.put(k('m'), t(2), bytes('new')))
    expect(await engine.rewrite(k('m'), k('n'), t(2))).toBeUndefined()
    expect(await engine.rewrite(k('h'), k('n'), t(2))).toBe(1)
    await engine.close()
  })

  test('an idle engine keeps no dead files', async () => {
    const path = freshPath()
    const engine = openRocksEngine({ path, ...small })
    for (let round = 0; round < 3; round++) {
      await write(engine, (b) => b.put(k('a'), t(round + 1), Buffer.alloc(100_000, 97)))
      await engine.flush()
      expect(engine.newest(k('a'))?.timestamp).toBe(round + 1)
      expect(scan(engine, 9)).toHaveLength(1)
    }
    const scanner = engine.scan({ from: START, to: END, at: MAX })
    expect(scanner.next(1)?.count).toBe(1)
    await engine.compact()
    scanner.close()
    await expect.poll(() => readdirSync(path).filter((file) => file.endsWith('.sst'))).toHaveLength(1)
    await engine.close()
  })
})

test('the bytes of a span in the memtable are about right, whatever lies around it', async () => {
  const engine = openRocksEngine({ path: freshPath(), ...small, writeBufferBytes: 64 << 20 })
  const tables = Array.from({ length: 60 }, (_, n) => ({ rows: n % 3 ? 3000 : 40, width: n % 2 ? 100 : 600 }))
  const start = (n: number) => k(`${100 + n}/`)
  for (const [n, { rows, width }] of tables.entries())
    await write(engine, (b) => {
      for (let row = 0; row < rows; row++) b.put(k(`${start(n)}${row}`), t(1), Buffer.alloc(width))
    })
  const shares = tables.map(({ rows, width }, n) => engine.approximateBytes(start(n), start(n + 1)) / rows / width)
  expect.soft(shares.filter((share) => share < 0.4 || share > 3)).toEqual([])
  expect.soft(engine.approximateBytes(k('130'), start(30))).toBe(0)
  await engine.close()
})
