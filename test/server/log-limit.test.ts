/** max_wal_size, of a real process. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { sql } from '../support/doors.ts'

test('a log that has grown past max_wal_size is written to data files', { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('alone', '-c', 'max_wal_size=2MB')
  const [[folder]] = (await sql(server, 'show data_directory')) as [[string]]
  const bytesOf = (ending: string): number =>
    readdirSync(folder)
      .filter((name) => name.endsWith(ending))
      .reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0)
  await sql(server, 'create table t (id int primary key, body text)')
  await sql(
    server,
    `do $$ begin for i in 1 .. 60 loop insert into t values (i, repeat('x', 100000)); commit; end loop; end $$`,
  )
  await expect.poll(() => bytesOf('.log')).toBeLessThanOrEqual(2 << 20)
  expect(bytesOf('.sst')).toBeGreaterThan(3 << 20)
  await server.kill()
  await server.start()
  expect(await sql(server, 'select sum(length(body))::int from t')).toEqual([[6_000_000]])
})
