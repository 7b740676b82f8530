/** Which commits a time includes when a clock has jumped. Times are seconds after an arbitrary start. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ChangeWriter, changesAfter, type Frame, hadWrongClock } from '../../cluster-cli/backup/changes.ts'
import { locate } from '../../cluster-cli/backup/locate.ts'
import type { Timing } from '../../cluster-cli/backup/timing.ts'
import { endOfMillisecond } from '../../storage/keys/clock.ts'

const time = (seconds: number) => Date.UTC(2024, 0, 1) + seconds * 1000
const stamp = (seconds: number) => endOfMillisecond(time(seconds))
type Kept = [upTo: number, clocks?: Timing['clocks'], since?: number, seen?: number]

function at(seconds: number, ...kept: Kept[]) {
  async function* frames(): AsyncGenerator<Frame> {
    for (const [upTo, clocks, since = 0, seen = 0] of kept) {
      const timing = clocks && { clocks, sinceMs: time(since), seenMs: time(seen) }
      yield { after: stamp(0), upTo: stamp(upTo), timing, batch: async () => Buffer.alloc(0) }
    }
  }
  return locate(frames(), { name: 'b', store: 's', after: stamp(0), upTo: stamp(0) }, time(seconds))
}

test('a time that nobody watched is placed only by timestamps that tell the time', async () => {
  expect(await at(30, [60, 'agree', 0, 60])).toBe(stamp(30))
  await expect(at(30, [900, 'differ', 0, 60])).rejects.toThrow('was away or behind')
})

test('changes without timing go by their timestamps, unless those lie in the future', async () => {
  expect(await at(30, [60])).toBe(stamp(30))
  await expect(at(30, [2e9])).rejects.toThrow("the server's clock jumped")
})

test("the command's clock jumps with the server's", async () => {
  const kept: Kept[] = [
    [900, 'jumped', 0, 900],
    [905, 'agree', 904, 905],
    [906, 'jumped', 905, 7],
    [907, 'differ', 9, 10],
    [908, 'differ', 999, 1000],
  ]
  expect(await at(12, ...kept)).toBe(stamp(907))
  await expect(at(3, ...kept)).rejects.toThrow('jumped over')
  await expect(at(902, ...kept)).rejects.toThrow('twice')
})

test('the time at which the changes end has all of them', async () => {
  expect(await at(60, [60, 'agree', 59, 60])).toBe(stamp(60))
  expect(await at(60, [900, 'differ', 59, 60])).toBe(stamp(900))
  await expect(at(61, [60, 'agree', 59, 60])).rejects.toThrow('later than the last change')
})

test.each(['agree', 'differ'] as const)('a node leads again after one whose clocks %s', async (clocks) => {
  const folder = await mkdtemp(join(tmpdir(), 'alopex-locate-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const keep = async (store: string, after: number, upTo: number, timing: Timing) => {
    const piece = Buffer.alloc(16)
    piece.writeDoubleLE(stamp(after), 0)
    piece.writeDoubleLE(stamp(upTo), 8)
    const writer = new ChangeWriter(folder, store)
    await writer.add(piece, timing)
    await writer.close()
  }
  await keep('first', 0, 10, { clocks: 'agree', sinceMs: 0, seenMs: time(10) })
  await keep('second', 11, 12, { clocks, sinceMs: 0, seenMs: time(40) })
  await keep('first', 10, 60, { clocks: 'agree', sinceMs: 0, seenMs: time(60) })
  const located = (seconds: number) =>
    locate(
      changesAfter(folder, 'first', stamp(0), stamp(60)),
      { name: 'b', store: 'first', after: stamp(0), upTo: stamp(0) },
      time(seconds),
      (after, upTo) => hadWrongClock(folder, 'second', after, upTo),
    )
  expect(await located(5)).toBe(stamp(5))
  if (clocks === 'agree') expect(await located(20)).toBe(stamp(20))
  else await expect(located(20)).rejects.toThrow('was away or behind')
})
