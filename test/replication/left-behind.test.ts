/** A replica that was away does not pass for a current one: neither in a backup, nor after it was removed. */
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { ask, following, LIMIT_MS, nodeStarter, primaryOf, untilAnswer } from '../support/cluster.ts'
import { cli } from '../support/doors.ts'

test('its backup says what it is, and a member tells it of its removal', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  const replica = await start(
    'replica',
    '--mode',
    'read-replica',
    ...following(primary),
    '-c',
    'alopex.cluster_timeout=3s',
  )
  // Without replicas the primary would listen for no nodes.
  const other = await start('other', '--mode', 'read-replica', ...following(primary))
  const backups = join(dirname(primary.folder), 'backups')
  const archive = new Archive(backups)
  await replica.kill()
  await ask(primary, 'create table t as select 1')
  await ask(primary, "select alopex_node_remove('replica')")
  expect(await cli(primary, 'backup', backups)).toMatchObject({ code: 0, err: '' })
  await Promise.all([primary.kill(), other.kill()])

  await replica.start()
  const taken = await cli(replica, 'backup', backups, '--keep', '1')
  expect(taken).toMatchObject({ code: 0, err: expect.stringMatching(/may lack commits.*Older backups stay/) })
  expect(await archive.names()).toHaveLength(2)
  expect((await archive.read()).backup.mayLackCommits).toBe(true)

  const refusal = () => ask(replica, 'select').catch(String)
  await primary.start()
  await expect.poll(refusal).toContain('was removed')
  await replica.kill()
  await replica.start()
  expect(await refusal()).toContain('was removed')
})

test("the backup of an async primary that was replaced does not remove its successor's", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const old = await start('old', '--mode', 'primary', '--replication', 'async')
  const next = await start('next', '--mode', 'replica', ...following(old))
  const backups = join(dirname(old.folder), 'backups')
  expect(await cli(old, 'backup', backups)).toMatchObject({ code: 0, err: '' })
  // The replica still takes it for the primary when the command begins.
  process.kill(old.pid, 'SIGSTOP')
  onTestFinished(() => old.kill())
  expect(await cli(next, 'replication', 'promote', '--force')).toMatchObject({ code: 0 })
  expect(await cli(next, 'backup', backups, '--keep', '1')).toMatchObject({ code: 0, err: '' })
  await next.kill()
  process.kill(old.pid, 'SIGCONT')
  const taken = await cli(old, 'backup', backups, '--keep', '1')
  expect(taken).toMatchObject({ code: 0, err: expect.stringMatching(/may lack commits.*Older backups stay/) })
  expect(await new Archive(backups).names()).toHaveLength(2)
})

async function three() {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await ask(a, 'create table t as select 1')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const c = await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  return { a, b, c }
}

test('the last primary still shows what it had', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b, c } = await three()
  await a.kill()
  await ask(await primaryOf([b, c]), "select alopex_node_remove('a')")
  await a.start()
  await expect.poll(() => a.said).toContain('it answers with what it had then')
  expect(await ask(a, 'table t')).toEqual([[1]])
  await expect(ask(a, 'insert into t values (2)')).rejects.toThrow('was removed')
  await expect(ask(a, 'select alopex_promote(true)')).rejects.toThrow('was removed')
})

test('a removal in an earlier history does not count', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b, c } = await three()
  await c.kill()
  await ask(a, "select alopex_node_remove('c')")
  await Promise.all([a.kill(), b.kill()])
  await c.start()
  expect(await cli(c, 'replication', 'promote', '--force')).toMatchObject({ code: 0 })
  await c.kill()
  await a.start()
  await c.start()
  expect(await ask(c, 'table t')).toEqual([[1]])
  expect(c.said).not.toContain('was removed')
})
