/** A new row under a deleted row's key has the defaults of the columns that its writer lacks, as one under any other key has. */
import { expect, test } from 'vitest'
import { agreed, inSync, type Node, ok, pair, startNode } from './nodes.ts'

const OLD = 'CREATE TABLE t (id text PRIMARY KEY, name text) WITH (alopex.sync = on)'
const UPGRADE = `ALTER TABLE t ADD is_admin bool NOT NULL DEFAULT false, ADD note text, ADD credit int DEFAULT 0, ADD tags text[];
  ALTER TABLE t SET (alopex.sync_counters = 'credit', alopex.sync_sets = 'tags')`
const SAM = "INSERT INTO t VALUES ('sam', 'old', true, 'private', 500, '{a}')"
const NEW_SAM = "INSERT INTO t (id, name) VALUES ('sam', 'new')"
const FRESH = [['sam', 'new', false, null, 0, null]]

/** The columns that one side lacks are dead letters there. */
async function meet(node: Node): Promise<void> {
  const result = await node.wait({ timeoutMs: 100_000 })
  if (!result.isOk()) expect(result.error().code).toBe('unapplied')
}

test.each([
  ['the hub has deleted', 'DELETE FROM t', [NEW_SAM]],
  ['the device has deleted', '', ['DELETE FROM t', NEW_SAM]],
  ['the device deletes at once', '', [`DELETE FROM t; ${NEW_SAM}`]],
  [
    'another row takes the key',
    '',
    ["INSERT INTO t VALUES ('kim', 'new')", "DELETE FROM t WHERE id = 'sam'; UPDATE t SET id = 'sam'"],
  ],
])('%s', async (_, atHub, atDevice) => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  const third = await startNode('c', {}, `${OLD}; ${UPGRADE}`)
  await ok(third.connect(hub.peer))
  await hub.sql(SAM)
  await meet(hub)
  if (atHub !== '') await hub.sql(atHub)
  await meet(device)
  for (const text of atDevice) await device.database.execute(text)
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

test('a row that goes to another key and back keeps them', async () => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  await hub.sql(SAM)
  await meet(hub)
  await device.database.execute("UPDATE t SET id = 'kim'; UPDATE t SET id = 'sam'")
  await meet(hub)
  expect(await agreed([hub], 'TABLE t')).toEqual([['sam', 'old', true, 'private', 500, ['a']]])
})

test("so does a peer's row that the writer did not know of", async () => {
  const [hub, device] = await pair(`${OLD}; ${UPGRADE}`, OLD)
  await hub.sql(SAM)
  await device.sql(NEW_SAM)
  await meet(hub)
  expect(await agreed([hub], 'SELECT note, credit FROM t')).toEqual([['private', 500]])
})
