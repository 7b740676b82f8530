/** The scheduler on a clock of the test's own: work is what moves the clock on. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import {
  type Account,
  isAlone,
  nextSlice,
  prolongSlice,
  sliceOver,
  startSlice,
  startStatement,
  watchArrivals,
} from '../../sql/session/scheduler.ts'

const STEP_MS = 0.05
/** Looking at the clock takes time too. */
const LOOK_MS = 0.0001
let now = 1000

beforeEach(() => {
  vi.spyOn(performance, 'now').mockImplementation(() => {
    now += LOOK_MS
    return now
  })
})
afterEach(() => {
  watchArrivals(() => false)
  vi.restoreAllMocks()
})

/** A statement that works for `ms`, pausing whenever its slice is over; `worked` hears of each slice. */
async function statement(account: Account, ms: number, worked: (ms: number) => void): Promise<void> {
  startStatement(now, account)
  for (let left = ms, slice = 0; ;) {
    now += STEP_MS
    left -= STEP_MS
    slice += STEP_MS
    if (left <= 0) {
      worked(slice)
      return
    }
    if (!sliceOver()) continue
    worked(slice)
    slice = 0
    await nextSlice(account).promise
    startSlice()
  }
}

test('statements that run at once get equal time, and one that comes later is ready before them', async () => {
  const had = { first: 0, second: 0, late: 0 }
  const atItsEnd = { first: 0, second: 0 }
  const long = [
    statement({ spent: 0 }, 200, (ms) => {
      had.first += ms
    }),
    // It ran long before; that does not count against it.
    statement({ spent: 500 }, 200, (ms) => {
      had.second += ms
    }),
  ]
  while (had.first < 50) await new Promise(setImmediate)
  await statement({ spent: 0 }, 20, (ms) => {
    had.late += ms
  })
  Object.assign(atItsEnd, { first: had.first, second: had.second })
  await Promise.all(long)
  expect(had.late).toBeCloseTo(20)
  expect(atItsEnd.first).toBeLessThan(100)
  expect(atItsEnd.second).toBeLessThan(100)
  expect(atItsEnd.first).toBeGreaterThan(50)
})

test('a session is alone after many statements in a row, until anybody else is heard of', () => {
  const run = (session: object, statements: number) => {
    for (let i = 0; i < statements; i++) startStatement(now, session)
    return isAlone()
  }
  const [one, other] = [{}, {}]
  expect([run(one, 10), run(one, 100), run(other, 1), run(one, 10), run(one, 100)]).toEqual([
    false,
    true,
    false,
    false,
    true,
  ])
  watchArrivals(() => true)
  expect(isAlone()).toBe(false)
})

test('a long statement gives way after a short time when something has arrived, else after a slice', async () => {
  const slices: number[] = []
  await statement({ spent: 0 }, 10, (ms) => slices.push(ms))
  const alone = Math.max(...slices)
  watchArrivals(() => true)
  slices.length = 0
  await statement({ spent: 0 }, 10, (ms) => slices.push(ms))
  expect(alone).toBeGreaterThan(2)
  expect(Math.max(...slices)).toBeLessThan(1)
})

test('beside clients that always ask, a long statement keeps a third of the time', async () => {
  watchArrivals(() => true)
  let long = 0
  let short = 0
  let isOver = false
  const clients = async (): Promise<void> => {
    while (!isOver) {
      for (let client = 0; client < 8; client++) {
        startStatement(now, {})
        now += 0.02
        short += 0.02
      }
      await new Promise(setImmediate)
    }
  }
  const running = clients()
  await statement({ spent: 0 }, 50, (ms) => {
    long += ms
  })
  isOver = true
  await running
  expect(short / long).toBeGreaterThan(1.5)
  expect(short / long).toBeLessThan(3)
})

test('a prolonged slice outlasts those who wait, and ends however often that is asked for', () => {
  watchArrivals(() => true)
  const began = now
  startStatement(now, {})
  do {
    prolongSlice()
    now += STEP_MS
  } while (!sliceOver() && now < began + 100)
  expect(now - began).toBeCloseTo(10, 0)
})
