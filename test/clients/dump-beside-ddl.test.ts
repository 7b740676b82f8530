/** pg_dump takes its snapshot before its locks. What is rewritten in between must not be an empty table in a dump that succeeds. */
import { expect, test } from 'vitest'
import { ask, connect, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { program } from '../support/doors.ts'
import { clientProgram } from '../support/server.ts'

test('a dump that has waited for a rewrite fails, and the next one has the rows', { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('alone')
  await ask(server, "create table counts (name text primary key, n int); insert into counts values ('wren', 7)")
  const dump = () =>
    program(clientProgram('pg_dump')!, ['-h', server.host, '-p', `${server.port}`, '-U', 'postgres', 'postgres'])
  const altering = await connect(server)
  await altering.query('begin; alter table counts alter n type bigint')
  const overtaken = dump()
  await untilAnswer(server, 'select count(*)::int from pg_locks where not granted', [[1]])
  await altering.query('commit')
  expect(await overtaken).toMatchObject({ code: 1, err: expect.stringContaining('concurrent rewrite of "counts"') })
  expect(await dump()).toMatchObject({ code: 0, out: expect.stringContaining('wren\t7') })
})
