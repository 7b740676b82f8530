/** The library's sessions take PGOPTIONS as those of a driver do. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Database } from '../../server/library/alopex.ts'

test('PGOPTIONS gives settings', async () => {
  vi.stubEnv('PGOPTIONS', '-c statement_timeout=50s')
  const folder = mkdtempSync(join(tmpdir(), 'alopex-environment-'))
  const db = await Database.open(join(folder, 'data'))
  onTestFinished(async () => {
    await db.close()
    rmSync(folder, { recursive: true })
  })
  expect(await db.query('SHOW statement_timeout')).toEqual([{ statement_timeout: '50s' }])
})

test('a live query outlasts idle_session_timeout', async () => {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  await db.execute('CREATE TABLE t (a int); SET idle_session_timeout = 200')
  const rows = db.live('SELECT a FROM t')
  await rows.next()
  await sleep(400)
  await db.execute('INSERT INTO t VALUES (1)')
  expect((await rows.next()).value).toEqual([{ a: 1 }])
})
