/** COPY with files of the server that fail. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('a last write that fails, and a path that leads nowhere, are errors of the statement', async () => {
  const database = await openEmbedded()
  onTestFinished(() => database.close())
  const folder = mkdtempSync(join(tmpdir(), 'alopex-files-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const pipe = join(folder, 'pipe')
  execFileSync('mkfifo', [pipe])
  // More than a pipe holds, so that it fails however late the reader leaves.
  for (const bytes of [100_000, 1_000_000]) {
    const copied = database.ask(`COPY (SELECT repeat('x', ${bytes})) TO '${pipe}'`)
    await (await open(pipe)).close()
    expect(await copied).toContain('could not write to COPY file')
  }
  expect(await database.ask(`CREATE TABLE t (a int); COPY t FROM '${pipe}/x'`)).toContain(
    'for reading: Not a directory',
  )
})

test('a file that cannot be opened waits with its error while a trigger runs', async () => {
  const database = await openEmbedded()
  onTestFinished(() => database.close())
  const folder = mkdtempSync(join(tmpdir(), 'alopex-files-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  // Not even root can open it.
  const path = join(folder, 'socket')
  const socket = createServer().listen(path)
  onTestFinished(() => void socket.close())
  await once(socket, 'listening')
  await database.ask(`CREATE TABLE t (a int);
    CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM pg_sleep(0.05); RETURN NULL; END$$;
    CREATE TRIGGER slow BEFORE INSERT ON t EXECUTE FUNCTION slow()`)
  expect(await database.ask(`COPY t FROM '${path}'`)).toContain('for reading')
})
