/** In a store that is restored to a moment, no sequence is behind its rows: whatever became of it later, and whenever it was copied. */
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { followServer } from '../../cluster-cli/backup/follow.ts'
import { verifyBackup } from '../../cluster-cli/backup/restore.ts'
import { restoreAt } from '../../cluster-cli/backup/restore-at.ts'
import { readSources } from '../../cluster-cli/backup/sources.ts'
import { takeBackup } from '../../cluster-cli/backup/take.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { ask, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

const copier = ({ host, port }: TestServer) => ({ host, port, user: 'copier', database: 'postgres' })
const insert = (table: string) => `insert into ${table} select from generate_series(1, 100)`

async function moment(): Promise<Date> {
  await setTimeout(5)
  return await setTimeout(5, new Date())
}

async function startFollowed(...tables: string[]) {
  const start = nodeStarter()
  const server = await start('first')
  const archive = new Archive(join(dirname(server.folder), 'backups'))
  await ask(server, 'create role copier replication')
  for (const table of tables) await ask(server, `create table ${table} (id serial primary key)`)
  /** Gives a time after `work`, once the changes reach it and the copy has stopped. */
  async function follow(work?: () => Promise<unknown>): Promise<Date> {
    await ask(server, 'alter role copier login')
    const said: string[] = []
    const ended = followServer(archive, copier(server), (line) => said.push(line)).catch((error) => error)
    await expect.poll(() => said.at(-1)).toMatch(/^every commit/)
    await work?.()
    const time = await moment()
    await ask(server, 'alter role copier nologin')
    const reach = async () => millisecondsOf((await verifyBackup(archive, undefined)).reach ?? timestamp(0))
    await expect.poll(reach).toBeGreaterThan(time.getTime())
    await ask(server, "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'copier'")
    expect(await ended).toMatchObject({ code: '28000' })
    return time
  }
  async function restored(name: string, time: Date): Promise<TestServer> {
    await restoreAt(archive, time.toISOString(), join(dirname(server.folder), name))
    return await start(name)
  }
  return { start, server, archive, follow, restored }
}

const lead = (server: TestServer, table: string) =>
  ask(server, `select max(id), nextval('${table}_id_seq') > max(id) from ${table}`)

test('one that was dropped, restarted or set back while the copy was away', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const tables = ['dropped', 'restarted', 'set_back']
  const { server, follow, restored } = await startFollowed(...tables)
  await follow()
  for (const table of tables) await ask(server, insert(table))
  const time = await moment()
  await ask(server, 'drop table dropped; truncate restarted restart identity')
  await ask(server, "select setval('set_back_id_seq', 50), setval('set_back_id_seq', 7)")
  const end = await follow()

  const before = await restored('before', time)
  for (const table of tables) expect(await lead(before, table), table).toEqual([[100, true]])
  const next = "select nextval('restarted_id_seq')::int, nextval('set_back_id_seq')::int"
  expect(await ask(await restored('after', end), next)).toEqual([[1, 8]])
})

test('of a server that has grown into a cluster, and counts as that', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { start, server, archive, follow, restored } = await startFollowed('t')
  await follow()
  const replica = await start('second', '--mode', 'replica', ...following(server))
  await takeBackup(archive, { ...copier(replica), user: 'postgres' })
  const time = await follow(() => ask(server, insert('t')))
  expect((await readSources(archive)).sources).toHaveLength(1)
  expect(await lead(await restored('restored', time), 't')).toEqual([[100, true]])
})
