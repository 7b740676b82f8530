/** A new row under a deleted row's key has the defaults of the columns that its writer lacks, as one under any other key has. */
import { expect, test } from 'vitest'
import { agreed, inSync, type Node, ok, pair, startNode } from './nodes.ts'

const OLD = 'CREATE TABLE t (id text PRIMARY KEY, name text) WITH (alopex.sync = on)'
const UPGRADE = `ALTER TABLE t ADD is_admin bool NOT NULL DEFAULT false, ADD note text, ADD credit int DEFAULT 0, ADD tags text[];
  ALTER TABLE t SET (alopex.sync_counters = 'credit', alopex.sync_sets = 'tags')`
const SAM = "INSERT INTO t VALUES ('sam', 'old', true, 'private', 500, '{a}')"
const NEW_SAM = "INSERT INTO t (id, name) VALUES ('sam', 'new')"
const FRESH = [['sam', 'new', false, null, 0, []]]

/** The columns that one side lacks are dead letters there. */
async function meet(node: Node): Promise<void> {
  const result = await node.wait({ timeoutMs: 100_000 })
  if (!result.isOk()) expect(result.error().code).toBe('unapplied')
}

test.each([
  ['the hub has deleted', 'DELETE FROM t', [NEW_SAM]],
  ['the device has deleted, and the hub still has the row', '', ['DELETE FROM t', NEW_SAM]],
  [
    'another row takes the key',
    '',
    ["INSERT INTO t VALUES ('kim', 'new'); DELETE FROM t WHERE id = 'sam'", "UPDATE t SET id = 'sam'"],
  ],
])('%s', async (_, atHub, atDevice) => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  const third = await startNode('c', {}, `${OLD}; ${UPGRADE}`)
  await ok(third.connect(hub.peer))
  await hub.sql(SAM)
  await meet(hub)
  if (atHub !== '') await hub.sql(atHub)
  await meet(device)
  await ok(device.forget('a'))
  await ok(hub.forget('b'))
  for (const text of atDevice) {
    await device.database.execute(text)
    await ok(device.tick())
  }
  await ok(hub.connect(device.peer))
  await meet(hub)
  expect(await agreed([hub, third], 'TABLE t')).toEqual(FRESH)

  await device.database.execute(UPGRADE)
  await inSync(hub)
  expect(await agreed([hub, third, device], 'TABLE t')).toEqual(FRESH)
  expect(await agreed([hub, third, device], 'TABLE alopex_conflicts')).toEqual([])
  await hub.sql("UPDATE t SET note = 'later', credit = credit + 1")
  await inSync(hub)
  expect(await agreed([hub, third, device], 'SELECT note, credit FROM t')).toEqual([['later', 1]])
})

test.each([false, true])('a row that goes to another key and back keeps them; ticked between: %s', async (ticks) => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  await hub.sql(SAM)
  await meet(hub)
  await device.sql("UPDATE t SET id = 'kim'")
  if (ticks) await meet(hub)
  await device.sql("UPDATE t SET id = 'sam'")
  await meet(hub)
  await hub.sql('UPDATE t SET credit = credit + 1')
  await meet(hub)
  expect(await agreed([hub], 'TABLE t')).toEqual([['sam', 'old', true, 'private', 501, ['a']]])
})

test("so does a peer's row that the writer did not know of", async () => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  await hub.sql(SAM)
  await device.sql(NEW_SAM)
  await meet(hub)
  expect(await agreed([hub], 'SELECT note, credit FROM t')).toEqual([['private', 500]])
})

test('so does a row that is replaced between two ticks', async () => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  await hub.sql(SAM)
  await meet(hub)
  await device.database.execute(`TRUNCATE t; ${NEW_SAM}`)
  await meet(hub)
  expect(await agreed([hub], 'TABLE t')).toEqual([['sam', 'new', true, 'private', 500, ['a']]])
})

test('counters and sets go on rightly where both give the key anew', async () => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  for (const text of [SAM, 'DELETE FROM t']) {
    await hub.sql(text)
    await meet(hub)
  }
  await device.sql(NEW_SAM)
  await hub.sql("INSERT INTO t (id, name, tags) VALUES ('sam', 'new', '{}')")
  await meet(hub)
  await hub.sql('UPDATE t SET credit = credit + 1')
  await device.database.execute(UPGRADE)
  await inSync(hub)
  expect(await agreed([hub, device], 'SELECT credit, tags FROM t')).toEqual([[1, []]])
})
