/** Where rows went, beside a plain list of all commits. */
import { expect, test } from 'vitest'
import { type Key, timestamp } from '../../storage/keys/brand.ts'
import { int32Key } from '../../storage/keys/encode.ts'
import { rowKeyPrefix } from '../../storage/keys/map.ts'
import { MOVES_MAX, Moves } from '../../storage/mvcc/moves.ts'
import { chance } from '../concurrency/random.ts'

const row = (n: number, table = 16384): Key => int32Key(rowKeyPrefix(5, table), n)
const moved = (pairs: [Key, Key | undefined][]) => ({ places: new Map(pairs), replaced: undefined })

test('a row is followed through small and large commits', () => {
  const by = chance(1)
  const moves = new Moves()
  const commits = Array.from({ length: 6000 }, (_, at) => {
    const length = at % 2500 === 2499 ? 20_000 : 1 + by.below(5)
    const commit = moved(
      Array.from({ length }, () => [row(by.below(5000)), by.percent(10) ? undefined : row(by.below(5000))]),
    )
    moves.add(timestamp(at + 1), commit)
    return commit.places
  })
  moves.trim(timestamp(2000))
  for (let n = 0; n < 1000; n++) {
    const snapshot = 2000 + by.below(4001)
    const expected = commits
      .slice(snapshot)
      .reduce<Key | undefined>((key, places) => (key !== undefined && places.has(key) ? places.get(key) : key), row(n))
    expect(moves.follow(row(n), timestamp(snapshot))).toBe(expected)
  }
})

test('a snapshot that stays does not keep all moves, and learns which tables have lost some', () => {
  const moves = new Moves()
  const oldest = timestamp(1)
  const last = MOVES_MAX + 20_000
  moves.add(timestamp(2), moved([[row(1, 7), row(2, 7)]]))
  for (let at = 3; at <= last; at++) {
    moves.add(timestamp(at), moved([[row(at), undefined]]))
    moves.trim(oldest)
  }
  expect(moves.follow(row(3), oldest)).toBe(row(3))
  expect(moves.follow(row(last - MOVES_MAX + 1), oldest)).toBeUndefined()
  expect(moves.forgotten.isAfter(row(1, 7), oldest)).toBe(true)
  expect(moves.forgotten.isAfter(row(1, 7), timestamp(last - MOVES_MAX))).toBe(false)
  expect(moves.forgotten.isAfter(row(3), oldest)).toBe(false)
})

test('a large commit does not push out those before it', () => {
  const moves = new Moves()
  moves.add(timestamp(2), moved([[row(1, 7), undefined]]))
  moves.add(timestamp(3), moved(Array.from({ length: MOVES_MAX + 1 }, (_, n) => [row(n), row(-n)])))
  moves.trim(timestamp(1))
  expect(moves.follow(row(1, 7), timestamp(1))).toBeUndefined()
})
