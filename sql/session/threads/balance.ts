/**
 * When connections move between threads. A thread that has all sessions answers many in one turn, which is cheapest; so they leave it
 * only while it is full and a core is free, a part of them at a time, and come back when it has room.
 */

/** From here on a thread's clients wait for it. */
const FULL = 0.9
/** Up to here it takes more. The gap keeps connections from going to and fro. */
const ROOMY = 0.65
const FREE_CORES_MIN = 0.5
/** A write takes more processor time on two threads than on one: it needs a whole core to gain. */
const AMPLE_CORES = 1
/** Of a thread's connections, those that move at once. */
const MOVED = 1 / 4

export interface ThreadLoad {
  /** The share of the time in which it has worked. */
  readonly busy: number
  readonly loans: number
  readonly isRunning: boolean
  /** It has no long queries, and can be started. */
  readonly isAvailable: boolean
}

export interface Moves {
  /** How many connections each thread gives back. */
  readonly recalled: readonly number[]
  /** The thread's place in the list, and how many it gets at most. `isAmple`: also those that send many requests. */
  readonly lent: { readonly to: number; readonly count: number; readonly isAmple: boolean } | undefined
}

/** `own`: how busy the sessions' thread is; `asking`: its connections that keep sending. `freeCores` is asked only while it is full. */
export function balance(own: number, asking: number, threads: readonly ThreadLoad[], freeCores: () => number): Moves {
  let expected = own
  const recalled = threads.map(({ busy, loans }) => {
    const count = expected + busy < ROOMY ? loans : busy > FULL && expected < ROOMY ? Math.floor(loans * MOVED) : 0
    if (count > 0) expected += (busy * count) / loans
    return count
  })
  const free = own < FULL || asking < 2 ? 0 : freeCores()
  if (free < FREE_CORES_MIN) return { recalled, lent: undefined }
  const [least] = threads
    .filter(({ busy, isAvailable }) => isAvailable && busy < ROOMY)
    .sort((a, b) => Number(b.isRunning) - Number(a.isRunning) || a.busy - b.busy)
  return {
    recalled,
    lent: least && { to: threads.indexOf(least), count: Math.ceil(asking * MOVED), isAmple: free >= AMPLE_CORES },
  }
}
