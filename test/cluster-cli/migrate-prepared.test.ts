/** A prepared transaction bars a switch, and the source's clients do not suffer for it. */
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { migrate } from '../../cluster-cli/migrate/migrate.ts'
import { ask, LIMIT_MS, nodeStarter } from '../support/cluster.ts'

test('a switch that is refused ends no session, and goes through later', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const [source, target] = await Promise.all([start('source', '-c', 'max_prepared_transactions=1'), start('target')])
  const at = (port: number) => ({ host: '127.0.0.1', port, user: 'postgres', database: 'postgres' })
  const [from, to] = [at(source.port), at(target.port)]
  const { signal } = new AbortController()
  const move = () => migrate({ goal: 'switch', from, to, address: 'new:5432', isAnew: false, signal, say: () => {} })
  await ask(source, 'create table t (id int primary key)')
  const client = new pg.Client(from)
  const endings: string[] = []
  client.on('error', (error) => endings.push(error.message))
  await client.connect()
  onTestFinished(() => client.end())
  await client.query("begin; insert into t values (1); prepare transaction 'forgotten'")

  await expect(move()).rejects.toThrow("the prepared transaction 'forgotten' has to be ended first")
  expect(endings).toEqual([])
  await client.query("commit prepared 'forgotten'")
  await move()
  expect(await ask(target, 'table t')).toEqual([[1]])
})
