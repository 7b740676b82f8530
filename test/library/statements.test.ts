/** Prepared statements and lists among their values, in the process that has the store and as the guest of a server. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

describe.each(['owner', 'guest'])('as the %s', (role) => {
  let db: Database
  let server: TestServer | undefined
  beforeAll(async () => {
    server = role === 'guest' ? await startAlopex() : undefined
    db = await Database.open(
      Config.default()
        .path(server?.folder ?? ':memory:')
        .sessions(1),
    )
  }, 60_000)
  afterAll(async () => {
    await db.close()
    await server?.dispose()
  })

  test('a statement follows its table, also within a transaction', async () => {
    await db.execute('CREATE TABLE t (code int, v real[])')
    const insert = db.prepare('INSERT INTO t VALUES ($1, $2)')
    await insert.execute(['007', [1]])
    await db.transaction(async (tx) => {
      const all = tx.prepare('TABLE t')
      await all.query()
      await tx.execute('ALTER TABLE t ALTER code TYPE text, ALTER v TYPE vector, ADD more int')
      expect(await all.query()).toEqual([{ code: '7', v: [1], more: null }])
    })
    await insert.execute(['007', [2]])
    expect(await db.query("SELECT v FROM t WHERE code = '007'")).toEqual([{ v: [2] }])
  })

  test.each(['DISCARD ALL', 'DEALLOCATE ALL'])('a statement outlasts %s', async (text) => {
    const one = db.prepare('SELECT 1 AS one')
    await one.query()
    await db.execute(text)
    expect(await one.first()).toEqual({ one: 1 })
  })

  test.each<[string, unknown, string]>([
    ['vector', Float64Array.of(1, 0.5), '[1,0.5]'],
    ['halfvec', Float64Array.of(1, 0.5), '[1,0.5]'],
    ['float8[]', Float64Array.of(0.1), '{0.1}'],
    ['bytea', Float64Array.of(2), '\\x0000000000000040'],
    ['vector[]', [[1, 2], null, Float32Array.of(3), Float64Array.of(4)], '{"[1,2]",NULL,[3],[4]}'],
    ['halfvec[]', [[1]], '{[1]}'],
    ['vector[]', ['[1]'], '{[1]}'],
    ['int[]', [[1], [2]], '{{1},{2}}'],
  ])('%s takes %o', async (type, value, text) => {
    expect(await db.query(`SELECT $1::${type}::text`, [value])).toEqual([{ text }])
  })

  test('a domain takes what its base type does', async () => {
    await db.execute('CREATE DOMAIN pair vector(2); CREATE DOMAIN place pair; CREATE DOMAIN bytes bytea')
    const rows = await db.query('SELECT $1::place::text AS v, $2::bytes::text AS b', [[1, 2], Float32Array.of(2)])
    expect(rows).toEqual([{ v: '[1,2]', b: '\\x00000040' }])
  })
})

test('a literal with a NUL is refused also in a familiar statement', async () => {
  const db = await Database.open(Config.default().path(':memory:'))
  try {
    await db.execute('CREATE TABLE texts (s text)')
    for (const text of 'abcde') await db.execute(`INSERT INTO texts VALUES ('${text}')`)
    await expect(db.execute("INSERT INTO texts VALUES ('a\0b')")).rejects.toMatchObject({ code: '22021' })
  } finally {
    await db.close()
  }
})
