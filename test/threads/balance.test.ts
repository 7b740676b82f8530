/** The rules by which connections move between threads: one by one, and together on a model of machines with many cores. */
import { describe, expect, test } from 'vitest'
import { balance } from '../../sql/session/threads/balance.ts'

const own = (busy: number, asking: number, arrived = 0) => ({ busy, asking, arrived, isLocal: false })
const thread = (busy: number, loans: number, more = {}) => ({ busy, loans, isReady: true, isAvailable: true, ...more })
const cold = () => thread(0, 0, { isReady: false })
const ample = () => 2

test('lends to the least busy thread that runs, and to another when those have no room', () => {
  expect(balance(own(1, 32), [cold(), thread(0.5, 4), thread(0.2, 2)], ample)).toMatchObject({
    lent: [0, 0, 8],
    isAmple: true,
  })
  expect(balance(own(1, 32), [cold()], () => 0.7)).toMatchObject({ lent: [8], isAmple: false })
  expect(balance(own(1, 3), [thread(0.8, 4), thread(0, 0, { isAvailable: false }), cold()], ample).lent).toEqual([
    0, 0, 1,
  ])
})

test('lends nothing with room, without a free core, or for one client', () => {
  expect(balance(own(0.8, 32, 32), [cold()], ample).lent).toEqual([0])
  expect(balance(own(1, 32), [cold()], () => 0.2).lent).toEqual([0])
  expect(balance(own(1, 1), [cold()], ample).lent).toEqual([0])
})

test('new connections go to the least busy thread, unless the first has room', () => {
  const threads = [thread(0.6, 4), thread(0.3, 4), cold()]
  expect(balance(own(0.7, 9, 2), threads, ample).lent).toEqual([0, 2, 0])
  expect(balance(own(0.7, 9), threads, ample).lent).toEqual([0, 0, 0])
  expect(balance(own(0.5, 9, 2), threads, ample).lent).toEqual([0, 0, 0])
})

test('takes back what fits', () => {
  expect(balance(own(0.1, 0), [thread(0.3, 4), thread(0.3, 4), thread(1, 8)], ample).recalled).toEqual([4, 0, 2])
  expect(balance(own(0.8, 8), [thread(1, 8)], ample).recalled).toEqual([0])
})

test('a full thread gives some up once another is ready for them', () => {
  expect(balance(own(0.8, 8), [thread(1, 8), cold()], ample)).toMatchObject({
    recalled: [0, 0],
    started: [false, true],
  })
  expect(balance(own(0.8, 8), [thread(1, 8), thread(0, 0)], ample).recalled).toEqual([2, 0])
  expect(balance(own(0.8, 8), [thread(1, 8), thread(0, 0)], () => 0.7).recalled).toEqual([0, 0])
})

const LOOKS_TO_START = 3

/** A thread a core. Each connection wants the same share of one, and gets it as far as its thread has time. */
class Machine {
  readonly threads: { loans: number; readyAt: number }[]
  home: number
  arrived: number
  looks = 0

  constructor(cores: number, connections: number) {
    this.threads = Array.from({ length: cores - 1 }, () => ({ loans: 0, readyAt: Number.POSITIVE_INFINITY }))
    this.home = this.arrived = connections
  }

  /** The cores that work in the end, and how many connections have moved. */
  run(share: number, looks: number) {
    const busy = (connections: number) => Math.min(1, connections * share)
    const working = () => this.threads.reduce((sum, { loans }) => sum + busy(loans), busy(this.home))
    let moved = 0
    for (const end = this.looks + looks; this.looks < end; this.looks++) {
      const loads = this.threads.map(({ loans, readyAt }) =>
        thread(busy(loans), loans, { isReady: readyAt <= this.looks }),
      )
      const { lent, recalled, started } = balance(
        own(busy(this.home), this.home, this.arrived),
        loads,
        () => 1 + loads.length - working(),
      )
      for (const [i, each] of this.threads.entries()) {
        if (lent[i]! > 0 || started[i]) each.readyAt = Math.min(each.readyAt, this.looks + LOOKS_TO_START)
        const count = loads[i]!.isReady ? Math.min(this.home, lent[i]!) : 0
        each.loans += count - recalled[i]!
        this.home -= count
        moved += count + recalled[i]!
      }
      this.arrived = recalled.reduce((sum, count) => sum + count)
      this.home += this.arrived
    }
    return { working: working(), moved }
  }
}

describe.each([2, 4, 16, 64])('%i cores', (cores) => {
  test.each([
    [8, 0.7],
    [32, 0.4],
    [100, 0.015],
    [100, 0.12],
    [100, 0.5],
    [400, 0.03],
    [1000, 0.05],
  ])('%i connections that want %f of a core get it, come to rest, and come home', (connections, share) => {
    const machine = new Machine(cores, connections)
    expect(machine.run(share, 50).working).toBeGreaterThan(0.85 * Math.min(cores, connections * share))
    machine.run(share, 50)
    expect(machine.run(share, 50).moved).toBe(0)
    machine.run(0.5 / connections, 1)
    expect(machine.home).toBe(connections)
  })
})
