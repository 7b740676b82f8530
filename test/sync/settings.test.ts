/** Sync in a database whose sessions do not have the default settings. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { agreed, inSync, ok, startNode, temporaryFolder } from './nodes.ts'

async function startWith(options: string, ...args: Parameters<typeof startNode>) {
  const node = await startNode(...args)
  await node.sql(`ALTER DATABASE alopex SET ${options}; SET ${options}`)
  return node
}

test('a client keeps its folder while idle sessions are ended', async () => {
  vi.stubEnv('PGOPTIONS', '-c idle_session_timeout=100')
  const node = await startNode('a', { path: temporaryFolder() })
  const keeper = "SELECT pid FROM pg_locks WHERE locktype = 'advisory'"
  const client = await node.database.pool.connect()
  vi.unstubAllEnvs()
  try {
    await client.query('SET idle_session_timeout = 0')
    const { rows } = await client.query(keeper)
    await sleep(300)
    expect(rows).toHaveLength(1)
    expect((await client.query(keeper)).rows).toEqual(rows)
  } finally {
    client.release(true)
  }
})

test('names are the same values where all identifiers are quoted', async () => {
  const schema = 'CREATE TABLE t (k regclass PRIMARY KEY, v regtype); ALTER TABLE t SET (alopex.sync = on)'
  const [a, b] = [await startWith('quote_all_identifiers = on', 'a', {}, schema), await startNode('b', {}, schema)]
  await ok(a.connect(b.peer))
  await a.sql("INSERT INTO t VALUES ('t', 'text')")
  await b.sql("INSERT INTO t VALUES ('pg_class', 'text')")
  await inSync(a)
  expect(await agreed([a, b], "SELECT count(*)::int FROM t WHERE v = 'text'::regtype")).toEqual([[2]])
})

test('a table has the same name where all identifiers were quoted when it began to sync', async () => {
  const schema = 'CREATE TABLE t (k int PRIMARY KEY); ALTER TABLE t SET (alopex.sync = on)'
  const [a, b] = [
    await startNode('a', {}, `SET quote_all_identifiers = on; ${schema}`),
    await startNode('b', {}, schema),
  ]
  await ok(a.connect(b.peer))
  await a.sql('INSERT INTO t VALUES (1)')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT k FROM t')).toEqual([[1]])
})

test('the function of an earlier release gets the settings that it lacks', async () => {
  const node = await startNode('a', { path: temporaryFolder() })
  await node.sql('ALTER FUNCTION alopex_sync.note() RESET quote_all_identifiers')
  await ok(node.close())
  await ok(node.open())
  const [note] = await node.sql("SELECT proconfig FROM pg_proc WHERE oid = 'alopex_sync.note()'::regprocedure")
  expect(note!.proconfig).toContain('quote_all_identifiers=off')
})

test('a conflict has its times in every DateStyle and time zone', async () => {
  const [a, b] = [await startWith('DateStyle = German', 'a'), await startWith("TimeZone = 'X5:30:15'", 'b')]
  await ok(a.connect(b.peer))
  await ok(a.put('k', 'a'))
  await ok(b.put('k', 'b'))
  await inSync(a)
  const [{ keptAt, lostAt } = {}] = await ok(b.conflicts())
  expect(keptAt?.getTime()).toBeGreaterThan(0)
  expect(await ok(a.conflicts())).toMatchObject([{ keptAt, lostAt }])
})
