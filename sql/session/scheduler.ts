/**
 * Sessions share the thread by time. A statement runs at once when it arrives; one that lasts gives way as soon as others
 * wait, and goes on in a later turn of the event loop. There the statement goes first whose session has run least.
 *
 *     turn    what clients sent, in its order  ─►  long statements: least run first, each its share
 *     turn    what clients sent                     (the long ones still leave the others what they are due)
 *     turn    nothing came                     ─►  long statements
 *
 *     sliceOver() … yield SLICE_OVER → driver awaits nextSlice() → resumed with a fresh slice
 *
 * A client that has its answer asks again some microseconds later. If a long statement took each such moment, it would have
 * most of the time: so the others are due as much as it had, or twice that when they are several, while they keep coming.
 */
import { setResumeListener } from '../types/calls.ts'
import { setInterlude } from '../types/deadline.ts'
import { quoteAs } from '../types/text/quote.ts'

/** A statement that others wait for keeps the thread so long, at least: changing to and fro costs some microseconds. */
const SHARE_MS = 0.15
/** What it keeps when nobody waits: timers and cancels come in between. Also the longest share. */
const SLICE_MS = 2
/** Enough for a function of a few statements, also before V8 has compiled it. */
const PROLONGED_MS = 10
/** The most that a slice gets back for an evaluation that it had to repeat. */
const MADE_UP_MS = 50
/** Work a turn of the event loop does for long statements when each of them is due more than a slice. */
const TURN_MS = 5
/** Others are due at most so many times what the long statements had: these are not to starve beside a hundred clients. */
const OTHERS_MAX = 2
/** How long a long statement waits for clients that are due time and have nothing to do. */
const PATIENCE_MS = 0.05
/** When sockets' statements have had so long in one turn, those that ask (`crowded`) go to the queue: what is short goes before them. */
const CROWD_MS = 1
/** At most so many calls of `sliceOver` go by between two looks at the clock; fewer where each stands for much work. */
const CALLS_PER_LOOK = 4
/** Asking whether something has arrived is a system call: at most once in so long. */
const ASK_MS = 0.04
/** Time between looks that is short enough to look less often, and too long. */
const SHORT_MS = 0.03
const LONG_MS = 0.1

/** The thread is busy when so many statements have begun in so short a time. */
const RUSH = 32
const RUSH_MS = 20

/** A session has the server to itself after so many statements in a row. */
const ALONE = 64

/** How long a session has had the thread, in milliseconds of its long statements. */
export interface Account {
  spent: number
}

interface Waiting {
  readonly account: Account
  resume(): void
}

const queue: Waiting[] = []
/** A turn is on its way. */
let armed = false
/** When the running slice began, when it may end for others, and when it ends at any rate. */
let sliceBegan = 0
let shareEnds = 0
let sliceEnds = 0
let lastLook = 0
let nextAsk = 0
let stride = CALLS_PER_LOOK
let callsLeft = stride
/** How long the next slices last when others wait. */
let share = SHARE_MS
/** Statements that began since the event loop was last in `turn`, and since long statements last ran. */
let begun = 0
let served = 0
/** All statements, and when the last whole RUSH of them began and ended. */
let begunEver = 0
let rushBegan = Number.NEGATIVE_INFINITY
let rushEnded = Number.NEGATIVE_INFINITY
/** Whose statement began last, and how many of its own before it. */
let lastSession: object | undefined
let inRow = 0
/** When long statements last ran, when others were last served, and until when they are due to be. */
let longEnded = 0
let lastServed = 0
let othersUntil = 0
/** What the session had that was last taken from the queue: whoever comes anew is not due what others had before. */
let level = 0

let arrived: () => boolean = () => false
/**
 * `check`: whether something has arrived that the event loop would serve now; without one, statements run for whole slices.
 * `serve`: answers what clients sent, from the middle of a statement that cannot pause.
 */
export function watchArrivals(check: () => boolean, serve: () => void = () => {}): void {
  arrived = check
  setInterlude(() => interlude(serve))
}

/** The statement's slice goes on afterwards. Others get what they are due at most: then it is the statement's turn again. */
function interlude(serve: () => void): void {
  const began = performance.now()
  if (began < shareEnds || !arrived()) return
  const ends = sliceEnds
  const quoting = quoteAs({ quotesAll: false })
  serve()
  quoteAs(quoting)
  const now = performance.now()
  lastLook = now
  sliceBegan += now - began
  shareEnds = now + Math.max(SHARE_MS, (now - began) / OTHERS_MAX)
  sliceEnds = ends
}

/** A session's statement begins. */
export function startStatement(now: number, session: object): void {
  begun++
  inRow = session === lastSession ? inRow + 1 : 0
  lastSession = session
  if ((++begunEver & (RUSH - 1)) === 0) {
    rushBegan = rushEnded
    rushEnded = now
  }
  startSlice(now)
  // Most statements are over before they would look.
  callsLeft = stride = CALLS_PER_LOOK
}

