/** The other ways to the shape of a cluster: ALTER CLUSTER, the commands of alopex-cluster, and --consistency. */
import { expect, onTestFinished, test } from 'vitest'
import { parse, parserReady } from '../../sql/parser/parser.ts'
import { LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { http, program, sql, urlOf } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const CLUSTER = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
const command = async (at: TestServer, ...args: string[]): Promise<string> => {
  const { out, err } = await program(process.execPath, [CLUSTER, ...args, '-h', at.host, '-p', String(at.port)])
  return out + err
}
const status = async (at: TestServer) => (await http(at, 'GET /v1/cluster/status')).json

test('ALTER CLUSTER is the call of a function', async () => {
  await parserReady
  const read = async (text: string): Promise<string> => {
    try {
      return (await parse(text))[0]!.text.replace('SELECT pg_catalog.', '')
    } catch (error) {
      const { code, message, fields } = error as { code: string; message: string; fields: { position?: number } }
      return `${code} ${message} ${fields.position ?? ''}`.trim()
    }
  }
  const said = {
    "alter cluster add replica 'http://a''b'": "alopex_divide('http://a''b', '')",
    "/* é */ ALTER -- x\n CLUSTER ADD REPLICA 'u' TOKEN E'\\'t';;": "alopex_divide('u', E'\\'t')",
    'alter cluster drop replica "It\'s"""': `alopex_node_remove('It''s"')`,
    'alter cluster set consistency to AP': "alopex_set_consistency('ap', '')",
    "alter cluster set consistency='cp', quorum = all": "alopex_set_consistency('cp', 'all')",
    'alter cluster': '42601 syntax error at end of input 14',
    "alter cluster add replica 'é' x": '42601 syntax error at or near "x" 31',
    "alter cluster add replica 'u": `42601 syntax error at or near "'" 27`,
    'select 1; alter cluster set consistency = cp': '25001 ALTER CLUSTER cannot run together with other statements',
    'drop cluster': '42601 syntax error at or near "cluster" 6',
  }
  for (const [text, answer] of Object.entries(said)) expect(await read(text)).toBe(answer)
})

test('a cluster is made by SQL and by commands, and switches as it was configured', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const [a, b, nameless] = await Promise.all([
    start('a', '--consistency', 'ap', '--consistency-nodes', '3'),
    start('b'),
    startAlopex(),
  ])
  onTestFinished(() => nameless.dispose())
  await sql(a, `select alopex_enable('kv'); create role app login`)
  const adding = `alter cluster add replica '${urlOf(nameless)}'`
  await expect(sql(a, adding, { user: 'app' })).rejects.toMatchObject({ code: '42501' })
  const id = JSON.parse((await sql(a, adding))[0]![0] as string).replica_agent_id
  expect(id).toMatch(/^[\da-f]{8}$/)
  expect(await status(nameless)).toMatchObject({ agent_id: id, consistency: 'cp' })
  expect(await command(nameless, 'divide', urlOf(b))).toMatch(/^b at \S+ is a replica: \d+ blocks pushed\n$/)
  for (const at of [a, b, nameless]) await expect.poll(() => command(at, 'consistency')).toBe('ap\n')
  await expect.poll(async () => (await http(nameless, 'GET /route?key=k')).json.shard).toBe(id)

  expect((await http(a, 'POST /v1/ledger', { payload_b64: 'AQ==' })).json.error.hint).toContain(
    `alopex_enable('ledger')`,
  )

  await expect.poll(() => command(b, 'consistency', 'cp', '--quorum', 'majority')).toMatch(/becomes cp; it was ap/)
  await expect.poll(() => sql(a, `select from alopex_nodes where state = 'streaming'`).catch(() => [])).toHaveLength(2)
  await Promise.all([a.kill(), nameless.kill()])
  await Promise.all([a.start(), nameless.start()])
  expect(await status(nameless)).toMatchObject({ agent_id: id, consistency: 'cp', quorum: 'majority' })
  await expect.poll(() => command(a, 'remove', 'nobody')).toContain('there is no node named "nobody"')
  await expect.poll(() => sql(a, 'alter cluster set consistency = cp').catch(() => [])).toHaveLength(1)
  await expect.poll(() => status(a)).toMatchObject({ consistency: 'cp', quorum: 'all' })
})
