/** Commands at nodes that only read, or that reach no primary, name that as the cause. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { check } from '../../cluster-cli/check/check.ts'
import { ask, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { cli } from '../support/doors.ts'
import { temporaryFolder } from '../sync/nodes.ts'

const PROGRAM = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname

test('backup --follow does not wait for a witness', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('first', '--mode', 'primary')
  const witness = await start('second', '--mode', 'witness', ...following(primary))
  expect(await cli(witness, 'backup', temporaryFolder(), '--follow')).toMatchObject({
    code: 1,
    err: expect.stringContaining('is a witness'),
  })
})

test('at a read replica, with its primary and without', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('first', '--mode', 'primary')
  const reading = await start(
    'second',
    '--mode',
    'read-replica',
    ...following(primary),
    '-c',
    'alopex.cluster_timeout=2s',
  )
  await ask(primary, "select alopex_enable('ledger'); create table t as select 1 as n")
  await untilAnswer(reading, 'table t', [[1]])
  const at = { host: '127.0.0.1', port: reading.port, user: 'postgres', database: 'postgres' }
  const found = []
  for await (const { anomalies } of check(at, 1, new AbortController().signal)) found.push(anomalies)
  expect(found.slice(0, 3)).toEqual([[], [], []])

  await primary.kill()
  const folder = temporaryFolder()
  const run = (...args: string[]) => cli(reading, ...args, '-d', 'postgres')
  const said = (...args: string[]): (() => string) => {
    const child = spawn(process.execPath, [PROGRAM, ...args, '-h', '127.0.0.1', '-p', `${reading.port}`])
    onTestFinished(() => void child.kill('SIGKILL'))
    let text = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (more) => (text += more))
    return () => text
  }
  const [exported, whole, tipped] = await Promise.all([
    run('export', '--table', 't', '--to', join(folder, 't.csv')),
    run('verify', '--ledger'),
    run('verify', '--tip', 'f'.repeat(64)),
  ])
  expect(exported).toMatchObject({ code: 0, err: expect.stringContaining('may lack commits') })
  expect(whole).toMatchObject({ code: 0, out: expect.stringContaining('There may be more') })
  expect(tipped).toMatchObject({ code: 1, err: expect.stringContaining('may be that of a later record') })
  await expect
    .poll(said('backup', join(folder, 'backups'), '--follow'))
    .toMatch(/going to its primary\n.*waiting for the/s)

  process.kill(reading.pid, 'SIGSTOP')
  await expect.poll(said('token', 'list')).toContain('does not answer. Still waiting')
  process.kill(reading.pid, 'SIGCONT')
})

test('a replica that has lost its primary exports what it has', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('first', '--mode', 'primary')
  const replica = await start('second', '--mode', 'replica', ...following(primary), '-c', 'alopex.cluster_timeout=2s')
  await ask(primary, 'create table t as select 1 as n')
  await untilAnswer(replica, 'table t', [[1]])
  await primary.kill()
  expect(await cli(replica, 'export', '--to', join(temporaryFolder(), 'all.csv'), '-d', 'postgres')).toMatchObject({
    code: 0,
    out: expect.stringContaining('1 row of 1 table'),
    err: expect.stringContaining('may lack commits'),
  })
})
