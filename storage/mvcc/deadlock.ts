/**
 * Deadlocks: a cycle in "waits for". A wait points at the owners it cannot get past (holders that conflict, and earlier
 * waits that conflict); an owner points at its own waits, a session and its transaction being one process. The search
 * runs when a wait begins, or when it has lasted deadlock_timeout; the wait it runs for is the victim.
 *
 * A cycle that only exists because someone came too late is none: whoever stands in a queue before an object may be passed by
 * (PostgreSQL's soft deadlock, storage/lmgr/README). Such orders are tried one pass at a time, until no cycle is left.
 *
 *     1 holds a · 2 holds b · 3 awaits a · 4 awaits b · 1 awaits b behind 4 · 2 awaits a behind 3
 *         → 1 passes by 4
 */
import { modeTitle } from './lock-modes.ts'
import type { LockOwner, Queue, Wait } from './locks.ts'

type Orders = ReadonlyMap<Queue, readonly Wait[]>

export type Deadlock =
  /** PostgreSQL's detail for the cycle, one line a process. */
  | { readonly kind: 'deadlock'; readonly detail: string }
  /** Waits that are to be served in another order. */
  | { readonly kind: 'avoidable'; readonly orders: Orders }

/** One step of a cycle. */
interface Edge {
  readonly wait: Wait
  readonly blocker: LockOwner
  /** The blocker only stands before it. */
  readonly ahead: Wait | undefined
}

interface Pass {
  readonly wait: Wait
  readonly ahead: Wait
}

/** So many passes are tried at once. */
const PASSES_MAX = 16

/** `all` are the waits in progress everywhere. */
export function findDeadlock(
  start: Wait,
  all: ReadonlySet<Wait>,
  describe: (wait: Wait, blocker: LockOwner) => string,
): Deadlock | undefined {
  if (!someoneWaitsFor(start, all)) return undefined
  const cycle = findCycle(start, all, new Map())
  if (cycle === undefined) return undefined
  const orders = ordersWithout(start, all, [])
  if (orders !== undefined) return { kind: 'avoidable', orders }
  const detail = cycle
    .map(
      ({ wait, blocker }) =>
        `Process ${wait.owner.pid} waits for ${describe(wait, blocker)}; blocked by process ${blocker.pid}.`,
    )
    .join('\n')
  return { kind: 'deadlock', detail }
}

/** The cycle through a wait, with its queues in these orders. */
function findCycle(start: Wait, all: ReadonlySet<Wait>, orders: Orders): readonly Edge[] | undefined {
  const visited = new Set<Wait>([start])
  const path: Edge[] = []

  const search = (wait: Wait): boolean => {
    for (const edge of edgesOf(wait, orders)) {
      path.push(edge)
      for (const next of waitsOf(edge.blocker, all)) {
        if (next === start) return true
        if (!visited.has(next)) {
          visited.add(next)
          if (search(next)) return true
        }
      }
      path.pop()
    }
    return false
  }

  return search(start) ? path : undefined
}

function edgesOf(wait: Wait, orders: Orders): Edge[] {
  const { table, queue } = wait
  return [
    ...table.holdersBefore(wait).map((blocker) => ({ wait, blocker, ahead: undefined })),
    ...table
      .waitsBefore(wait, orders.get(queue))
      .map((other) => ({ wait, blocker: other.owner, ahead: table.modes.inTurn ? other : undefined })),
  ]
}

/** Orders that hold these passes and leave neither them nor `start` on a cycle; undefined when there are none. */
function ordersWithout(start: Wait, all: ReadonlySet<Wait>, passes: readonly Pass[]): Orders | undefined {
  const orders = new Map<Queue, readonly Wait[]>()
  for (const { queue } of passes.map(({ wait }) => wait)) {
    const order = reordered(queue.waits, passes)
    if (order === undefined) return undefined
    orders.set(queue, order)
  }
  let further: Pass[] = []
  for (const wait of [...passes.flatMap((pass) => [pass.wait, pass.ahead]), start]) {
    const cycle = findCycle(wait, all, orders)
    if (cycle === undefined) continue
    further = cycle.flatMap(({ wait, ahead }) => (ahead === undefined ? [] : [{ wait, ahead }])).reverse()
    if (further.length === 0) return undefined
  }
  if (further.length === 0) return orders
  if (passes.length >= PASSES_MAX) return undefined
  for (const pass of further) {
    const found = ordersWithout(start, all, [...passes, pass])
    if (found !== undefined) return found
  }
  return undefined
}

/** The waits as they came, but for those that pass others by; undefined when the passes contradict each other. */
function reordered(waits: readonly Wait[], passes: readonly Pass[]): Wait[] | undefined {
  const left = [...waits]
  const order: Wait[] = []
  while (left.length > 0) {
    const last = left.findLastIndex((each) => !passes.some(({ wait, ahead }) => wait === each && left.includes(ahead)))
    if (last < 0) return undefined
    order.unshift(...left.splice(last, 1))
  }
  return order
}

/** The cheap half of the question: without someone behind it a wait is on no cycle. */
function someoneWaitsFor(start: Wait, all: ReadonlySet<Wait>): boolean {
  for (const wait of all) {
    if (wait === start) continue
    for (const holder of wait.queue.holders.keys()) if (isSameProcess(holder, start.owner)) return true
  }
  return start.queue.waits.at(-1) !== start
}

function waitsOf(owner: LockOwner, all: ReadonlySet<Wait>): readonly Wait[] {
  if (owner.waits.length > 0) return owner.waits
  const out: Wait[] = []
  for (const wait of all) if (isSameProcess(wait.owner, owner)) out.push(wait)
  return out
}

const isSameProcess = (a: LockOwner, b: LockOwner) => a === b || (a.pid === b.pid && (a.isSession || b.isSession))

/** 'ShareLock on transaction 5' for a row, as PostgreSQL waits for the holder's transaction; 'ExclusiveLock on relation 16384' else. */
export function describeWait(wait: Wait, blocker: LockOwner): string {
  if (wait.table.number === 0) return `ShareLock on transaction ${blocker.number}`
  return `${modeTitle(wait.table.modes.names[wait.mode]!)} on ${wait.target}`
}
