/** The example of shards behind a coordinator, by its command lines and curl. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LIMIT_MS } from '../support/cluster.ts'
import { kill, Project, ROOT } from '../support/project.ts'
import { freePort } from '../support/server.ts'

test('a coordinator spreads keys, and follows a shard to its replicas', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const project = new Project()
  await project.build('replication/replication.ts')
  cpSync(join(ROOT, 'docs/examples/shards'), project.folder, { recursive: true })
  const [port, ...ports] = await Promise.all([0, 1, 2, 3, 4].map(freePort))
  const [lone, first, ...replicas] = ports.map((each) => `http://127.0.0.1:${each}`)
  const shard = async (at: number, more = '') =>
    project.start(`node shard.js --port ${ports[at]} --data data${at} ${more}`, 'listens on', {
      ALOPEX_PORT: await freePort(),
    })
  const shards = await Promise.all([shard(0), shard(1, `--replicas ${replicas} --quorum 2`), shard(2), shard(3)])
  await expect(project.run('node shard.js --quorum 2')).rejects.toThrow('--quorum must be from 1 to 1')
  await expect(project.run('node coordinator.js --shards ""')).rejects.toThrow('--shards takes')
  const coordinate = () =>
    project.start(
      `node coordinator.js --port ${port} --shards ${lone},${first} --vnodes 100 --hash sha256`,
      'listens on',
    )
  const coordinator = await coordinate()
  const base = `http://localhost:${port}`
  const curl = async (words: string) => JSON.parse(await project.run(`curl -s ${words}`))
  const ts = expect.any(Number)

  expect(await project.run(`node client_example.js ${base}`)).toMatch(
    /"Frost".*\n.*\nGET \/kv greeting {"found":false}\n$/,
  )
  expect(await curl(`-X PUT "${base}/kv?key=mykey" -d "myvalue"`)).toEqual({ ok: true, ts })
  expect(await curl(`"${base}/kv?key=mykey"`)).toEqual({ found: true, value: 'myvalue', ts })
  const value = { name: 'Alice', age: 30, tags: ['a', 'b'] }
  await curl(`-X PUT "${base}/kv?key=user:123" -H "Content-Type: application/json" -d '${JSON.stringify(value)}'`)
  expect(await curl(`"${base}/kv?key=user:123"`)).toEqual({ found: true, value, ts })
  expect(await curl(`-X DELETE "${base}/kv?key=mykey"`)).toEqual({ ok: true, deleted: true })
  expect((await curl(`-H "Origin: http://elsewhere" "${base}/kv?key=user:123"`)).error.code).toBe('28000')

  const get = async (url: string) => (await fetch(url)).json() as Promise<Record<string, string>>
  const put = async (key: string, body: string) =>
    (await fetch(`${base}/kv?key=${key}`, { method: 'PUT', body })).status
  const keyOf = new Map<string, string>()
  for (let key = 0; keyOf.size < 2; key++) keyOf.set((await get(`${base}/route?key=${key}`)).shard!, `${key}`)
  const { place, shard: routed } = await curl(`"${base}/route?key=user:123"`)
  const { spans } = await curl(`${base}/ring`)
  expect([spans.length, spans.find(({ to }: { to: number }) => place <= to).node]).toEqual([201, routed])
  const large = 'x'.repeat(10 << 20)
  expect([await put(keyOf.get(lone!)!, large), await put(keyOf.get(first!)!, 'before')]).toEqual([200, 200])
  for (const [holder, key] of keyOf)
    for (const at of [lone, first]) expect((await get(`${at}/kv?key=${key}`)).found).toBe(at === holder)

  await kill(coordinator)
  await coordinate()
  expect((await get(`${base}/kv?key=${keyOf.get(lone!)}`)).value === large).toBe(true)
  const key = keyOf.get(first!)!
  await expect.poll(async () => (await get(`${base}/route?key=${key}`)).nodes).toHaveLength(3)
  const voters = `-H "Content-Type: application/json" -d '{"sql": "select from alopex_nodes where votes"}'`
  await expect.poll(async () => (await curl(`${replicas[0]}/v1/query ${voters}`)).row_count).toBe(3)
  await Promise.all([kill(shards[0]), kill(shards[1])])
  expect(await put(keyOf.get(lone!)!, '')).toBe(503)
  await expect.poll(async () => (await get(`${base}/kv?key=${key}`)).value).toBe('before')
  await expect.poll(() => put(key, 'after')).toBe(200)
  await kill(shards[2])
  await expect.poll(() => put(key, 'lost')).toBe(503)
})
