/** Peers give a column's name to another column one after the other, and write and sync in between. No write is silently gone. */
import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Client, ClientOptions } from '../../server/sync/sync.ts'
import { agreed, inSync, type Node, ok, pair, startNode, temporaryFolder } from './nodes.ts'

const alter = (...changes: string[]): string => changes.map((change) => `ALTER TABLE t ${change}`).join(';')
const FILL = `${alter('ADD x_new text')}; UPDATE t SET x_new = upper(x)`
const REPLACE = alter('DROP x', 'RENAME x_new TO x')
const MIGRATE = `${FILL}; ${REPLACE}`
const SWAP = alter('RENAME x TO z', 'RENAME y TO x', 'RENAME z TO y')
const set = (changes: string): string => `UPDATE t SET ${changes}`

async function untilRefused(a: Node, b: Node): Promise<void> {
  await ok(b.tick())
  const why = async () => (await a.wait({ timeoutMs: 300 })).error().message
  await expect.poll(why).toContain('names different columns on the two peers')
}

/** Steps are 'sync', 'refused' for a sync that must not happen, or a peer's name and its statements. Gives the rows, and the values that have lost. */
async function after(steps: readonly string[]): Promise<{ rows: string; lost: unknown[] }> {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, x text, y text) WITH (alopex.sync = on)')
  const nodes: Record<string, Node> = { a, b }
  await a.sql(`INSERT INTO t VALUES (1, 'x', 'y')`)
  await inSync(a)
  for (const step of steps) {
    if (step === 'sync') await a.wait()
    else if (step === 'refused') await untilRefused(a, b)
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

test.each([
  ['nobody writes', [], '1 y x'],
  ['the first writes', [`a ${set("x = 'w'")}`], '1 w x'],
  ['the last writes', [`b ${set("x = 'w'")}`], '1 y w'],
  ['both write', [`b ${set("x = 'w'")}`, 'refused', `a ${set("x = 'v'")}`], '1 v w'],
  ['the first writes both columns', [`a ${set("x = 'v', y = 'w'")}`], '1 v w'],
  ['the last writes both columns', [`b ${set("x = 'v', y = 'w'")}`, 'refused', `a ${set("x = 'u'")}`], '1 u v'],
  ['the first inserts', [`a INSERT INTO t (id, x, y) VALUES (2, 'v', 'w')`], '1 y x, 2 v w'],
  ['the last inserts', [`b INSERT INTO t (id, x, y) VALUES (2, 'v', 'w')`], '1 y x, 2 w v'],
])('names are swapped once while %s', async (_, steps, rows) => {
  expect((await after([`a ${SWAP}`, ...steps, 'refused', `b ${SWAP}`])).rows).toBe(rows)
})

test('each wait names the column, however often the peer is called again', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, x text, y text) WITH (alopex.sync = on)')
  await inSync(a)
  await a.sql(`${SWAP}; INSERT INTO t VALUES (1, 'x', 'y')`)
  await untilRefused(a, b)
  for (let timeoutMs = 60; timeoutMs < 200; timeoutMs += 10)
    expect((await a.wait({ timeoutMs })).error().message).toContain('"x" of table')
})

test('a column that is set aside under another name is waited for too', async () => {
  const migrate = `${alter('RENAME x TO z', 'ADD x text')}; ${set('x = upper(z)')}`
  const steps = [`a ${migrate}`, `b ${set("x = 'w'")}`, 'refused', `b ${migrate}`]
  expect(await after(steps)).toEqual({ rows: '1 W y', lost: ['X'] })
})

test('a peer that joins before it has set a column aside goes on syncing when it has', async () => {
  const schema = 'CREATE TABLE t (id int PRIMARY KEY, x text) WITH (alopex.sync = on)'
  const migrate = alter('RENAME x TO z', 'ADD x text')
  const [a, b] = [await startNode('a', {}, `${schema}; ${migrate}`), await startNode('b', {}, schema)]
  await ok(a.connect(b.peer))
  await inSync(a)
  await b.sql(migrate)
  await a.sql(`INSERT INTO t VALUES (1, 'z', 'x')`)
  await inSync(a)
  expect(await agreed([a, b], 'SELECT z, x FROM t')).toEqual([['z', 'x']])
})

test('the peers of an earlier release get their pairs', async () => {
  const options = ClientOptions.persistent('a', temporaryFolder())
  for (const text of ['ALTER TABLE alopex_sync.peers DROP pairs', 'SELECT pairs FROM alopex_sync.peers']) {
    const client = new Client(options)
    await ok(client.open())
    await client.database.execute(text).finally(() => client.close())
  }
})

test('a rename holds nothing up for a row whose key does not fit', async () => {
  const schema = (type: string) => `CREATE TABLE t (id ${type} PRIMARY KEY, x text) WITH (alopex.sync = on)`
  const [a, b] = await pair(schema('text'), schema('int'))
  await a.sql(`INSERT INTO t VALUES ('one', 'x')`)
  await a.wait()
  await b.sql(alter('RENAME x TO z'))
  await ok(b.put('k', 'v'))
  expect((await b.wait()).error().code).toBe('unapplied')
  expect(await ok(a.get('k'))).toBe('v')
})

test('a rename holds nothing up for a deleted row whose key no longer fits', async () => {
  const [a, b] = await pair('CREATE TABLE t (id text PRIMARY KEY, x text) WITH (alopex.sync = on)')
  for (const text of [`INSERT INTO t VALUES ('one', 'x')`, 'DELETE FROM t']) {
    await a.sql(text)
    await inSync(a)
  }
  const anew = 'DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, x text) WITH (alopex.sync = on)'
  for (const node of [a, b]) await node.sql(`${anew}; ${alter('RENAME x TO z')}`)
  await ok(a.put('k', 'v'))
  await inSync(a)
  expect(await ok(b.get('k'))).toBe('v')
})
