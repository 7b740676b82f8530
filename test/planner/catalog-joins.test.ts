/** ORMs join pg_class with information_schema once for each table: that must not read the columns of all tables. */
import { expect, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

test("a table's name reaches information_schema from pg_class, and back", async () => {
  const server = await openMemory()
  const session = await server.connect()
  await runScript(session, 'create table wanted (a int, b int);\ncreate table other (c int);\n')
  for (const [join, asked] of [
    ['join', 'c.relname'],
    ['left join', 'c.relname'],
    ['join', 's.table_name'],
  ]) {
    const query = `select column_name from pg_class c ${join} information_schema.columns s on c.relname = s.table_name where ${asked} = 'wanted' order by 1;\n`
    expect(await runScript(session, query)).toMatch(/\ncolumn_name\na\nb\n$/)
    expect((await runScript(session, `explain ${query}`)).match(/'wanted'::name/g)).toHaveLength(2)
  }
  await session.close()
  await server.close()
})
