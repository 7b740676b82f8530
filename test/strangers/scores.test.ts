import { expect, test } from 'vitest'
import { withScores } from './scores.ts'

const page = (...rows: string[]): string =>
  `Above.\n\n| suite | what | postgres | node | ranges |\n| --- | --- | ---: | ---: | ---: |\n${rows.join('\n')}\n\n| kind |\n`
const TARGETS = ['postgres', 'node', 'ranges']

test('cells without a new score stay', () => {
  const rows = [
    { name: 'a', what: 'first', scores: ['10', undefined, '8'] },
    { name: 'b', what: 'second', scores: [] },
    { name: 'c', what: 'new', scores: [] },
  ]
  expect(withScores(page('| a | first | 10 | 9 | not run |', '| b | second | 5 | 5 | 4 |'), TARGETS, rows)).toBe(
    page('| a | first | 10 | 9 | 8 |', '| b | second | 5 | 5 | 4 |', '| c | new | not run | not run | not run |'),
  )
})

test("when PostgreSQL's count changes, a cell that stays says of how many", () => {
  const rows = [{ name: 'a', what: 'first', scores: ['12'] }]
  expect(withScores(page('| a | first | 10 | 10, cut short | 7 of 11 |'), TARGETS, rows)).toBe(
    page('| a | first | 12 | 10 of 10, cut short | 7 of 11 |'),
  )
})
