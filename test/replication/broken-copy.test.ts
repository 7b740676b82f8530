/** A newcomer whose connection ends in the middle of its first copy, as when the primary changes. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { ask, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

test('it tries again by itself', { timeout: LIMIT_MS }, async () => {
  const startNode = nodeStarter()
  const primary = await startNode('first', '--mode', 'primary')
  await ask(primary, 'create table kept as select 7 as n')
  let cuts = 2
  const relay = createServer((near) => {
    const far = connect(primary.port, '127.0.0.1')
    for (const socket of [near, far]) socket.on('error', () => {})
    near.on('close', () => far.destroy())
    far.pipe(near)
    near.on('data', (bytes) => {
      if (!bytes.includes('alopex_backup_begin') || cuts === 0) return void far.write(bytes)
      cuts--
      near.destroy()
    })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void relay.close())
  await once(relay, 'listening')
  const seed = `127.0.0.1:${(relay.address() as AddressInfo).port}`
  const newcomer = await startNode('second', '--mode', 'replica', '--primary', seed)
  expect(cuts).toBe(0)
  await untilAnswer(newcomer, 'select n from kept', [[7]])
})
