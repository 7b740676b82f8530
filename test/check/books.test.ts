/** The books and the trend see what they are there for, and the ladder holds. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LIMIT_MS } from '../support/cluster.ts'
import { program } from '../support/doors.ts'
import { isLong } from '../support/rounds.ts'
import { Books, type Holdings, noteOf, transferOf } from './books.ts'
import { trendOf } from './trend.ts'

/** A store that has carried out these writes. */
function holding(...numbers: number[]): Holdings {
  const transfers = numbers.map((number) => ({ number, ...transferOf('w', number) }))
  const hash = (number: number) => createHash('md5').update(noteOf('w', number)).digest('hex')
  return {
    tallies: [['w', numbers.at(-1)!, numbers.length]],
    entries: transfers.map(({ number, payer }) => ['w', number, payer, hash(number)]),
    balances: transfers.flatMap(({ payer, payee, amount }) => [[payer, -amount] as const, [payee, amount] as const]),
  }
}

test('the books allow what may have happened, and nothing else', () => {
  const books = new Books()
  const write = (): number => books.begin('w').number
  expect(books.acknowledged('w', write(), [])).toEqual([])
  books.refused('w', write())
  write()
  write()
  expect(books.acknowledged('w', write(), [1, 3])).toEqual([])
  write()
  const compare = (holdings: Holdings, from = books.answered()) => books.compare(holdings, from, books.sent())
  expect(compare(holding(1, 3, 5))).toEqual([])
  expect(compare(holding(1, 3, 5, 6))).toEqual([])
  expect(compare(holding(1, 3), { w: 1 })).toEqual([])
  expect(compare(holding(1, 3))).toEqual(['w ends at 3, but 5 had been acknowledged'])
  expect(compare(holding(3, 5))).toContain('w 1 is missing')
  expect(compare(holding(1, 2, 3, 5))).toContain('w 2 is there: it is refused, and 5 the last')
  expect(compare(holding(1, 3, 4, 5))).toContain('w 4 is there: it is dropped, and 5 the last')
  expect(compare({ ...holding(1, 3, 5), balances: holding(1, 3).balances })).toHaveLength(2)
  expect(books.acknowledged('w', write(), [])).toEqual(['w 5 was acknowledged, and is lost'])
})

test('a saw that has warmed up is level, and one that climbs is not', () => {
  const saw = Array.from({ length: 200 }, (_, at) => Math.min(100, 5 * at) + 4 * (at % 20))
  expect(trendOf(saw, 5).grows).toBe(false)
  expect(
    trendOf(
      saw.map((value, at) => value + at),
      5,
    ).grows,
  ).toBe(true)
})

// Its rungs are those of library/ladder.test.ts and docs/topologies.test.ts.
test.runIf(isLong)('the ladder, with a few writes on each rung', { timeout: LIMIT_MS }, async () => {
  const { code, out, err } = await program(process.execPath, [join(import.meta.dirname, 'ladder.ts'), '3', '200'])
  expect(out, err).toMatch(/in a program again: .*; 0 faults\n$/s)
  expect(code).toBe(0)
})
