/** A database that is put back from a copy by TEMPLATE is a restored one: it gets what it lacks, and its new writes count. */
import { expect, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { agreed, inSync, ok, startNode, temporaryFolder } from './nodes.ts'

const SCHEMA = "CREATE TABLE t (id int PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = 'n')"

test('a node whose database is put back from a copy catches up, and is heard', {
  tags: 'slow',
  timeout: 60_000,
}, async () => {
  const path = temporaryFolder()
  const b = await startNode('b', {}, SCHEMA)
  const visit = async (text: string, check?: (a: typeof b) => Promise<void>): Promise<void> => {
    const a = await startNode('a', { path })
    await ok(a.connect(b.peer))
    await inSync(a)
    await a.database.execute(text)
    await inSync(a)
    await check?.(a)
    await ok(a.close())
  }
  const administer = async (...statements: string[]): Promise<void> => {
    const database = await Database.open(Config.default().path(path).database('postgres'))
    for (const statement of statements) await database.execute(statement)
    await database.close()
  }
  await visit(`${SCHEMA}; INSERT INTO t VALUES (1, 5), (2, 7)`)
  await administer('CREATE DATABASE kept TEMPLATE alopex')
  await visit('UPDATE t SET n = n + 1 WHERE id = 1; DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (3, 1)')
  await administer('DROP DATABASE alopex', 'ALTER DATABASE kept RENAME TO alopex')
  await visit('UPDATE t SET n = n + 10 WHERE id = 1', async (a) => {
    expect((await agreed([a, b], 'TABLE t ORDER BY id')).join(' ')).toBe('1,16 3,1')
    // Its histories are its own now: a load without triggers is not taken for a restore of data alone.
    await a.database.execute('DELETE FROM t')
    await inSync(a)
    await a.database.execute('ALTER TABLE t DISABLE TRIGGER ALL; INSERT INTO t VALUES (5, 3)')
    await inSync(a)
    expect(await b.database.query('TABLE t')).toEqual([{ id: 5, n: 3 }])
  })
})
