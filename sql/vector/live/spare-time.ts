/** Work that no search waits for: one piece at a time, with rests between, however many graphs the process has. */
import { setTimeout as sleep } from 'node:timers/promises'
import { behindWaiting } from './calibration.ts'

/** A rest is so many times as long as the work before it. */
const REST = 9

let last: Promise<void> = Promise.resolve()

/** `work` must not reject. */
export function inSpareTime(work: () => Promise<void>): void {
  last = last.then(async () => {
    // A wait is no work to rest from.
    await behindWaiting()
    const began = performance.now()
    await work()
    await sleep(REST * (performance.now() - began), undefined, { ref: false })
  })
}
