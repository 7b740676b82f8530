/** Commands in a database whose sessions print values in other ways. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { cli, sql } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex()
  await sql(
    server,
    'alter database postgres set extra_float_digits = -12; alter database postgres set datestyle = German',
  )
})
afterAll(() => server.dispose())

test('a backup notes its moment with all digits', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-settings-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const moment = async () => (await sql(server, 'select up_to from alopex_backup_begin()'))[0]![0] as number
  const before = await moment()
  expect(await cli(server, 'backup', folder, '-d', 'postgres')).toMatchObject({ code: 0 })
  const [name] = readdirSync(join(folder, 'backups'))
  const { upTo } = JSON.parse(readFileSync(join(folder, 'backups', name!), 'utf8'))
  expect(upTo).toBeGreaterThanOrEqual(before)
  expect(upTo).toBeLessThanOrEqual(await moment())
})

test('a token is made', async () => {
  const made = await cli(server, 'token', 'create', '-d', 'postgres', '--role', 'alopex', '--expires', '1 day')
  expect(made).toMatchObject({ code: 0, err: '' })
})
