/** Commands against nodes that are gone, silent, or lose their coordinator. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { firstAnswering, overFailovers } from '../../cluster-cli/distributed/reach.ts'
import { LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { program } from '../support/doors.ts'
import { freePort } from '../support/server.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname

test('a silent node is named after its last turn, and is not taken for one that does not run', async () => {
  const silent = createServer((socket) => socket.resume().on('error', () => {})).listen(0, '127.0.0.1')
  onTestFinished(() => void silent.close())
  await once(silent, 'listening')
  const frozen = { host: '127.0.0.1', port: (silent.address() as AddressInfo).port, user: 'postgres' }
  const dead = { ...frozen, port: await freePort() }
  const noneRuns = new Error('none runs')
  await expect(firstAnswering([frozen, dead], noneRuns, [20, 40])).rejects.toThrow(
    `no answer from 127.0.0.1:${frozen.port}`,
  )
  await expect(firstAnswering([dead], noneRuns)).rejects.toBe(noneRuns)
})

test('only work whose session has ended is done again', async () => {
  const codes = ['57P01', '42P01', '57P01']
  const work = () => Promise.reject(Object.assign(new Error('failed'), { code: codes.shift() }))
  await expect(overFailovers(work)).rejects.toMatchObject({ code: '42P01' })
  expect(codes).toHaveLength(1)
})

test("another server on a node's port is not taken for it", { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const servers = await Promise.all([
    start('node1', '--mode', 'cluster'),
    start('drill', '--mode', 'cluster'),
    start('alone'),
  ])
  const folder = dirname(servers[0].folder)
  const answers = []
  for (const { port } of servers) {
    writeFileSync(join(folder, 'cluster.json'), JSON.stringify({ nodes: [{ name: 'node1', port, clusterPort: 0 }] }))
    answers.push(await program(process.execPath, [COMMAND, 'status', '--data', folder]))
  }
  writeFileSync(join(folder, 'cluster.json'), JSON.stringify({ nodes: [{ name: 'unmounted', port: servers[1].port }] }))
  answers.push(await program(process.execPath, [COMMAND, 'status', '--data', folder]))
  const refused = { code: 1, err: expect.stringContaining('is another server') }
  expect(answers).toMatchObject([{ code: 0 }, refused, refused, refused])
})
