/**
 * When connections move between threads. A thread that has all sessions answers many in one turn, which is cheapest; so they leave it
 * only while it is full and a core is free, a part of them at a time, and come back when it has room. Every way leads through it:
 *
 *     the sessions' thread is full   a part of its connections go to the least busy threads: to as many as are full, so their number doubles
 *     another one is full            it gives a part back, if some thread has room for them
 *     a connection is new, or back   it goes to the least busy thread, if others have connections and the sessions' own has no room
 */

/** From here on a thread's clients wait for it. */
const FULL = 0.9
/** Up to here it takes more. The gap keeps connections from going to and fro. */
const ROOMY = 0.65
const FREE_CORES_MIN = 0.5
/** For the first loans to clients of this machine, which will then need less (pairing.ts). */
const FREE_CORES_MIN_LOCAL = 0.15
/** A write takes more processor time on two threads than on one: it needs a whole core to gain. */
const AMPLE_CORES = 1
/** Of a thread's connections, those that move at once. */
const MOVED = 1 / 4

/** That of the sessions' thread. */
export interface OwnLoad {
  /** The share of the time in which it has worked. */
  readonly busy: number
  /** Its connections that keep sending, and those of them that have just come. */
  readonly asking: number
  readonly arrived: number
  /** All their clients are readers on this machine, and may be paired. */
  readonly isLocal: boolean
}

export interface ThreadLoad {
  readonly busy: number
  readonly loans: number
  readonly isReady: boolean
  /** It has no long queries, and can be started. */
  readonly isAvailable: boolean
}

export interface Moves {
  /** How many connections each thread gives back. */
  readonly recalled: readonly number[]
  /** How many it gets at most. */
  readonly lent: readonly number[]
  /** It is to start, for the connections of another that is full. */
  readonly started: readonly boolean[]
  /** Those that send many requests are lent too. */
  readonly isAmple: boolean
  /** So little is free that these loans gain only if they can be paired. */
  readonly isTrial: boolean
  /** Two threads share more than one's work, and all cores are busy: which connections each has matters more than how many. */
  readonly isCramped: boolean
  /** A thread is full, although others have connections and cores are free. */
  readonly isLopsided: boolean
}

/** `freeCores` is asked only where something may depend on it. It knows from the second look in a row. */
export function balance(own: OwnLoad, threads: readonly ThreadLoad[], freeCores: () => number | undefined): Moves {
  const isFull = own.busy >= FULL && own.asking > 1
  const crowded = threads.filter(({ busy, loans }) => busy > FULL && loans > 1).sort((a, b) => b.loans - a.loans)
  const overflowing = crowded.length + Number(isFull)
  const borrowers = threads.filter(({ loans }) => loans > 0)
  const passesOn = own.busy >= ROOMY && borrowers.length > 0
  const isShared = own.isLocal && borrowers.length === 1 && own.busy + borrowers[0]!.busy >= FULL
  const reading = overflowing > 0 || borrowers.length > 0 ? freeCores() : undefined
  const free = reading ?? 0
  const freeMin = own.isLocal && borrowers.length === 0 ? FREE_CORES_MIN_LOCAL : FREE_CORES_MIN
  const takers = threads
    .filter(({ busy, isAvailable, isReady }) => isAvailable && busy < ROOMY && (isReady || overflowing > 0))
    .sort((a, b) => Number(b.isReady) - Number(a.isReady) || a.busy - b.busy)
    .slice(0, free < freeMin ? 0 : Math.min(Math.max(1, overflowing), Math.ceil(free)))

  // The sessions' thread is served first. Without ample cores, writers that are given back would stay on it.
  const isAmple = free >= AMPLE_CORES
  const spare = isAmple ? takers.slice(Number(isFull)) : []
  const relieved = crowded.filter((thread, i) => spare[i]?.isReady === true && isRelief(thread, spare[i]))
  const share = isFull ? own.asking * Math.min(MOVED, 1 / (takers.length + 1)) : 0
  const leaving = Math.max(Math.min(Math.ceil(share * takers.length), own.asking - 1), passesOn ? own.arrived : 0)
  // What does not divide goes to the least busy ones.
  const partAt = (rank: number): number =>
    rank < 0 || rank >= leaving ? 0 : Math.ceil((leaving - rank) / takers.length)
  return {
    recalled: recalledOf(own.busy, threads, relieved),
    lent: threads.map((thread) => partAt(takers.indexOf(thread))),
    started: threads.map((thread) => !thread.isReady && spare.includes(thread)),
    isAmple,
    isTrial: takers.length > 0 && free < FREE_CORES_MIN,
    isCramped: isShared && reading !== undefined && free < FREE_CORES_MIN,
    isLopsided: overflowing > 0 && borrowers.length > 0 && free >= FREE_CORES_MIN,
  }
}

/** Otherwise the two would only trade places. */
const isRelief = (full: ThreadLoad, taker: ThreadLoad): boolean =>
  full.loans > taker.loans + 1 || taker.busy + full.busy / full.loans < ROOMY

function recalledOf(own: number, threads: readonly ThreadLoad[], relieved: readonly ThreadLoad[]): number[] {
  let expected = own
  return threads.map((thread) => {
    const { busy, loans } = thread
    let count = 0
    if (expected + busy < ROOMY) count = loans
    else if (relieved.includes(thread)) count = Math.ceil(loans * MOVED)
    else if (busy > FULL && expected < ROOMY) count = Math.floor(loans * MOVED)
    if (count > 0) expected += (busy * count) / loans
    return count
  })
}
