/** Programs that come and go on one folder: whoever has the store ends first, and the others lose no statement and repeat none. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { LIMIT_MS } from '../support/cluster.ts'

const INSERT = 'insert into t values ($1, $2)'
const WAYS: Record<string, (db: Database, name: string, n: number) => Promise<unknown>> = {
  values: (db, name, n) => db.execute(INSERT, [name, n]),
  text: (db, name, n) => db.execute(`insert into t values ('${name}', ${n})`),
  transaction: (db, name, n) => db.transaction((tx) => tx.execute(INSERT, [name, n])),
}

test.each(Object.keys(WAYS))('a guest goes on while hosts end: %s', { timeout: LIMIT_MS }, async (name) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-turns-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  let host = await Database.open(folder)
  await host.execute('create table t (name text, n int)')
  let written = 0
  for (let round = 0; round < 4; round++) {
    const guest = await Database.open(folder)
    await WAYS[name]!(guest, name, written++)
    let hasEnded = false
    const write = async () => {
      while (!hasEnded) await WAYS[name]!(guest, name, written++)
    }
    // All but the first need a new session.
    await Promise.all([write(), write(), write(), host.close().then(() => (hasEnded = true))])
    await WAYS[name]!(guest, name, written++)
    host = guest
  }
  const counted = host.query('select count(*)::int as rows, count(distinct n)::int as different from t')
  expect(await counted.finally(() => host.close())).toEqual([{ rows: written, different: written }])
})

test('a statement outlasts the time for transactions; an idle one does not', { timeout: LIMIT_MS }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-turns-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [host, guest] = [await Database.open(folder), await Database.open(folder)]
  await host.execute('create table t (n int)')
  const written = guest.execute('insert into t select 1 from pg_sleep($1)', [3])
  await expect.poll(() => host.query("select from pg_stat_activity where wait_event = 'PgSleep'")).toHaveLength(1)
  const idle = guest.transaction(async (tx) => {
    await tx.execute('insert into t values (2)')
    await host.close()
    await written
  })
  await expect(idle).rejects.toMatchObject({ code: '08003' })
  expect(await written).toBe(1)
  expect(await guest.query('table t').finally(() => guest.close())).toEqual([{ n: 1 }])
})

test('a statement that waits for a lock outlasts its host', { timeout: LIMIT_MS }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-turns-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [host, guest] = [await Database.open(folder), await Database.open(folder)]
  await host.execute('create table t (n int)')
  const waiting = (event: string) =>
    expect.poll(() => host.query('select from pg_stat_activity where wait_event = $1', [event])).toHaveLength(1)
  const holder = guest.execute('do $$ begin lock table t; perform pg_sleep(4); end $$')
  await waiting('PgSleep')
  const written = guest.execute('insert into t values (sign(length($1::text)))', ['x'.repeat(5000)])
  await waiting('relation')
  await Promise.all([holder, written, host.close()])
  expect(await guest.query('table t').finally(() => guest.close())).toEqual([{ n: 1 }])
})

test('no error that a statement raises makes a guest repeat it', { timeout: LIMIT_MS }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-turns-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [host, guest] = [await Database.open(folder), await Database.open(folder)]
  await host.execute('create table t (n int)')
  for (const error of ["using errcode = 'EPIPE'", "'Client has encountered a connection error and is not queryable'"]) {
    const raising = guest.execute(`do $$ begin insert into t values (1); commit; raise ${error}; end $$`)
    await expect(raising).rejects.toMatchObject({ severity: 'ERROR' })
  }
  await guest.close()
  expect(await host.query('table t').finally(() => host.close())).toHaveLength(2)
})
