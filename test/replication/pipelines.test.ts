/** A pipeline that begins on a replica and goes on on the primary is one transaction. The primary's own session says what is right. */
import { expect, test } from 'vitest'
import { bind, execute, flush, message, parse, query, RawClient, sync } from '../server/raw-client.ts'
import { ask, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

const STATE =
  "current_user, current_setting('app.tenant', true), current_setting('search_path'), current_setting('timezone')"
const WRITE = `update public.t set n = 1 returning ${STATE}`
const SETS = [
  ['set role clerk'],
  ['set session authorization clerk'],
  ["set search_path = 'a b', public", "set timezone = 'Asia/Tokyo'"],
  ["select set_config('app.tenant', 'it''s', false)"],
  ['reset all'],
  ['discard all'],
  ['set role clerk', 'reset role', "set search_path = ''"],
  ['set session authorization z', 'set role clerk', 'reset session authorization'],
  ["set client_encoding = 'LATIN1'"],
]
const STAYING = [
  ['set alopex.pass_writes = off', 'commit', 'set alopex.pass_writes = on', WRITE],
  ['set session_replication_role = replica', 'set role clerk', 'reset all', 'reset role', WRITE],
]
const ENDS = [[], ['select 1 / 0'], ['commit', 'select 1 / 0'], ['begin', 'rollback']]

const pipeline = (statements: readonly string[]): Buffer[] => [
  ...statements.flatMap((sql) => [parse('', sql), bind('', ''), execute()]),
  sync,
]

async function answer(client: RawClient, ...messages: Buffer[]): Promise<string[]> {
  client.send(...messages)
  return (await client.until('Z')).filter((line) => !line.startsWith('S alopex.session_token'))
}

const open = (server: TestServer, user: string): Promise<RawClient> =>
  RawClient.start(server.port, { user, database: 'postgres' })

async function hold(server: TestServer, statements: readonly string[]): Promise<string[]> {
  const client = await open(server, 'postgres')
  const lines = [
    ...(await answer(client, query("set app.tenant = 'first'"))),
    ...(await answer(client, ...pipeline(statements))),
    ...(await answer(client, query(`select ${STATE}, chr(233)`))),
    ...(await answer(client, query(WRITE))),
  ]
  client.close()
  return lines
}

test(
  'its settings last only if it commits',
  async () => {
    const start = nodeStarter()
    const primary = await start('primary', '--mode', 'primary')
    await ask(
      primary,
      'create table t as select 1 as n; grant all on t to public; create role clerk; create user z in role clerk',
    )
    const replica = await start('replica', '--mode', 'replica', ...following(primary))
    await waitForReplicas(primary, '1h')
    for (const statements of [...STAYING, ...SETS.flatMap((sets) => ENDS.map((end) => [...sets, WRITE, ...end]))])
      expect(await hold(replica, statements), statements.join('; ')).toEqual(await hold(primary, statements))

    // The primary refuses what the replica has allowed.
    const client = await open(replica, 'z')
    client.send(...pipeline(['set role clerk']).slice(0, -1), flush)
    await client.until('C')
    await ask(primary, 'revoke clerk from z')
    expect(await answer(client, ...pipeline([WRITE]))).toEqual([expect.stringContaining('E ERROR 0A000'), 'Z I'])
    expect(await answer(client, ...pipeline([WRITE]))).toContainEqual(expect.stringContaining('D z|'))
    client.close()
  },
  LIMIT_MS,
)

test(
  'it has one isolation level, one snapshot and one commit',
  async () => {
    const start = nodeStarter()
    const primary = await start('primary', '--mode', 'primary')
    await ask(primary, 'create table t (n int unique); insert into t values (1)')
    await ask(
      primary,
      `create function writes() returns int language sql as 'insert into t values (-1) returning n';
      create function opens(c refcursor) returns refcursor stable language plpgsql as 'begin open c for select 7; return c; end';
      create function hides() returns int stable language plpgsql as 'begin return writes(); end'`,
    )
    const replica = await start('replica', '--mode', 'replica', ...following(primary))
    await waitForReplicas(primary, '1h')
    const refusal = (code: string) => expect.stringContaining(`E ERROR ${code}`)
    for (const [server, from] of [
      [replica, 'nearest'],
      [primary, 'replica'],
    ] as const) {
      const client = await open(server, 'postgres')
      const run = (...statements: string[]) => answer(client, ...pipeline(statements))
      await run(`set alopex.read_from = '${from}'`)
      for (const level of ['repeatable read', 'serializable']) {
        await run(`set default_transaction_isolation = '${level}'`)
        expect(await run('select pg_is_in_recovery()')).toContain('D t')
        client.send(...pipeline(['select n from t']).slice(0, -1), flush)
        await client.until('C')
        await ask(primary, 'update t set n = n + 10')
        expect(await run('update t set n = 2')).toContainEqual(refusal('40001'))
      }
      await run('reset default_transaction_isolation')
      expect(await run("select opens('c')", 'fetch c')).toContain('D 7')
      expect(await run('select hides()', 'delete from t where 1 / 0 = 1')).toContainEqual(refusal('22012'))
      expect(await ask(primary, 'select n from t where n < 0')).toEqual([])
      for (const set of ['set transaction read only', 'set transaction_read_only = on'])
        expect(await run(set, 'delete from t')).toContainEqual(refusal('25006'))
      expect(
        await run(
          'set transaction isolation level serializable',
          "update t set n = n returning current_setting('transaction_isolation')",
        ),
      ).toContain('D serializable')
      for (const build of ['create index concurrently on t (n)', 'reindex table concurrently t']) {
        expect(await run('delete from t', build, 'select 1 / 0')).toContainEqual(refusal('22012'))
        expect(await run('select count(*) from t')).toContain('D 1')
      }
      client.close()
    }
  },
  LIMIT_MS,
)

test('a statement keeps its name and meaning in an encoding that hides backslashes', {
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  const client = await open(await start('replica', '--mode', 'replica', ...following(primary)), 'postgres')
  const raw = (type: string, text: string) => message(type, Buffer.from(text, 'latin1'))
  const name = '\x95\\n'
  await answer(client, query('set client_encoding = sjis'))
  for (let round = 0; round < 2; round++) {
    await answer(client, query('set standard_conforming_strings = on'))
    await answer(client, raw('P', `${name}\0select length('${name}\\x')\0\0\0`), sync)
    for (const sql of ['set standard_conforming_strings = off', 'begin']) await answer(client, query(sql))
    expect(await answer(client, raw('B', `\0${name}\0\0\0\0\0\0\0`), execute(), sync)).toContain('D 4')
    await answer(client, query('commit'))
    await answer(client, raw('C', `S${name}\0`), sync)
  }
  client.close()
})
