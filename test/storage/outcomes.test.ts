/** What is told of a commit whose answer was lost is never "aborted" while it can be otherwise. */
import { expect, test, vi } from 'vitest'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { logIndex, rangeId } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { int32Key } from '../../storage/keys/encode.ts'
import { rowKeyPrefix, systemSpan } from '../../storage/keys/map.ts'
import { type LocalKv, openKv } from '../../storage/kv/open-kv.ts'
import { type CommitMark, KvError, rangeAway } from '../../storage/range/errors.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { openMachine } from '../../storage/range/machine.ts'

const AWAY = rangeAway(rangeId(2))

/** Over a log that answers a commit's tries with the errors that it is given. */
async function open(engine = openMemoryEngine()) {
  const machine = openMachine(engine, 'range/1', () => {})
  const log = await openLocalLog(engine)(rangeId(1), machine)
  log.untilTaken = () => undefined
  const kv = (await openKv(engine, { clock: systemClock, openLog: async () => log })) as LocalKv
  const append = vi.spyOn(log, 'append')
  const commit = (...errors: Error[]) => {
    for (const error of errors)
      append.mockImplementationOnce((_, done) => queueMicrotask(() => done(error, logIndex(0))))
    const marks: CommitMark[] = []
    const onCommitting = (mark: CommitMark): void => void marks.push(mark)
    const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0, onCommitting })
    txn.put(int32Key(rowKeyPrefix(5, 16384), txn.id), Buffer.from('row'))
    return { id: txn.number!, marks, answer: txn.commit() }
  }
  return { engine, log, kv, commit }
}

test('a commit that was tried again is found by each of its names, also by a successor', async () => {
  const { engine, kv, commit } = await open()
  const { marks, answer } = commit(AWAY, AWAY)
  await answer
  for (const asked of [kv, (await open(engine)).kv])
    expect(marks.map((mark) => asked.isCommitted(mark))).toEqual([true, true, true])
})

test('one that waits for its next try is not aborted until that has failed', async () => {
  const { kv, log, commit } = await open()
  const { marks, answer } = commit(AWAY)
  const giveUp = await new Promise<(error: Error) => void>((resolve) => {
    log.untilTaken = () => new Promise((_, reject) => resolve(reject))
  })
  expect(kv.isCommitted(marks[0]!)).toBeUndefined()
  giveUp(AWAY)
  await expect(answer).rejects.toBe(AWAY)
  expect(kv.isCommitted(marks[0]!)).toBe(false)
})

test('names below the garbage mark are forgotten', async () => {
  const { engine, kv, commit } = await open()
  const { marks, answer } = commit(AWAY)
  await answer
  await kv.vacuum.markAll()
  await commit(AWAY).answer
  const { from, to } = systemSpan('retried/')
  expect([...engine.scanRaw('state', from, to)]).toHaveLength(1)
  expect(kv.isCommitted(marks[0]!)).toBeUndefined()
})

test('the node that has left a commit in doubt does not call it aborted', async () => {
  const { kv, commit } = await open()
  const { id, marks, answer } = commit(new KvError({ kind: 'commit-unknown' }))
  await expect(answer).rejects.toMatchObject({ reason: { kind: 'commit-unknown' } })
  expect([kv.isCommitted(marks[0]!), kv.outcomeOf(id)]).toEqual([undefined, undefined])
})

test('a snapshot counts a commit in doubt as running: the next leader may show its rows', async () => {
  const { kv, commit } = await open()
  const { id, answer } = commit(new KvError({ kind: 'commit-unknown' }))
  await expect(answer).rejects.toThrow()
  const reader = kv.begin({ isolation: 'read-committed', readOnly: true, pid: 2, lockTimeoutMs: () => 0 })
  expect(kv.unseenBy(reader).running).toEqual([id])
})