/** Whether the thread has enough to do: statements keep coming, or long ones wait for their turn. */
export const isBusy = (): boolean => queue.length > 0 || performance.now() - rushBegan < RUSH_MS

/** Whether one session has had the thread to itself for a while, and still has. */
export const isAlone = (): boolean => inRow >= ALONE && queue.length === 0 && !arrived()

/** A fresh slice for whatever statement runs now. */
export function startSlice(now = performance.now()): void {
  lastLook = sliceBegan = now
  shareEnds = now + share
  sliceEnds = now + SLICE_MS
  callsLeft = stride = 1
}

/** The running statement is not to be overtaken in what it does next. Asking again within the slice gives no more. */
export function prolongSlice(): void {
  shareEnds = sliceEnds = sliceBegan + PROLONGED_MS
}

/**
 * In `md5(long) || f()` each pause of f has the md5 computed again. So f gets as long as that took: otherwise it would find
 * every slice used up, and take one step in each.
 */
function makeUpForRepeat(): void {
  const now = performance.now()
  const ends = now + Math.min(now - sliceBegan, MADE_UP_MS)
  shareEnds = Math.max(shareEnds, ends)
  sliceEnds = Math.max(sliceEnds, ends)
}
setResumeListener(makeUpForRepeat)

export function sliceOver(): boolean {
  if (--callsLeft > 0) return false
  const now = performance.now()
  const passed = now - lastLook
  if (passed > LONG_MS) stride = 1
  else if (passed < SHORT_MS && stride < CALLS_PER_LOOK) stride *= 2
  lastLook = now
  // The next one hears it too: this may be a function's query, which cannot stop.
  if (now > sliceEnds) return true
  callsLeft = stride
  if (now <= shareEnds || now < nextAsk) return false
  if (arrived()) return true
  nextAsk = now + ASK_MS
  return false
}

/** Whether work that began then keeps others waiting. For what consists of short statements: each has a slice of its own. */
export function stretchOver(began: number): boolean {
  const passed = performance.now() - began
  return passed > SLICE_MS || (passed > share && arrived())
}

let turnBegan = Number.POSITIVE_INFINITY

/** Whether this turn of the event loop has been serving those who ask this for some time: it is better to wait in the queue. */
export function crowded(): boolean {
  const now = performance.now()
  if (turnBegan === Number.POSITIVE_INFINITY) {
    turnBegan = now
    setImmediate(() => {
      turnBegan = Number.POSITIVE_INFINITY
    })
    return false
  }
  return now - turnBegan > CROWD_MS
}

/** A place in the queue. */
export interface Turn {
  /** Resolves in this statement's next slice. */
  readonly promise: Promise<void>
  /** A statement that is to end does not wait for its turn. */
  hurry(): void
}

/** The slice that ends is put on the session's account. */
export function nextSlice(account: Account): Turn {
  account.spent = Math.max(account.spent, level) + performance.now() - sliceBegan
  let hurry = (): void => {}
  const promise = new Promise<void>((resolve) => {
    const waiting = { account, resume: resolve }
    hurry = () => {
      const at = queue.indexOf(waiting)
      if (at < 0) return
      queue.splice(at, 1)
      resolve()
    }
    queue.push(waiting)
    arm()
  })
  return { promise, hurry }
}

function arm(): void {
  if (armed) return
  armed = true
  setImmediate(turn)
}

function turn(): void {
  const began = performance.now()
  if (begun > 0) {
    served += begun
    begun = 0
    lastServed = began
  }
  if (began < othersUntil && began - lastServed < PATIENCE_MS) {
    setImmediate(turn)
    return
  }
  armed = false
  share = Math.min(Math.max((lastServed - longEnded) / Math.max(served, 1), SHARE_MS), SLICE_MS)
  const ends = began + Math.min(share * queue.length, TURN_MS)
  const step = (): void => {
    const next = leastRun()
    if (next !== undefined) {
      level = Math.max(level, next.account.spent)
      next.resume()
    }
    // The statement runs in microtasks, up to its next wait: only then comes what `nextTick` is given there.
    queueMicrotask(() => process.nextTick(after))
  }
  const after = (): void => {
    const now = performance.now()
    if (queue.length > 0 && now < ends) {
      step()
      return
    }
    othersUntil = now + (now - began) * Math.min(served, OTHERS_MAX)
    served = 0
    share = SHARE_MS
    longEnded = lastServed = now
    if (queue.length > 0) arm()
  }
  step()
}

/** Takes the one out of the queue whose session has run least; among equals, who waits longest. */
function leastRun(): Waiting | undefined {
  let found = 0
  for (let i = 1; i < queue.length; i++) if (queue[i]!.account.spent < queue[found]!.account.spent) found = i
  return queue.splice(found, 1)[0]
}
