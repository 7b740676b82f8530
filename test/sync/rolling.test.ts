/** Peers give a column's name to another column one after the other, and write and sync in between. No write is silently gone. */
import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { agreed, inSync, type Node, ok, pair } from './nodes.ts'

const alter = (...changes: string[]): string => changes.map((change) => `ALTER TABLE t ${change}`).join(';')
const FILL = `${alter('ADD x_new text')}; UPDATE t SET x_new = upper(x)`
const REPLACE = alter('DROP x', 'RENAME x_new TO x')
const MIGRATE = `${FILL}; ${REPLACE}`
const set = (changes: string): string => `UPDATE t SET ${changes}`

/** Steps are 'sync', or a peer's name and its statements. Gives the rows, and the values that have lost. */
async function after(steps: readonly string[]): Promise<{ rows: string; lost: unknown[] }> {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, x text, y text) WITH (alopex.sync = on)')
  const nodes: Record<string, Node> = { a, b }
  await a.sql(`INSERT INTO t VALUES (1, 'x', 'y')`)
  await inSync(a)
  for (const step of steps) {
    if (step === 'sync') await a.wait()
    else await nodes[step[0]!]!.sql(step.slice(2))
    await setTimeout(3)
  }
  await a.wait()
  await inSync(b)
  expect(await ok(a.deadLetters())).toEqual([])
  return {
    rows: (await agreed([a, b], `SELECT concat_ws(' ', id, x, y) FROM t ORDER BY id`)).join(', '),
    lost: (await agreed([a, b], 'SELECT lost FROM alopex_conflicts ORDER BY 1')).flat(),
  }
}

test.each([
  ['before the first peer migrates', [`b ${set("x = 'w'")}`, `a ${MIGRATE}`, 'sync', `b ${MIGRATE}`]],
  [
    'between two steps of the first',
    [`a ${FILL}`, `b ${set("x = 'w'")}`, 'sync', `a ${REPLACE}`, 'sync', `b ${MIGRATE}`],
  ],
  ['between two steps of the last', [`a ${MIGRATE}`, `b ${FILL}`, `a ${set("x = 'w'")}`, 'sync', `b ${REPLACE}`]],
  ['between its own steps', [`a ${MIGRATE}`, `b ${FILL}`, `b ${set("x = 'w'")}`, `b ${REPLACE}`]],
  ['by an insert', [`a ${MIGRATE}`, `b ${FILL}`, `a INSERT INTO t (id, x) VALUES (2, 'w')`, 'sync', `b ${REPLACE}`]],
  [
    'by a peer that leaves the filling to the other',
    [`b ${set("x = 'w'")}`, `a ${FILL}`, `b ${alter('ADD x_new text')}`, 'sync', `a ${REPLACE}`, `b ${REPLACE}`],
  ],
])('a replaced column keeps what was written %s', async (_, steps) => {
  expect(JSON.stringify(await after(steps))).toMatch(/\bw\b/i)
})

test.each([
  ['each peer', [`a ${MIGRATE}`, `b ${MIGRATE}`]],
  ['each peer, after a sync', [`a ${FILL}`, 'sync', `b ${FILL}`, 'sync', `a ${REPLACE}`, `b ${REPLACE}`]],
  ['one peer', [`a ${alter('ADD x_new text')}`, `b ${FILL}`, 'sync', `a ${REPLACE}`, `b ${REPLACE}`]],
])('what %s has carried over is no conflict', async (_, steps) => {
  expect(await after(steps)).toEqual({ rows: '1 X y', lost: [] })
})
