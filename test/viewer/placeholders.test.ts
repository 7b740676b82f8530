/** A number in the place of a ? does not run into its neighbours. */
import { expect, test } from 'vitest'
import { numbered } from '../../viewer/placeholders.ts'

test.each([
  ['n between?and?', 'n between $1 and $2'],
  ['select?é, é?, a$?', 'select $1 é, é $2, a$ $3'],
  ['n = ?1', 'n = $1 1'],
  ["(?,?::int)??'a'", "($1,$2::int)?'a'"],
])('%s', (text, expected) => expect(numbered(text, true)).toBe(expected))
