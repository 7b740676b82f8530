/** Slow rows are worked out a few at a time. */

import { expect, test } from 'vitest'
import { compileRowLoop } from '../../sql/executor/row-loop.ts'
import { openEmbedded } from '../session/embedded.ts'
import { column, env, execution, node, OID, values } from './fixture.ts'

test('the first row of many slow ones', { tags: 'slow' }, async () => {
  const db = await openEmbedded()
  const slow = '(select count(*) from generate_series(1, 300000 + i * 0) s)'
  await db.ask('create sequence rows_made')
  await db.ask('begin')
  await db.ask(`declare c cursor for select i, ${slow}, nextval('rows_made') from generate_series(1, 300) i`)
  expect(await db.ask('fetch 1 from c')).toBe('1|300000|1\nFETCH 1')
  expect(await db.ask('select last_value < 300 from rows_made')).toBe('t\nSELECT 1')
  expect(await db.ask('fetch 2 from c')).toBe('2|300000|2\n3|300000|3\nFETCH 2')
  await db.ask('rollback')
  const all = `select count(*), sum(i) from (select i, ${slow} n from generate_series(1, 30) i offset 0) s where n = 300000`
  expect(await db.ask(all)).toBe('30|465\nSELECT 1')
  await db.close()
})

test('rows with many partners behind rows with none', () => {
  const side = (length: number, key: (at: number) => number) =>
    values(
      [OID.int4],
      Array.from({ length }, (_, at) => [key(at)]),
    )
  const sides = { outer: side(6000, (at) => Number(at >= 5000)), inner: side(1000, () => 1) }
  const keys = { outerKeys: [column(0)], innerKeys: [column(0)] }
  const join = node({ kind: 'hash-join', join: 'inner', ...sides, ...keys, on: undefined, nullAware: false }, [
    OID.int4,
    OID.int4,
  ])
  const loop = compileRowLoop(join, env('often'), (w) => {
    w.lines.push('state[state.length - 1]++')
    return { before: '', after: '' }
  })
  const pairs = [0]
  for (const _ of loop(execution(), pairs)) pairs.push(0)
  expect(pairs.reduce((sum, each) => sum + each)).toBe(1_000_000)
  expect(Math.max(...pairs)).toBeLessThan(100_000)
})
