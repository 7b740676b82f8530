/** A table read as a queue: whoever takes what lies below a snapshot's xmin, and goes on from there, misses no row. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Session } from '../../sql/session/session.ts'
import { type Open, openMemory, runScript } from '../ddl/run.ts'

let server: Open
let [writer, other, reader] = [] as unknown as [Session, Session, Session]

beforeAll(async () => {
  server = await openMemory()
  ;[writer, other, reader] = [await server.connect(), await server.connect(), await server.connect()]
  await runScript(writer, 'create table queue (item text, number xid8 default pg_current_xact_id());\n')
})
afterAll(async () => {
  for (const session of [writer, other, reader]) await session.close()
  await server.close()
})

/** The rows of one query, a line each. */
async function rows(session: Session, query: string): Promise<string[]> {
  const [, , ...lines] = (await runScript(session, `${query};\n`)).trimEnd().split('\n')
  return lines
}
const READY = 'select item from queue where number < pg_snapshot_xmin(pg_current_snapshot()) order by item'

test('rows of a transaction that began earlier hold back later ones', async () => {
  await runScript(writer, "begin;\ninsert into queue values ('a');\n")
  await runScript(other, "insert into queue values ('b');\n")
  expect(await rows(reader, 'select item from queue')).toEqual(['b'])
  expect(await rows(reader, READY)).toEqual([])
  await runScript(writer, 'commit;\n')
  expect(await rows(reader, READY)).toEqual(['a', 'b'])
})

test('a snapshot that is kept does not see what commits meanwhile', async () => {
  await runScript(reader, 'begin isolation level repeatable read;\nselect 1;\n')
  const [id] = await rows(other, "insert into queue values ('c') returning number")
  const seen = `select pg_visible_in_snapshot('${id}', pg_current_snapshot()), pg_xact_status('${id}')`
  expect(await rows(reader, seen)).toEqual(['f|committed'])
  await runScript(reader, 'commit;\n')
  expect(await rows(reader, seen)).toEqual(['t|committed'])
})

test('a snapshot that is kept reads the same after thousands of transactions', async () => {
  await runScript(writer, "begin;\ninsert into queue values ('d');\n")
  await runScript(other, "insert into queue values ('e');\n")
  await runScript(reader, 'begin isolation level repeatable read;\n')
  const before = await rows(reader, 'select pg_current_snapshot()')
  await runScript(writer, 'commit;\n')
  await runScript(
    other,
    `${"insert into queue values ('f');\n".repeat(2500)}begin;\nselect txid_current();\nrollback;\n`,
  )
  expect(await rows(reader, 'select pg_current_snapshot()')).toEqual(before)
  await runScript(reader, 'commit;\n')
})

test('the end of a transaction can be asked for', async () => {
  await runScript(writer, 'begin;\n')
  const [id] = await rows(writer, 'select txid_current()')
  const ask = `select txid_status(${id})`
  expect(await rows(other, ask)).toEqual(['in progress'])
  await runScript(writer, 'rollback;\n')
  expect(await rows(other, ask)).toEqual(['aborted'])
  expect(await runScript(other, 'select txid_status(99999999999);\n')).toContain(
    'ERROR:  22023: transaction ID 99999999999 is in the future',
  )
})

test('a reader holds nothing back, and its first write comes behind what it has seen', async () => {
  await runScript(writer, 'truncate queue;\nbegin;\ntable queue;\n')
  await runScript(other, "insert into queue values ('cause');\n")
  expect(await rows(reader, READY)).toEqual(['cause'])
  await runScript(writer, "insert into queue values ('effect');\ncommit;\n")
  const inOrder = 'select item, xmin = number::xid from queue order by number'
  expect(await rows(reader, inOrder)).toEqual(['cause|t', 'effect|t'])
})

test('an insert that waits before its first write has a number in pg_locks', async () => {
  await runScript(writer, 'create table wanted (id int primary key);\nbegin;\ninsert into wanted values (1);\n')
  const waiting = runScript(other, 'insert into wanted values (1) on conflict do nothing;\n')
  await expect.poll(() => rows(reader, 'select count(*) from pg_locks where not granted')).toEqual(['1'])
  const unnumbered = await rows(reader, "select count(*) from pg_locks where transactionid = '0'")
  await runScript(writer, 'commit;\n')
  await waiting
  expect(unnumbered).toEqual(['0'])
})
