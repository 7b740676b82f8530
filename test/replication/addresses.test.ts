import { expect, test } from 'vitest'
import { addressOf } from '../../cluster-cli/replication/replication.ts'

test('commands reach a node by an IPv6 address in alopex_nodes', () => {
  expect(addressOf('[::1]:5433')).toEqual({ host: '::1', port: 5433 })
  expect(addressOf('db1:5432')).toEqual({ host: 'db1', port: 5432 })
})
