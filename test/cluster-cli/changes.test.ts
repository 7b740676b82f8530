/** Which of the kept changes a restore replays, also after a power cut has left a file's end unwritten. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { ChangeWriter, changesAfter, forgetChanges } from '../../cluster-cli/backup/changes.ts'
import { verifyBackup } from '../../cluster-cli/backup/restore.ts'
import { BackupMarks } from '../../server/backup-marks.ts'
import { Backups } from '../../sql/session/backups.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { sequenceKey, statisticsKey, systemSpan } from '../../storage/keys/map.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { manualClock } from '../storage/manual-clock.ts'

const PROGRAM = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const STEP = 2 ** 30
let archive: string
beforeEach(() => {
  archive = mkdtempSync(join(tmpdir(), 'alopex-changes-'))
})
afterEach(() => rmSync(archive, { recursive: true }))

/** Gives the new file's path. */
async function keep(...frames: [after: number, upTo: number, batch: string][]): Promise<string> {
  const writer = new ChangeWriter(archive, 'store')
  for (const [after, upTo, batch] of frames)
    await writer.add(
      Buffer.concat([Buffer.from(Float64Array.of(after * STEP, upTo * STEP).buffer), Buffer.from(batch)]),
      { sinceMs: 0, seenMs: 0, clocks: 'agree' },
    )
  await writer.close()
  return join(archive, 'changes', readdirSync(join(archive, 'changes')).sort().at(-1)!)
}

async function replayed(after: number, until: number): Promise<string> {
  let all = ''
  for await (const frame of changesAfter(archive, 'store', timestamp(after * STEP), timestamp(until * STEP)))
    all += (await frame.batch()).toString()
  return all
}

test('no part of a large commit from before the backup is replayed over it', async () => {
  await keep([1, 0, 'a'], [1, 2, 'b'], [2, 0, 'c'], [2, 3, 'd'])
  expect(await replayed(1, 3)).toBe('abcd')
  expect(await replayed(2, 3)).toBe('cd')
})

test('a damaged end is an error, unless the next file has it again', async () => {
  const torn = await keep([1, 2, 'a'], [2, 3, 'b'])
  const bytes = readFileSync(torn)
  writeFileSync(torn, bytes.fill(0, bytes.length - 1))
  await expect(replayed(1, 3)).rejects.toThrow('is damaged')
  await keep([2, 4, 'bc'])
  expect(await replayed(1, 4)).toBe('abc')
})

test('a file of format 1 is replayed, and continued by a newer one', async () => {
  const frames = [
    Buffer.from('{"format":1,"store":"store"}'),
    Buffer.concat([Buffer.from(Float64Array.of(STEP, 2 * STEP).buffer), Buffer.from('old')]),
  ].flatMap((contents) => [Buffer.from(Uint32Array.of(contents.length, crc32(contents)).buffer), contents])
  writeFileSync(await keep([1, 2, '']), Buffer.concat(frames))
  await keep([2, 3, 'new'])
  expect(await replayed(1, 3)).toBe('oldnew')
})

test('a file of nothing but zeros is passed over', async () => {
  await keep([1, 2, 'a'])
  writeFileSync(await keep([2, 3, 'b']), Buffer.alloc(64))
  expect(await replayed(1, 2)).toBe('a')
})

test('a file that repeats the start of a broken one survives the removal of old changes', async () => {
  await keep([1, 0, 'a'])
  await keep([1, 2, 'ab'], [2, 3, 'c'])
  const backups = new Archive(archive)
  await backups.write({ taken: new Date(0).toISOString(), server: '', store: 'store', after: 2 * STEP, files: [] })
  await forgetChanges(backups)
  expect(await replayed(2, 3)).toBe('c')
})

test('a copy resumes although it did not write down that nothing happened', async () => {
  const engine = openMemoryEngine()
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  const reader = (await kv.readChanges('copy', undefined))!
  const { upTo: written } = await reader.next(0)
  await reader.next(0)
  const later = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000)
  onTestFinished(() => later.mockRestore())
  await reader.next(0)
  reader.close()
  const resumed = await kv.readChanges('copy', written)
  expect(resumed?.after).toBe(written)
  resumed!.close()
  await kv.close()
})

test('verify names a damaged file of the changes that follow its backup', async () => {
  const path = await keep([1, 2, 'damage'], [2, 3, 'b'])
  const backups = new Archive(archive)
  const name = await backups.write({
    taken: new Date(0).toISOString(),
    server: '',
    store: 'store',
    after: STEP,
    files: [],
  })
  expect(await verifyBackup(backups, undefined)).toMatchObject({ name })
  const bytes = readFileSync(path)
  bytes.write('D', bytes.indexOf('damage'))
  writeFileSync(path, bytes)
  await expect(verifyBackup(backups, undefined)).rejects.toThrow(`${path} is damaged`)
})

test('whichever byte is damaged, it is told; wherever the file is cut, that is a torn end', async () => {
  const path = await keep([1, 2, 'a'], [2, 0, 'b'], [2, 3, 'c'], [3, 4, 'd'])
  const bytes = readFileSync(path)
  for (let at = 0; at < bytes.length; at++) {
    for (const damaged of new Set([bytes[at]! ^ 1, bytes[at]! ^ 0x80, 0])) {
      if (damaged === bytes[at]) continue
      writeFileSync(path, Buffer.from(bytes).fill(damaged, at, at + 1))
      await expect(replayed(1, 4), `byte ${at}`).rejects.toThrow(`${path} is damaged`)
    }
    writeFileSync(path, bytes.subarray(0, at))
    expect(['', 'a', 'abc']).toContain(await replayed(1, 4))
  }
})

