/** The primary dies while its replica is far behind, and only a witness may have what that has missed. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canMount, mountDisk, unmountDisk } from '../check/disks.ts'
import { ask, following, LIMIT_MS, nodeStarter, primaryOf, untilAnswer, waitForReplicas } from '../support/cluster.ts'
import { cli } from '../support/doors.ts'

async function replicaThatMissed(megabytes: number) {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await ask(first, 'create table t (note text)')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await start('witness', '--mode', 'witness', ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await waitForReplicas(first, '100ms')
  await second.kill()
  for (let left = megabytes; left > 0; left -= 10)
    await ask(first, "insert into t select repeat('x', 100000) from generate_series(1, 100)")
  await first.kill()
  await second.start()
  return second
}

test('it gives more than other nodes keep', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const second = await primaryOf([await replicaThatMissed(90)])
  expect(await ask(second, 'select count(*)::int from t')).toEqual([[900]])
})

test('beyond what it keeps, a person can decide', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const second = await replicaThatMissed(560)
  await expect.poll(() => second.said, { timeout: LIMIT_MS }).toContain('has missed more than the witness keeps')
  await cli(second, 'replication', 'promote', '--force')
  expect(await ask(second, "insert into t values ('new') returning note")).toEqual([['new']])
})

test('it does not follow a removed replica that is promoted', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await start('witness', '--mode', 'witness', ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
  const removed = await start('removed', '--mode', 'replica', ...following(first))
  await removed.kill()
  await ask(first, "select alopex_node_remove('removed')")
  // They would tell it.
  for (const { pid } of [first, second]) process.kill(pid, 'SIGSTOP')
  await removed.start()
  expect(await cli(removed, 'replication', 'promote', '--force')).toMatchObject({ code: 0 })
  for (const { pid } of [first, second]) process.kill(pid, 'SIGCONT')
  expect(await ask(removed, 'select pg_is_in_recovery()')).toEqual([[false]])
  const primary = await primaryOf([first, second])
  await ask(primary, 'create table t as select 1')
  await primary.kill()
  expect(await ask(await primaryOf([primary === first ? second : first]), 'table t')).toEqual([[1]])
})

test('it gets its room back once the replica has what filled it, even after it has had to leave', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async ({ skip }) => {
  const disk = mkdtempSync(join(tmpdir(), 'alopex-witness-'))
  onTestFinished(() => {
    unmountDisk(disk)
    rmSync(disk, { recursive: true })
  })
  if (!canMount(disk)) skip()
  mountDisk(disk, 50)
  const data = join(disk, 'data')
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await ask(first, 'create table t (note text)')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const witness = await start('witness', '--mode', 'witness', '--data', data, ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await waitForReplicas(first, '100ms')
  await second.kill()
  await ask(first, 'create extension pgcrypto')
  // It comes too quickly for the primary to hear that room is short: the witness leaves, and takes the majority along.
  await expect(
    ask(first, 'insert into t select gen_random_bytes(1000)::text from generate_series(1, 35000)'),
  ).rejects.toThrow()
  await expect.poll(() => witness.said).toContain('takes no part in its cluster for now')

  await second.start()
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where lag_bytes = 0', [[2]])
  const stored = () => readdirSync(data).filter((name) => /\.(sst|log)$/.test(name))
  const sizeOf = (name: string) => statSync(join(data, name), { throwIfNoEntry: false })?.size ?? 0
  await expect.poll(() => stored().reduce((sum, name) => sum + sizeOf(name), 0)).toBeLessThan(16 << 20)
  await first.kill()
  await untilAnswer(await primaryOf([second]), "insert into t values ('new') returning note", [['new']])
})
