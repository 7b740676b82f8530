/** What cannot reach a client, for its character set or because it does not read, harms nobody else. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'
import { bind, describe_, execute, message, parse, query, RawClient, sync } from './raw-client.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex()
}, 60_000)
afterAll(() => server.dispose())

async function connect(encoding = 'utf8'): Promise<RawClient> {
  const client = await RawClient.start(server.port, { user: 'postgres', client_encoding: encoding })
  onTestFinished(() => void client.socket.destroy())
  return client
}
function ask(client: RawClient, sql: string): Promise<string[]> {
  client.send(query(sql))
  return client.until('Z')
}
/** With one argument and its result as text. */
const call = (fn: number, argument: string): Buffer =>
  message(
    'F',
    Buffer.of(0, 0, fn >> 8, fn & 0xff, 0, 0, 0, 1, 0, 0, 0, argument.length),
    Buffer.from(`${argument}\0\0`, 'latin1'),
  )

test.each([
  ['22P05', [parse('', 'select 1 as U&"\\20ac"'), describe_('S'), sync]],
  ['42883', [call(7, '')]],
])('an error %s beside the statements of a pipeline takes them back', async (code, failing) => {
  const client = await connect('latin1')
  await ask(client, 'create temp table t (a int)')
  client.send(parse('', 'insert into t values (1)'), bind('', ''), execute(), ...failing)
  expect((await client.until('Z')).at(-2)).toContain(code)
  expect(await ask(client, 'select count(*) from t')).toContain('D 0')
  await ask(client, 'begin')
  client.send(...failing)
  expect((await client.until('Z')).at(-1)).toBe('Z E')
})

test("a function call reads and writes the client's character set", async () => {
  const client = await connect('latin1')
  const reverse = 3062
  client.send(call(reverse, 'Ã©'))
  expect((await client.next())?.body.toString('latin1', 4)).toBe('©Ã')
})

test('a session that is terminated while its client does not read gives its locks back', async () => {
  const [stalled, other] = [await connect(), await connect()]
  await ask(stalled, 'select pg_advisory_lock(1)')
  stalled.socket.pause()
  stalled.send(query("do $$ begin raise notice '%', repeat('x', 20000000); end $$"), sync)
  const done = "select count(*) from pg_stat_activity where state = 'idle' and query like 'do %'"
  await expect.poll(() => ask(other, done), { timeout: 10_000 }).toContain('D 1')
  await ask(other, "select pg_terminate_backend(pid) from pg_locks where locktype = 'advisory'")
  expect(await ask(other, "set lock_timeout = '10s'; select pg_advisory_lock(1)")).toContain('C SELECT 1')
}, 30_000)

test('a setting is reported though the character set cannot spell it', async () => {
  const client = await connect('latin1')
  const answers = await ask(client, 'create role U&"\\20ac"; set session authorization U&"\\20ac"')
  expect(answers.join()).toMatch(/session_authorization.\?,Z I$/)
})

test('a notification that a character set cannot spell ends those listeners only', async () => {
  const [idle, inBlock] = [await connect('latin1'), await connect('latin1')]
  const [other, sender] = [await connect(), await connect()]
  for (const client of [idle, inBlock, other]) await ask(client, 'listen prices; create temp table own ()')
  await ask(inBlock, 'begin')
  expect(await ask(sender, "create table prices (); notify prices, '€'; notify prices, '€€'")).toContain('C NOTIFY')
  expect(await idle.rest()).toEqual([expect.stringMatching(/FATAL.*22P05/), 'closed'])
  expect(await ask(inBlock, 'commit')).toEqual(['C COMMIT', 'Z I'])
  expect(await inBlock.rest()).toEqual([expect.stringMatching(/FATAL.*22P05/), 'closed'])
  expect((await other.next())?.body.toString()).toContain('€')
  await expect
    .poll(() => ask(sender, "select count(*) from pg_class where relname = 'own'"), { timeout: 10_000 })
    .toContain('D 1')
})
