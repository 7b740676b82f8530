/** What a commit changed, told as SQL: also of tables whose names would end a comment. */
import { expect, test } from 'vitest'
import { changedRowReader } from '../../sql/embedded/changed-rows.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { catalogKey } from '../../storage/keys/map.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { openEmbedded } from '../session/embedded.ts'

test('a name with line ends stays in its comment', async () => {
  const engine = openMemoryEngine()
  const embedded = await openEmbedded(undefined, undefined, engine)
  await embedded.ask('create table "two\r\nlines; --" ()')
  const table = /\d{5,}/.exec(await embedded.ask(`select oid from pg_class where relname like 'two%'`))![0]
  const database = /\d+/.exec(await embedded.ask(`select oid from pg_database where datname = 'postgres'`))![0]
  await embedded.close()
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  const read = await changedRowReader(kv, () => undefined)
  const key = catalogKey(Number(database), 1259, Number(table))
  expect(read({ key, at: timestamp(1), value: Buffer.from('{}') })?.sql).toBe(
    '-- public."two lines; --" was created, altered, emptied or dropped',
  )
  const role = Buffer.from('{"name":"Clerk"}')
  expect(read({ key: catalogKey(0, 1260, 17_000), at: timestamp(1), value: role })?.relation).toBe('role "Clerk"')
  await kv.close()
})
