/** Rows that are written often are read without the engine, and always as the engine has them. */

import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { EngineError, type Found } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import type { Key } from '../../storage/keys/brand.ts'
import { indexPrefix } from '../../storage/keys/map.ts'
import type { Txn } from '../../storage/kv/kv.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { manualClock } from './manual-clock.ts'

const keyOf = (number: number) => `${indexPrefix(5, 100, 1)}${String(number).padStart(5, '0')}` as Key
const shown = (found?: Found) =>
  found && `${found.buffer.toString('latin1', found.start, found.end)} at ${found.timestamp}`

async function open() {
  const engine = openMemoryEngine()
  const kv = await openKv(engine, { clock: manualClock(), openLog: openLocalLog(engine) })
  onTestFinished(() => kv.close())
  const begin = () => {
    const txn = kv.begin({ isolation: 'repeatable-read', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
    txn.beginStatement()
    return txn
  }
  const write = (numbers: number[], value: string | null) => {
    const txn = begin()
    for (const key of numbers.map(keyOf))
      if (value === null) txn.remove(key)
      else txn.put(key, Buffer.from(value))
    return txn.commit()
  }
  return { engine, kv, begin, write }
}

test('a row that was written twice is read without the engine', async () => {
  const { engine, begin, write } = await open()
  await write([1], 'a')
  const at = await write([1], 'b')
  const get = vi.spyOn(engine, 'get')
  expect(shown(begin().get(keyOf(1)))).toBe(`b at ${at}`)
  expect(get).not.toHaveBeenCalled()
})

test('keys that share a cell keep their own values', async () => {
  const { engine, begin, write } = await open()
  const numbers = Array.from({ length: 5000 }, (_, number) => number)
  for (const number of [...numbers, ...numbers]) await write([number], `${number}`)
  const reader = begin()
  const keys = numbers.flatMap((number) => [keyOf(number), keyOf(number + 5000)])
  expect(keys.map((key) => shown(reader.get(key)))).toEqual(keys.map((key) => shown(engine.get(key, reader.snapshot))))
})

test('every snapshot sees what the engine has, whatever was removed, refused or is still on its way', async () => {
  const step = fc.record({
    first: fc.nat(3),
    count: fc.constantFrom(1, 1, 1, 2, 40),
    length: fc.constantFrom(0, 1, 5, 230, 245, 300),
    isRefused: fc.constantFrom(false, false, false, true),
  })
  const holds = fc.property(fc.array(step, { minLength: 20, maxLength: 30 }), async (steps) => {
    const { engine, kv, begin, write } = await open()
    const readers: Txn[] = []
    const compare = () => {
      readers.push(begin())
      for (const key of [0, 1, 2, 3].map(keyOf)) {
        expect(shown(readers[0]!.getNewest(key))).toBe(shown(engine.get(key, kv.now())))
        for (const each of readers.slice(-6)) expect(shown(each.get(key))).toBe(shown(engine.get(key, each.snapshot)))
      }
    }
    const writeThen = vi.spyOn(engine, 'writeThen')
    for (const [turn, { first, count, length, isRefused }] of steps.entries()) {
      if (isRefused)
        writeThen.mockImplementationOnce((_batch, _how, done) =>
          queueMicrotask(() => done(new EngineError('disk-full', 'full'))),
        )
      const numbers = Array.from({ length: count }, (_, place) => first + place)
      const written = write(numbers, length === 0 ? null : `${turn}`.padEnd(length))
      compare()
      await (isRefused ? expect(written).rejects.toThrow('full') : written)
      compare()
    }
  })
  await fc.assert(holds, { seed: 15, numRuns: 30 })
})
