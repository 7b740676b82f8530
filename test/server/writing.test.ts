/** What the log says of a full disk, told by a fake disk and clock. */
import { expect, test } from 'vitest'
import { writingTeller } from '../../server/monitoring/writing.ts'
import { EngineError } from '../../storage/engine/engine.ts'

function told() {
  const said: string[] = []
  const say = (text: string) => void said.push(/refused|room again|has ended/.exec(text)![0])
  let free = 0
  let due: (() => void) | undefined
  const tell = writingTeller('/store', { fatal: say, error: say, warn: say } as never, {
    freeBytes: () => free,
    after(_, then) {
      due = then
      return () => {
        due = undefined
      }
    },
  })
  return {
    said,
    stops: (reason: 'disk-full' | 'too-many-files' | 'io') => tell(new EngineError(reason, 'no')),
    goesOn: () => tell(undefined),
    lasts(bytes: number) {
      free = bytes
      const then = due
      due = undefined
      then?.()
    },
    isWaiting: () => due !== undefined,
  }
}

test('a disk that stays full is told of once, and the room that lasts once', () => {
  const { said, stops, goesOn, lasts, isWaiting } = told()
  for (let i = 0; i < 3; i++) {
    stops('disk-full')
    goesOn()
  }
  expect(said).toEqual(['refused'])
  lasts(4096) // small writes are taken, and the disk is as full as before
  expect(said).toEqual(['refused'])
  lasts(1 << 30)
  expect(said).toEqual(['refused', 'room again'])
  expect(isWaiting()).toBe(false)
  stops('too-many-files')
  expect(said).toEqual(['refused', 'room again', 'refused'])
})

test('little room is told of when it has lasted for a minute', () => {
  const { said, stops, goesOn, lasts } = told()
  stops('disk-full')
  goesOn()
  for (let tenths = 1; tenths < 6; tenths++) lasts(20 << 20)
  expect(said).toEqual(['refused'])
  lasts(20 << 20)
  expect(said).toEqual(['refused', 'room again'])
})

test('a write that failed for good is told of, also after a full disk', () => {
  const { said, stops, isWaiting } = told()
  stops('disk-full')
  stops('io')
  expect(said).toEqual(['refused', 'has ended'])
  expect(isWaiting()).toBe(false)
})
