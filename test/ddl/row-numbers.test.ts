/** Rows without a primary key keep their ctid, and none comes twice, wherever their table's count is lost. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openFolder, runScript } from './run.ts'

test('after a restart, in a copied database, and after a TRUNCATE that is undone', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'row-numbers-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const answers = async (database: string, script: string): Promise<string> => {
    const server = await openFolder(folder)
    const session = await server.connect('postgres', database)
    const text = await runScript(session, script)
    await session.close()
    await server.close()
    return text
  }
  const check = `
select string_agg(n::text, ' '), count(distinct ctid), min(ctid) from log;
select count(*) from log a where n = (select n from log where ctid = a.ctid);
`
  const undone = await answers(
    'alopex',
    `
create table log(n int);
insert into log values (1), (2);
begin;
truncate log;
insert into log values (0);
rollback;
insert into log values (3);${check}`,
  )
  expect(undone).toMatch(/\n1 2 3\|3\|\(0,1\)\n.*\ncount\n3\n/)
  await answers('postgres', 'create database copied template alopex;\n')
  for (const database of ['alopex', 'copied'])
    expect(await answers(database, `insert into log values (4);${check}`)).toMatch(
      /\n1 2 3 4\|4\|\(0,1\)\n.*\ncount\n4\n/,
    )
})
