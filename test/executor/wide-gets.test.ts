/** Rows that are fetched by their keys come in batches of a bounded size, however wide they are. */
import { expect, test, vi } from 'vitest'
import type { Backend } from '../../sql/session/backend.ts'
import { openMemory, runScript } from '../ddl/run.ts'

test('through an index, and by a list of keys', async () => {
  const server = await openMemory()
  const session = await server.connect()
  await runScript(
    session,
    `create table files (id int primary key, place int, body text);
insert into files select g, g * 37 % 701, repeat('x', 150000) from generate_series(1, 700) g;
create index on files (place);
set enable_seqscan = off;
set enable_sort = off;`,
  )
  const gets = vi.spyOn(Object.getPrototypeOf((session as unknown as Backend).transaction.ensure()), 'getMany')
  for (const rows of ['order by place', 'where id = any (array(select generate_series(1, 700)))']) {
    gets.mockClear()
    const answer = await runScript(
      session,
      `select sum(length(body)) from (select body from files ${rows} offset 0) f;`,
    )
    expect(answer).toContain('105000000')
    expect(gets).toHaveBeenCalled()
    expect(Math.max(...gets.mock.results.map(({ value }) => value.bytes))).toBeLessThan(40 << 20)
  }
  gets.mockRestore()
  await session.close()
  await server.close()
})
