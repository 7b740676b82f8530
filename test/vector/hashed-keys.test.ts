/** Vectors that differ stay apart where their keys are digested or go to files, whatever their bits would mean as text. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let embedded: Embedded
beforeAll(async () => {
  embedded = await openEmbedded()
  await embedded.ask(`set work_mem = '64kB'; set enable_mergejoin = off; set enable_nestloop = off`)
})
afterAll(() => embedded.close())

/** A thousand different numbers, of which sixteen bits look like half a surrogate pair. */
const FLOAT = '1 + (55296 + i) / 8388608.0'
test.each([
  ['vector', FLOAT],
  ['sparsevec', FLOAT],
  ['halfvec', '128 + i / 8.0'],
])('%s', async (type, number) => {
  const { ask } = embedded
  const made = (
    zeros: number,
    count: number,
  ) => `(select (array_fill(0::real, array[${zeros}]) || (${number})::real)::${type} as v
    from generate_series(0, ${count - 1}) i offset 0)`
  const twice = `(select array[v] as a, n from ${made(1, 1000)} s, generate_series(1, 2) n offset 0)`
  expect.soft(await ask(`select count(*) from ${twice} x join ${twice} y using (a)`)).toBe('4000\nSELECT 1')
  const duplicates = `select count(*) from ${made(1, 1000)} x join ${made(1, 1000)} y using (v)`
  expect.soft(await ask(`explain ${duplicates}`)).toContain('Hash Join')
  expect.soft(await ask(duplicates)).toBe('1000\nSELECT 1')
  expect
    .soft(await ask(`select count(*) from (select array[v, v] from ${made(9000, 5)} s except select null) s`))
    .toBe('5\nSELECT 1')
})