test('a damaged length from before a backup does not hide the changes after it', async () => {
  const path = await keep([1, 2, 'a'], [2, 3, 'b'], [3, 4, 'c'])
  const bytes = readFileSync(path)
  bytes.writeUInt32LE(1 << 30, 8 + bytes.readUInt32LE(0))
  writeFileSync(path, bytes)
  expect(await replayed(3, 4)).toBe('c')
  await expect(replayed(1, 4)).rejects.toThrow('is damaged')
})

test('a session that asks again after an error gets its changes', async () => {
  const engine = openMemoryEngine()
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  onTestFinished(() => kv.close())
  const backups = new Backups(kv, {
    folder: join(archive, 'checkpoints'),
    store: 'store',
    marks: new BackupMarks('/nowhere', kv),
  })
  const after = (await backups.changes(1, 'copy', null)).readDoubleLE(8)
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  txn.put(statisticsKey(1, 1), Buffer.from('committed'))
  await txn.commit()
  vi.spyOn(engine, 'scan').mockImplementationOnce(() => {
    throw new Error('out of reach')
  })
  await expect(backups.changes(1, 'copy', after)).rejects.toThrow('out of reach')
  expect((await backups.changes(1, 'copy', after)).includes('committed')).toBe(true)
})

test('a position is told in two stretches, and a former one is kept until the copy has it', async () => {
  const engine = openMemoryEngine()
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  onTestFinished(() => kv.close())
  const reader = (await kv.readChanges('copy', undefined))!
  const isTold = async () => Buffer.from((await reader.next(0)).batch).includes('position')
  const key = sequenceKey(1, 1)
  kv.putState(key, Buffer.from('position'))
  await expect.poll(isTold).toBe(true)
  expect([await isTold(), await isTold()]).toEqual([true, false])

  const { from, to } = systemSpan('former/')
  const keptAt = (at: typeof reader.after) =>
    kv.holdChanges('copy', at).then(() => [...engine.scanRaw('state', from, to)].length)
  const before = reader.after
  kv.deleteState(key)
  await expect.poll(isTold).toBe(true)
  expect([await keptAt(before), await keptAt(before)]).toEqual([1, 1])
  await expect.poll(() => keptAt(reader.after)).toBe(0)
})

test('a position that changes in the midst of a stretch is told after it, for a backup that was taken meanwhile', async () => {
  const engine = openMemoryEngine()
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  onTestFinished(() => kv.close())
  const reader = (await kv.readChanges('copy', undefined))!
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  txn.put(statisticsKey(1, 1), Buffer.alloc(2 << 20))
  await txn.commit()
  expect((await reader.next(0)).upTo).toBeUndefined()
  kv.putState(sequenceKey(1, 1), Buffer.from('position'))
  await expect.poll(() => engine.getRaw('state', sequenceKey(1, 1))).toBeDefined()
  expect((await reader.next(0)).upTo).toBeDefined()
  expect(Buffer.from((await reader.next(0)).batch).includes('position')).toBe(true)
})

test('a copy goes on with its own store, but not with an older state of it', async () => {
  const clock = manualClock()
  const open = (engine: Engine) => openKv(engine, { clock, openLog: openLocalLog(engine) })
  const [engine, older] = [openMemoryEngine(), openMemoryEngine()]
  const [kv, former] = [await open(engine), await open(older)]
  const reader = (await kv.readChanges('copy', undefined))!
  await former.holdChanges('copy', reader.after)
  clock.advance(60_000)
  const { upTo } = await reader.next(0)
  await Promise.all([kv.close(), former.close()])
  expect(await (await open(engine)).readChanges('copy', upTo)).toBeDefined()
  expect(await (await open(older)).readChanges('copy', upTo)).toBeUndefined()
})

test('a hold that one clock has ended does not come back under another', async () => {
  const engine = openMemoryEngine()
  const open = (aheadMs: number) =>
    openKv(engine, { clock: { ...systemClock, now: () => Date.now() + aheadMs }, openLog: openLocalLog(engine) })
  const first = await open(0)
  const { after } = (await first.readChanges('copy', undefined))!
  await first.close()
  const second = await open(0)
  await second.collectGarbage()
  expect(await second.readChanges('copy', after)).toBeDefined()
  await second.close()
  const ahead = await open(7_200_000)
  await ahead.collectGarbage()
  await ahead.close()
  const again = await open(0)
  onTestFinished(() => again.close())
  expect(await again.readChanges('copy', after)).toBeUndefined()
})

test('verify tells of changes behind a missing file', async () => {
  const paths = [await keep([1, 2, 'a']), await keep([2, 3, 'b']), await keep([3, 4, 'c'])]
  const backups = new Archive(archive)
  await backups.write({ taken: new Date(0).toISOString(), server: '', store: 'store', after: STEP, files: [] })
  expect(await verifyBackup(backups, undefined)).toMatchObject({ reach: 4 * STEP, gap: undefined })
  rmSync(paths[1]!)
  expect(await verifyBackup(backups, undefined)).toMatchObject({ reach: 2 * STEP, gap: 'loss' })
  rmSync(paths[0]!)
  expect(await verifyBackup(backups, undefined)).toMatchObject({ gap: 'loss' })
  const failed = spawnSync(process.execPath, [PROGRAM, 'verify', archive], { encoding: 'utf8' })
  expect([failed.status, failed.stderr]).toEqual([1, expect.stringContaining('no backup follows it')])

  const [first] = await backups.names()
  await backups.write({ taken: new Date(1).toISOString(), server: '', store: 'store', after: 3 * STEP, files: [] })
  expect(await verifyBackup(backups, first)).toMatchObject({ gap: 'break' })
  expect(await verifyBackup(backups, undefined)).toMatchObject({ reach: 4 * STEP, gap: undefined })
})
