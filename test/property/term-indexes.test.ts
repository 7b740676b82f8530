/**
 * Whatever several transactions write, with savepoints and their rollbacks: at every snapshot an index of terms finds the rows
 * that a scan finds. Each session changes rows of its own, so that nobody waits.
 */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'
import { rounds } from '../support/rounds.ts'

const WRITERS = 3
const ROWS = 8

const TABLE = `
  CREATE TABLE t (id int PRIMARY KEY, tags text[], doc jsonb, words tsvector, area box, place point);
  CREATE INDEX ON t USING gin (tags);
  CREATE INDEX ON t USING gin (doc);
  CREATE INDEX ON t USING gin (doc jsonb_path_ops) WHERE id > 5;
  CREATE INDEX ON t USING gin (words, (tags || '{x}'));
  CREATE INDEX ON t USING gist (area);
  CREATE INDEX ON t USING gist (place)`

const CONDITIONS = [
  `tags @> '{a}'`,
  `tags @> '{a,b}'`,
  `tags && '{b,c}'`,
  `tags <@ '{a,b}'`,
  `tags = '{a}'`,
  `tags @> '{}'`,
  `tags || '{x}' @> '{a,x}'`,
  `words @@ ANY (ARRAY['cat', 'dog & cow']::tsquery[])`,
  `doc @> '{"a": 1}'`,
  `doc @> '{"a": 1}' AND id > 5`,
  `doc @> '{"l": ["b"]}'`,
  `doc ? 'a'`,
  `doc ?| '{a,b}'`,
  `doc ?& '{a,l}'`,
  `doc @? '$.l ? (@ == "b")'`,
  `doc @? '$.a == 1'`,
  `doc @@ '$.a == 1'`,
  `doc @@ '$.a == 1 || exists ($.b)' AND id > 5`,
  `words @@ 'cat'`,
  `words @@ 'c:* & !dog'`,
  `words @@ 'cat <-> dog' OR tags @> '{c}'`,
  ...'<< &< && &> >> ~= @> <@ &<| <<| |>> |&>'.split(' ').map((operator) => `area ${operator} '(1,2),(3,3)'`),
  ...'<< >> ~= <<| |>> <^ >^'.split(' ').map((operator) => `place ${operator} '(1,2)'`),
  `place <@ box '(0,0),(2,2)'`,
  `place <@ polygon '(0,0),(2,2),(2,0)'`,
  `place <@ circle '<(1,1),1>'`,
]

const letters = fc.subarray(['a', 'b', 'c'])
const array = letters.map((list) => `'{${list.join(',')}}'`)
const doc = fc
  .record({ a: fc.integer({ min: 1, max: 2 }), b: fc.constant({ a: 1 }), l: letters }, { requiredKeys: [] })
  .map((value) => `'${JSON.stringify(value)}'`)
const words = fc.subarray(['cat', 'dog', 'cow']).map((list) => `to_tsvector('simple', '${list.join(' ')}')`)
const orNull = (value: fc.Arbitrary<string>) => fc.oneof({ weight: 5, arbitrary: value }, fc.constant('NULL'))
const place = fc.constantFrom(...'0 1 2 2.0000005 3 100 Infinity'.split(' '))
const point = fc.tuple(place, place).map(([x, y]) => `'(${x},${y})'`)
const box = fc.tuple(place, place, place, place).map((places) => `'${places.join(',')}'`)
const row = fc.tuple(orNull(array), orNull(doc), orNull(words), orNull(box), orNull(point))

const change = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('put' as const), id: fc.nat(ROWS), row }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('move' as const), id: fc.nat(ROWS), to: fc.nat(ROWS) }) },
  fc.record({ kind: fc.constant('delete' as const), id: fc.nat(ROWS) }),
  fc.record({
    kind: fc.constantFrom(
      'BEGIN',
      'BEGIN ISOLATION LEVEL REPEATABLE READ',
      'SAVEPOINT s',
      'ROLLBACK TO s',
      'COMMIT',
      'ROLLBACK',
    ),
  }),
)
type Change = typeof change extends fc.Arbitrary<infer C> ? C : never

/** Each writer has the ids that leave the same remainder. */
function statement(writer: number, step: Change): string {
  const own = (id: number) => id * WRITERS + writer
  switch (step.kind) {
    case 'put': {
      const values = step.row.join(', ')
      return `INSERT INTO t VALUES (${own(step.id)}, ${values})
        ON CONFLICT (id) DO UPDATE SET tags = excluded.tags, doc = excluded.doc, words = excluded.words,
          area = excluded.area, place = excluded.place`
    }
    case 'move':
      return `UPDATE t SET id = ${own(step.to)} WHERE id = ${own(step.id)}
        AND NOT EXISTS (SELECT FROM t WHERE id = ${own(step.to)})`
    case 'delete':
      return `DELETE FROM t WHERE id = ${own(step.id)}`
    default:
      return step.kind
  }
}

test('an index of terms finds at every snapshot what a scan finds', { timeout: 300_000 }, async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(WRITERS - 1), change, fc.nat(CONDITIONS.length - 1)), { minLength: 10, maxLength: 60 }),
      fc.array(row, { maxLength: WRITERS * ROWS, size: 'max' }),
      async (steps, packed) => {
        const server = await openEmbedded()
        await server.ask(TABLE)
        for (const [id, values] of packed.entries()) await server.ask(`INSERT INTO t VALUES (${id}, ${values.join()})`)
        await server.ask('REINDEX TABLE t')
        for (const [writer, step, first] of steps) {
          await server.ask(statement(writer, step), `${writer}`)
          for (let reader = 0; reader < WRITERS; reader++)
            for (const condition of [CONDITIONS[first]!, CONDITIONS[(first + 7) % CONDITIONS.length]!]) {
              const answer = (off: string) =>
                server.ask(
                  `SET ${off} = off; SELECT id FROM t WHERE ${condition} ORDER BY id; RESET ${off}`,
                  `${reader}`,
                )
              expect(await answer('enable_seqscan'), condition).toEqual(
                (await answer('enable_bitmapscan')).replaceAll('bitmapscan', 'seqscan'),
              )
            }
        }
        await server.close()
      },
    ),
    { numRuns: rounds(5, 12) },
  )
})
