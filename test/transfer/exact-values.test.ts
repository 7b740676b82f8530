/** Values and tables that a file format has no place for still come back unchanged. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { withClient } from '../../server/transfer/place.ts'
import { QUIET } from '../../server/transfer/progress.ts'

const TABLES = String.raw`
  CREATE TYPE public.pair AS (a jsonb, b int[]);
  CREATE TABLE public.odd (r int, a json, b jsonb, c int[], d int[], e numeric(6,2), f json, g jsonb[], h public.pair,
    i char(2)[], j timestamp, usual jsonb, embedding vector(2));
  INSERT INTO public.odd VALUES
    (1, 'null', 'null', '[0:1]={1,2}', '{{1},{2}}', 'NaN', e'{\n"a": 1} ', '{"[1]",2}', '(null,{1})', '[2:2]={ab}', '294276-01-01', '{"a": 1}', '[1,2]'),
    (2, '"null"', NULL, '{}', NULL, 1.5, NULL, NULL, '(,)', NULL, NULL, '"text"', NULL);
  CREATE TABLE public.bare ();
  INSERT INTO public.bare DEFAULT VALUES`
const ROWS = 'SELECT odd::text FROM public.odd UNION ALL SELECT count(*)::text FROM public.bare ORDER BY 1'

test.each(['parquet', 'csv', 'jsonl'])('through %s', { timeout: 60_000 }, async (format) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-exact-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const to = join(folder, `export.${format}`)
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query(TABLES)
    const { rows } = await client.query(ROWS)
    expect(await exportTables(client, { to }, QUIET)).toEqual({ tables: 2, rows: 3 })
    await client.query('DROP TABLE public.odd, public.bare; DROP TYPE public.pair')
    expect(await importTables(client, { from: to }, QUIET)).toEqual({ tables: 2, rows: 3 })
    expect((await client.query(ROWS)).rows).toEqual(rows)
  })
  if (format === 'jsonl') expect(readFileSync(join(to, 'odd.jsonl'), 'utf8')).toContain('"usual":{"a": 1}')
})

test('dates, in rows and in defaults, do not depend on the style of the session that exports them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-exact-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const to = join(folder, 'export')
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query(`CREATE TABLE public.days (day date DEFAULT '2020-02-01'); CREATE TABLE public.other (n int);
      INSERT INTO public.days VALUES ('2020-04-03'); SET DateStyle = 'SQL, DMY'`)
    await exportTables(client, { to, format: 'csv' }, QUIET)
    await client.query(`DROP TABLE public.days, public.other; SET DateStyle = 'ISO, MDY'`)
    await importTables(client, { from: to }, QUIET)
    await client.query('INSERT INTO public.days DEFAULT VALUES')
    const { rows } = await client.query('SELECT day::text FROM public.days ORDER BY 1')
    expect(rows).toEqual([{ day: '2020-02-01' }, { day: '2020-04-03' }])
  })
}, 60_000)
