/** Commands against nodes that are gone, silent, or lose their coordinator. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { firstAnswering, overFailovers } from '../../cluster-cli/distributed/reach.ts'
import { freePort } from '../support/server.ts'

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
