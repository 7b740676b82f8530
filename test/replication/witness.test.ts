/** The primary dies while its replica is far behind, and only a witness may have what that has missed. */
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, statfsSync } from 'node:fs'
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

test('it gives more than other nodes keep', { timeout: LIMIT_MS }, async () => {
  const second = await primaryOf([await replicaThatMissed(90)])
  expect(await ask(second, 'select count(*)::int from t')).toEqual([[900]])
})

test('beyond what it keeps, a person can decide', { timeout: LIMIT_MS }, async () => {
  const second = await replicaThatMissed(560)
  await expect.poll(() => second.said, { timeout: LIMIT_MS }).toContain('has missed more than the witness keeps')
  await cli(second, 'replication', 'promote', '--force')
  expect(await ask(second, "insert into t values ('new') returning note")).toEqual([['new']])
})

test('it does not follow a removed replica that is promoted', { timeout: LIMIT_MS }, async () => {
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

test('it gets its room back once the replica has what filled it', { timeout: LIMIT_MS }, async ({ skip }) => {
  const disk = mkdtempSync(join(tmpdir(), 'alopex-witness-'))
  onTestFinished(() => {
    unmountDisk(disk)
    rmSync(disk, { recursive: true })
  })
  if (!canMount(disk)) skip()
  mountDisk(disk, 100)
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await ask(first, 'create table t (note text)')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await start('witness', '--mode', 'witness', '--data', join(disk, 'data'), ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await waitForReplicas(first, '100ms')
  await second.kill()
  const isShort = () => statfsSync(disk).bavail * statfsSync(disk).bsize < 16 << 20
  const noise = randomBytes(500_000).toString('base64')
  for (let refusal: unknown; !isShort() || refusal !== '53100'; )
    refusal = await ask(first, `insert into t values ('${noise}')`).catch(({ code }) => code)

  await second.start()
  await expect.poll(() => statfsSync(disk).bavail * statfsSync(disk).bsize).toBeGreaterThan(32 << 20)
  await first.kill()
  await untilAnswer(await primaryOf([second]), "insert into t values ('new') returning note", [['new']])
})
