/**
 * What a long loop does that cannot pause (over one value's characters, a statement's thousands of rows of constants): every so
 * often it looks up. Then its statement may have come to its end, and others may have theirs answered in between.
 *
 *     session: work begins, or goes on after a wait → setDeadline     a long loop: every so often → lookUp
 *
 * There is one deadline for the process, as one session runs at a time: whoever begins or resumes a session's work sets that
 * session's, "never" included. DDL also resumes after plain `await`s: so a session clears its own when it waits or is done, and sets it
 * again for each statement that it binds or runs.
 *
 * An interlude runs other sessions' statements on top of the present one's stack. So there are none by themselves: only work
 * that holds nothing that is shared (a page of rows, the engine's last answer) is run `withInterludes`.
 */
import { SqlError, sqlError } from './error.ts'
import { checkHeap } from './heap.ts'

/** What a client's cancel request names. */
export interface CancelKey {
  readonly pid: number
  readonly secret: number
}

let deadline = Number.POSITIVE_INFINITY
let checkInterrupts: () => void = () => {}
let cancelKey: CancelKey | undefined
let takeCancel: (key: CancelKey) => boolean = () => false
let cancelsSeen = 0
const CANCELS_MS = 100
let interlude: () => void = () => {}
let mayServe = false
/** When the heap was last looked at, or this work first looked up. */
let heapSeen = 0
const HEAP_MS = 5

export const canceled = (): SqlError => sqlError('57014', 'canceling statement due to user request')

/** A cancel, a timeout or a termination. It may be heard only once, so it is never put off or passed over. */
export const isOrderToStop = (error: unknown): boolean => error instanceof SqlError && error.code.startsWith('57')

const TIMED_OUT = 'canceling statement due to statement timeout'
export const timedOut = (): SqlError => sqlError('57014', TIMED_OUT)
export const isTimeout = ({ code, message }: SqlError): boolean => code === '57014' && message === TIMED_OUT

/** `at`: by performance.now(), in milliseconds; Infinity: never. `check` throws when the session has been told to stop. */
export function setDeadline(at: number, check: () => void, key?: CancelKey): void {
  cancelKey = key
  deadline = at
  checkInterrupts = check
  heapSeen = 0
}

const NO_CHECK = (): void => {}
export const clearDeadline = (): void => setDeadline(Number.POSITIVE_INFINITY, NO_CHECK)

/** Throws 57014 once statement_timeout is over, or a cancel has come, and 53200 when memory runs out. */
export function lookUp(): void {
  if (mayServe) {
    const own = deadline
    const check = checkInterrupts
    const seen = heapSeen
    const key = cancelKey
    mayServe = false
    interlude()
    mayServe = true
    deadline = own
    checkInterrupts = check
    heapSeen = seen
    cancelKey = key
    check()
  }
  const now = performance.now()
  if (heapSeen === 0) heapSeen = now
  else if (now - heapSeen > HEAP_MS) {
    heapSeen = now
    checkHeap()
  }
  if (now > deadline) throw timedOut()
  if (cancelKey === undefined || now - cancelsSeen < CANCELS_MS) return
  cancelsSeen = now
  if (takeCancel(cancelKey)) throw canceled()
}

let nodes = 0
/** The same for each node of a tree: most of them cost less than looking up. */
export function passNode(): void {
  if ((++nodes & 31) === 0) lookUp()
}

/** `items.map(f)` for any number of items. */
export const mapMany = <T, U>(items: readonly T[], f: (item: T) => U): U[] =>
  items.map((item) => {
    passNode()
    return f(item)
  })

/**
 * Work in which others may be served whenever it looks up: preparing a statement, expressions over rows that were handed on.
 * `allowed` false: part of it that reads the store after all.
 */
export function withInterludes<T>(work: () => T, allowed = true): T {
  const outer = mayServe
  mayServe = allowed
  try {
    return work()
  } finally {
    mayServe = outer
  }
}

/** `serve` answers what has arrived, if it is time to. It throws nothing. */
export function setInterlude(serve: () => void): void {
  interlude = serve
}

/** `take`: whether such a request waits where the event loop has not come by. It answers true once for each. */
export function setCancelRequests(take: (key: CancelKey) => boolean): void {
  takeCancel = take
}
