/** Tables that are named without their schema, in a database with a search_path of its own. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { importText } from '../../cluster-cli/transfer/import-text.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { withClient } from '../../server/transfer/place.ts'
import { QUIET } from '../../server/transfer/progress.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })
const folder = mkdtempSync(join(tmpdir(), 'alopex-path-'))
const where = { folder: join(folder, 'data'), database: 'alopex' }
const WARNING = 'public.items is taken, though your search_path means app.items: give --table with the schema'

let db: Database
beforeAll(async () => {
  db = await Database.open(Config.default().path(where.folder))
  await db.execute(`CREATE SCHEMA app; ALTER DATABASE alopex SET search_path = app, public;
    CREATE TABLE public.items AS SELECT 5 AS id; CREATE TABLE public.other ()`)
  writeFileSync(join(folder, 'items.csv'), 'id\n5\n')
  writeFileSync(join(folder, 'items.jsonl'), '{"id":5}\n')
  await db.execute(`COPY public.items TO '${join(folder, 'items.parquet')}' (FORMAT parquet)`)
  await exported('exported.parquet', ['public.items'])
  await exported('folder.csv', ['public.items', 'public.other'])
})
beforeEach(async () => {
  await db.execute('DROP TABLE IF EXISTS public.items, app.items; CREATE TABLE app.items (id int)')
})
afterAll(async () => {
  await db.close()
  rmSync(folder, { recursive: true, force: true })
})

const exported = (to: string, tables: readonly string[]) =>
  withClient(where, (client) => exportTables(client, { to: join(folder, to), tables }, QUIET))

/** Gives the warnings. */
async function imported(file: string, options: { table?: string; append?: true }): Promise<readonly string[]> {
  const from = join(folder, file)
  if (file !== 'items.csv')
    return (await withClient(where, (client) => importTables(client, { from, ...options }, QUIET))).warnings ?? []
  const written = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write').mockReturnValue(true))
  onTestFinished(() => void vi.restoreAllMocks())
  written[1]!.mockClear()
  await importText(from, where, { ...options, yes: true })
  return written[1]!.mock.calls.flatMap(([text]) => /^warning: (.*)/.exec(String(text))?.[1] ?? [])
}

const counts = (): Promise<number[]> =>
  Promise.all(
    ['public', 'app'].map(async (schema) => {
      const [found] = await db.query<{ is: boolean }>(`SELECT to_regclass('${schema}.items') IS NOT NULL AS is`)
      return found!.is ? (await db.query(`TABLE ${schema}.items`)).length : NONE
    }),
  )
const NONE = -1

const PLAIN = ['items.csv', 'items.jsonl', 'items.parquet']
const ALL = [...PLAIN, 'exported.parquet', 'folder.csv']

test.each(ALL)("%s is appended to the search_path's table where public has none", async (file) => {
  expect(await imported(file, { table: 'items', append: true })).toEqual([])
  expect(await counts()).toEqual([NONE, 1])
})

test.each(ALL)("%s is still appended to public's table, with a warning", async (file) => {
  await db.execute('CREATE TABLE public.items (id int)')
  expect(await imported(file, { table: 'items', append: true })).toEqual([WARNING])
  expect(await imported(file, { table: 'public.items', append: true })).toEqual([])
  expect(await counts()).toEqual([2, 0])
})

test.each(PLAIN)('%s names the table itself, and without --append still makes it in public', async (file) => {
  expect(await imported(file, { append: true })).toEqual([])
  expect(await imported(file, {})).toEqual([WARNING])
  expect(await counts()).toEqual([1, 1])
})

test('an export takes the table that it always took, and warns', async () => {
  expect((await exported('out.csv', ['items'])).warnings).toBeUndefined()
  await db.execute('CREATE TABLE public.items AS SELECT 99 AS id')
  expect((await exported('out.csv', ['items'])).warnings).toEqual([WARNING])
  expect(readFileSync(join(folder, 'out.csv'), 'utf8')).toContain('99')
  expect((await exported('out.csv', ['public.items'])).warnings).toBeUndefined()
})
