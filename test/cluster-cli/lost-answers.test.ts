/** What the commands say, and leave behind, when an answer does not come. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { migrate, type Plan } from '../../cluster-cli/migrate/migrate.ts'
import { importText } from '../../cluster-cli/transfer/import-text.ts'
import { connectTo } from '../../server/connect.ts'
import { warnOfSilence } from '../../server/transfer/changes/silence.ts'
import { LIMIT_MS, until } from '../support/cluster.ts'
import { cut, silence, startProxy } from '../support/proxy.ts'
import { startAlopex, type TestServer } from '../support/server.ts'
import { temporaryFolder } from '../sync/nodes.ts'

const PROGRAM = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const PATIENT = { timeout: LIMIT_MS }

let server: TestServer
beforeAll(async () => {
  server = await startAlopex()
}, LIMIT_MS)
afterAll(() => server.dispose(), LIMIT_MS)

const at = (database: string, port = server.port) => ({ host: '127.0.0.1', port, user: 'postgres', database })

async function run(database: string, text: string): Promise<unknown[]> {
  const client = await connectTo(at(database))
  return (await client.query(text).finally(() => client.end())).rows
}

/** A port at which the first COMMIT after `mark` takes effect, and is not answered. */
async function losingCommitAfter(mark: string): Promise<number> {
  let isMarked = false
  const { port } = await startProxy(server.port, (text, passage) => {
    isMarked ||= text.includes(mark)
    if (isMarked && text.includes('COMMIT\0'))
      passage.far
        .unpipe()
        .once('data', () => cut(passage))
        .resume()
  })
  return port
}

async function make(database: string): Promise<void> {
  await run('postgres', `create database ${database}`)
  await run(database, 'create table t (n int primary key); insert into t values (1)')
}

function move(goal: Plan['goal'], from: string, to: string, port?: number): Promise<void> {
  const { signal } = new AbortController()
  return migrate({ goal, from: at(from), to: at(to, port), address: 'new:5432', isAnew: false, signal, say() {} })
}

test('an import tells a commit without an answer from one that was refused', PATIENT, async () => {
  const file = join(temporaryFolder(), 'loaded.csv')
  writeFileSync(file, 'n,word\n1,one\n')
  await run('postgres', 'create table loaded (n int unique deferrable initially deferred, word text)')
  const load = (port?: number) => importText(file, { server: at('postgres', port) }, { yes: true })
  await expect(load(await losingCommitAfter('COPY '))).rejects.toThrow('either everything was imported or nothing')
  await expect(load()).rejects.toThrow(/^duplicate key/)
})

test('a switch without an answer keeps the source closed, and goes on', PATIENT, async () => {
  await make('shop')
  const port = await losingCommitAfter("phase = 'switched'")
  await expect(move('switch', 'shop', 'new_shop', port)).rejects.toThrow('the source still refuses writes')
  await make('occupied')
  await expect(move('switch', 'shop', 'occupied')).rejects.toThrow('not empty')
  await expect(run('shop', 'insert into t values (2)')).rejects.toThrow('is being moved')
  await move('switch', 'shop', 'new_shop')
  await move('switch', 'shop', 'new_shop')
  expect(await run('new_shop', 'table t')).toEqual([{ n: 1 }])
})

test('a copy without an answer says how to tell whether it has ended', PATIENT, async () => {
  await make('notes')
  const port = await losingCommitAfter('DROP SCHEMA alopex_migration')
  await expect(move('copy', 'notes', 'new_notes', port)).rejects.toThrow('if it finds the target not empty')
  await expect(move('copy', 'notes', 'new_notes')).rejects.toThrow('not empty')
})

test('a switch fails where the database has moved elsewhere', PATIENT, async () => {
  await make('gone')
  await run('gone', "alter database gone set alopex.moved_to = 'other:5432'")
  await expect(move('switch', 'gone', 'new_gone')).rejects.toThrow('nothing was moved to this target')
})

test('a command warns of a silent connection, and still takes its answer', PATIENT, async () => {
  const { port, passages } = await startProxy(server.port)
  const client = await connectTo(at('postgres', port))
  await warnOfSilence(client, at('postgres', port), 100)
  const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => written.mockRestore())
  const { near, far } = passages[0]!
  far.unpipe()
  const answer = client.query('select')
  await until(async () => written.mock.calls.join().includes('the connection may be lost'))
  far.pipe(near)
  expect((await answer).rowCount).toBe(1)
})

test('a command names the session behind whose lock it waits', PATIENT, async () => {
  await make('locked')
  const [holder, client] = [await connectTo(at('locked')), await connectTo(at('locked'))]
  const { pid } = (await holder.query('select pg_backend_pid() as pid')).rows[0]
  await holder.query('begin; lock table t')
  await warnOfSilence(client, at('locked'), 50)
  const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => written.mockRestore())
  const answer = client.query('table t')
  await until(async () => written.mock.calls.length > 0)
  await holder.query('select pg_sleep(0.3); commit')
  expect((await answer).rows).toEqual([{ n: 1 }])
  expect(written.mock.calls).toEqual([
    [`warning: waiting for a lock at 127.0.0.1:${server.port}, behind the session with pid ${pid}\n`],
  ])
  await Promise.all([holder.end(), client.end()])
})

test('Ctrl+C leaves nothing of an export', PATIENT, async () => {
  await make('exported')
  const folder = temporaryFolder()
  const { port } = await startProxy(server.port, (text, passage) => {
    if (!text.includes('TO STDOUT')) return
    silence(passage)
    child.kill('SIGINT')
  })
  const from = ['-h', '127.0.0.1', '-p', `${port}`, '-U', 'postgres', '-d', 'exported']
  const child = spawn(process.execPath, [PROGRAM, 'export', ...from, '--to', join(folder, 't.csv')])
  expect(await once(child, 'close')).toEqual([null, 'SIGINT'])
  expect(readdirSync(folder)).toEqual([])
})
