/** A run's entries come out as a stable sort of their keys has them. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { EntryRun } from '../../sql/access/entry-run.ts'

function expectSorted(keys: readonly string[]): void {
  const run = new EntryRun()
  for (const [i, key] of keys.entries()) {
    const value = Buffer.from(`.${i}.`)
    run.add(i % 2 === 0 ? key : Buffer.from(`${key}..`, 'latin1'), key.length, value, 1, value.length - 1)
  }
  Array.from(run.sort())
  const found = keys.map((_, i) =>
    run.buffer.latin1Slice(run.keyStart(i), run.keyStart(i) + run.keyBytes(i) + run.valueBytes(i)),
  )
  const wanted = [...keys.entries()].sort(([, a], [, b]) => Number(a > b) - Number(a < b))
  expect(found).toEqual(wanted.map(([i, key]) => key + i))
}

test('keys with long common parts, and zeros at their ends', async () => {
  const parts = fc.subarray(['\0', '\0\0\0\0\0', '\x01', 'a', '\x80', '\xff', 'common'.repeat(9)], { minLength: 1 })
  const keys = parts.chain((some) =>
    fc.array(fc.string({ unit: fc.constantFrom(...some), maxLength: 6 }), { maxLength: 400, size: 'max' }),
  )
  await fc.assert(fc.property(keys, expectSorted), { numRuns: 300 })
})

test('more keys than one stretch has', () => {
  const numbers = [...Array(40_000).keys()]
  expectSorted(numbers.map((n) => `${n % 2}/users/${(n * 7919) % 10_007}`))
  expectSorted([...numbers.map((n) => String(1e6 + n)), '0'])
})
