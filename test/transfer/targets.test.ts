/** What lies where an export is to go. */
import { execFileSync } from 'node:child_process'
import { lstatSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createSnapshot } from '../../cluster-cli/snapshot/snapshot.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { withClient } from '../../server/transfer/place.ts'
import { QUIET } from '../../server/transfer/progress.ts'

test('a link is followed, a mode is kept, and a pipe stays', { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-targets-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [file, link, pipe] = [join(folder, 'file'), join(folder, 'link.csv'), join(folder, 'pipe.csv')]
  writeFileSync(file, 'earlier', { mode: 0o600 })
  symlinkSync(file, link)
  execFileSync('mkfifo', [pipe])
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query('CREATE TABLE public.t AS SELECT 1 AS n')
    await exportTables(client, { to: link }, QUIET)
    symlinkSync('later', join(folder, 'ahead.csv'))
    await exportTables(client, { to: join(folder, 'ahead.csv') }, QUIET)
    await expect(exportTables(client, { to: pipe }, QUIET)).rejects.toThrow('is a pipe or a device')
  })
  for (const each of [file, join(folder, 'later')]) expect(readFileSync(each, 'utf8')).toBe('n\n1\n')
  expect([statSync(file).mode & 0o777, lstatSync(link).isSymbolicLink(), statSync(pipe).isFIFO()]).toEqual([
    0o600,
    true,
    true,
  ])
})

test('`..` behind a link leads where the system goes', { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-targets-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  mkdirSync(join(folder, 'disk/inner'), { recursive: true })
  symlinkSync('disk/inner', join(folder, 'short'))
  symlinkSync('short/../a.csv', join(folder, 'link.csv'))
  for (const name of ['a.csv', 'b.csv']) writeFileSync(join(folder, name), 'unrelated')
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query('CREATE TABLE public.t AS SELECT 1 AS n')
    for (const to of ['link.csv', 'short/../b.csv']) await exportTables(client, { to: `${folder}/${to}` }, QUIET)
    await expect(exportTables(client, { to: `${folder}/missing/../a.csv` }, QUIET)).rejects.toThrow(
      'there is no folder',
    )
  })
  const read = (path: string) => readFileSync(join(folder, path), 'utf8')
  expect(['a.csv', 'b.csv', 'disk/a.csv', 'disk/b.csv'].map(read)).toEqual([
    'unrelated',
    'unrelated',
    'n\n1\n',
    'n\n1\n',
  ])
})

test("a store's own file is not written over, and others may lie beside it", { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-targets-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  await withClient({ folder, database: 'alopex' }, async (client) => {
    await client.query('CREATE TABLE public.t AS SELECT 1 AS n')
    symlinkSync('CURRENT', join(folder, 'link.csv'))
    for (const name of ['CURRENT', 'link.csv', 'node.json', 'alopex.auto.toml'])
      await expect(exportTables(client, { to: join(folder, name) }, QUIET)).rejects.toThrow("the store's own")
    await exportTables(client, { to: join(folder, 't.csv') }, QUIET)
  })
  const request = { from: folder, out: join(folder, 'CURRENT'), database: 'alopex', tables: [] }
  await expect(createSnapshot(request)).rejects.toThrow("the store's own")
  expect(readFileSync(join(folder, 'CURRENT'), 'utf8')).toMatch(/^MANIFEST/)
})
