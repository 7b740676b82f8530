/** standard_conforming_strings = off over the wire: positions, both protocols, and servers that answer elsewhere. More in test/ddl/cases. */
import pg from 'pg'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'
import { isPostgres, TARGETS } from '../support/target.ts'

const OFF = '-c standard_conforming_strings=off'

async function connect({ host, port }: TestServer, options = '') {
  const client = new pg.Client({ host, port, user: 'postgres', database: 'alopex', options })
  const warnings: string[] = []
  client.on('notice', ({ code, position }) => warnings.push(`${code} at ${position}`))
  await client.connect()
  onTestFinished(() => client.end())
  const ask = (text: string, values?: unknown[]): Promise<unknown> =>
    client.query({ text, rowMode: 'array', ...(values && { values }) }).then(
      ({ rows }) => rows?.flat(),
      ({ code, position }: pg.DatabaseError) => `${code} at ${position}`,
    )
  return { ask, warnings, client }
}

async function started(server: Promise<TestServer>): Promise<TestServer> {
  onTestFinished(async () => (await server).dispose().then(() => {}))
  return await server
}

describe.each(TARGETS)('$name', ({ start }) => {
  test('one text means to each session what its settings say', { tags: 'slow' }, async () => {
    const server = await started(start())
    const [on, off, strict] = [
      await connect(server),
      await connect(server, OFF),
      await connect(server, '-c backslash_quote=off'),
    ]
    await on.ask(
      String.raw`create table t (k text primary key, n int); insert into t values ('a\\b', 2), ('a\b', 1), ('c', 0)`,
    )
    // Short queries in a row: with threads, another one borrows the connection.
    for (let round = 0; round < 10; round++)
      for (const [{ ask }, backslashes] of [
        [on, 2],
        [off, 1],
      ] as const) {
        for (const _ of [1, 2, 3]) expect(await ask(`select n from t where k = 'c'`)).toEqual([0])
        expect(await ask(String.raw`select n from t where k = 'a\\b'`)).toEqual([backslashes])
        expect(await ask(String.raw`select n from t where k = 'a\\b' and n > $1`, [0])).toEqual([backslashes])
      }
    expect([on.warnings, off.warnings]).toEqual([[], Array(20).fill('22P06 at 27')])

    expect(await off.ask(String.raw`select 'it\'s; -- \\', '😀\n'`)).toEqual(["it's; -- \\", '😀\n'])
    expect(await off.ask(String.raw`select '😀\n', text'\t', nothing`)).toBe('42703 at 25')
    expect(await off.ask(String.raw`select '\n', '\t'::int`)).toBe('22P02 at 14')
    expect(await off.ask(String.raw`select '\n', $1 from from`, [1])).toBe('42601 at 22')
    expect(await off.ask(String.raw`select '\n', 'a\'`)).toBe('42601 at 14')
    expect(await on.ask(String.raw`select E'it\'s'`)).toEqual(["it's"])
    expect(await strict.ask(String.raw`select E'it\'s'`)).toBe('22P06 at 8')
  })
})

test.skipIf(isPostgres)('a replica knows a write with an escaped quote, and the primary reads it alike', async () => {
  const primary = await started(startAlopex({ args: ['--mode', 'primary'] }))
  const replica = await started(startAlopex({ args: ['--mode', 'replica', '--primary', `127.0.0.1:${primary.port}`] }))
  const { ask, client } = await connect(replica)
  await ask('create table t (v text)')
  await ask('set standard_conforming_strings = off')
  expect(await ask(String.raw`insert into t values ('it\'s') returning v`)).toEqual(["it's"])
  expect(await ask(String.raw`select v from t where v = 'it\'s'`)).toEqual(["it's"])
  // Prepared on the replica, and run on the primary under the other setting.
  const prepared = { name: 'p', text: String.raw`select v from t where v = 'x\' or true --'` }
  expect((await client.query(prepared)).rows).toEqual([])
  await ask('set standard_conforming_strings = on')
  await ask("begin; insert into t values ('y')")
  expect((await client.query(prepared)).rows).toEqual([])
})
