/**
 * A statement that has outgrown the process's memory ends with 53200, before the engine would end the process and every session
 * with it. Long work asks every few milliseconds (deadline.ts, the executor's slices); short statements never do.
 *
 *     ├── live ──┼── garbage ──┤ used     refused if it lives   collected   full
 *     0 ─────────────────────────────────────── 0.7 ────────────── 0.8 ───── 1
 *
 * Nobody is refused for garbage: rows that were just written to a file, or an earlier statement's, may still fill the heap. The gap
 * between the two marks keeps work that nearly fits from doing nothing but collect. What a refused statement held is collected at
 * once, so that others are not refused for it.
 *
 * The other threads count all heaps together, and what they refuse goes back to the sessions' thread. That one counts only its own:
 * no statement fails for having had threads.
 */
import { totalmem } from 'node:os'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { resourceLimits } from 'node:worker_threads'
import { sqlError } from './error.ts'

const FULL_FROM = 0.8
/** What a collection has to gain below the mark at which it was made. */
const GAIN_MIN = 0.1
const TIGHT_FROM = 0.3
const SCARCE_FROM = 0.5
const TAKEN_UP_TO = 0.75
const MB = 2 ** 20
/** The limit includes what young objects have; they do not stay there. */
const YOUNG_BYTES = youngBytes()
/** As it was set. V8's own rises for a while where a value does not fit (server/native/heap_reserve.cc). */
export const HEAP_BYTES = getHeapStatistics().heap_size_limit
/** V8's limit is one of pages, and texts of 100 kB leave up to a third of each empty. */
const WASTE_MAX = 1.5
/** Pages have gaps that can be used again, so they count a little less. */
const PAGES_WEIGHT = 0.9
/** By then a refused statement has let go of what it held. */
const LET_GO_MS = 100
/** Until then others may go so far beyond their mark without a collection. */
const GRACE = 0.15
let isCollecting = false
/** Another thread that has no more than this is not why the heaps are full. */
const BARE_BYTES = 48 * MB

/** By thread, the megabytes that it last saw in use; the sessions' thread is the first. */
export interface SharedHeaps {
  readonly used: Int32Array
  readonly own: number
  readonly bytesMax: number
}
let shared: SharedHeaps | undefined

/** Three spaces, each a power of two. A flag holds for all threads; without it, the first one's are a 128th of the memory, from 2 to 32 MB. */
function youngBytes(): number {
  const memory = Math.min(totalmem(), process.constrainedMemory() || Infinity)
  const told = resourceLimits.maxYoungGenerationSizeMb
  const flags = `${process.env.NODE_OPTIONS} ${process.execArgv.join(' ')}`
  const flagged = Number([...flags.matchAll(/--max[-_]semi[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0)
  const space = flagged || (told === undefined ? Math.min(32, Math.max(2, memory / MB / 128)) : told / 3)
  return 3 * MB * 2 ** Math.ceil(Math.log2(space))
}

export const heapBytesMax = (): number => HEAP_BYTES - YOUNG_BYTES

/** --max-old-space-size holds for each thread. From now on it holds for all of them together. */
export function shareHeaps(heaps: SharedHeaps): void {
  shared = heaps
}

/** What counts against this thread's work. The others learn what it has. */
export function measureHeap(): { readonly used: number; readonly limit: number } {
  const { used_heap_size: inObjects, total_heap_size: inPages } = getHeapStatistics()
  const used = Math.max(inObjects, Math.min(inPages * PAGES_WEIGHT, inObjects * WASTE_MAX))
  const limit = Math.min(heapBytesMax(), shared?.bytesMax ?? HEAP_BYTES)
  if (shared === undefined) return { used, limit }
  Atomics.store(shared.used, shared.own, Math.ceil(inObjects / MB))
  if (shared.own === 0 || inObjects <= BARE_BYTES) return { used, limit }
  return { used: Math.max(used, shared.used.reduce((sum, each) => sum + each) * MB), limit }
}

/** For what arrives from outside of any statement's work: it stops short of where statements are refused. */
export function hasRoomFor(bytes: number): boolean {
  return fits(bytes, TAKEN_UP_TO)
}

let shareUsed = 0

/** Whether the heap stays below a share of its limit with so many bytes more. If not, somebody is about to be refused. */
function fits(bytes: number, share: number): boolean {
  const { used, limit } = measureHeap()
  shareUsed = used / limit
  if (used + bytes < share * limit) return true
  if (isCollecting && used + bytes < (share + GRACE) * limit) return true
  const room = (share - GAIN_MIN) * limit - bytes
  if (room > 0 && collected() < room) return true
  if (isCollecting) return false
  isCollecting = true
  setTimeout(() => {
    collected()
    isCollecting = false
  }, LET_GO_MS).unref()
  return false
}

/** As it was last checked: whoever can do without holding wide rows had better. */
export const isHeapTight = (): boolean => shareUsed > TIGHT_FROM
/** Tighter still: what might be shared has to count as if it were not. */
export const isHeapScarce = (): boolean => shareUsed > SCARCE_FROM

/** `wanted`: the bytes of what is about to be made in one go. */
export function checkHeap(wanted = 0): void {
  if (fits(wanted, FULL_FROM)) return
  throw sqlError('53200', 'out of memory', {
    detail: `The server's heap of ${Math.round(measureHeap().limit / MB)} MB is nearly full.`,
    hint: 'Have the statement work on fewer rows at once, or start the server with NODE_OPTIONS=--max-old-space-size=MB.',
  })
}

/** In so short a time hardly a megabyte is filled. */
const UNCHECKED_MS = 0.1
let checkedAt = 0

/** For work that cannot pause, and so hears at every step that its slice is over. */
export function checkHeapOften(): void {
  const now = performance.now()
  if (now - checkedAt < UNCHECKED_MS) return
  checkedAt = now
  checkHeap()
}

let gc: (() => void) | undefined
/** What is in use after a full collection. */
function collected(): number {
  if (gc === undefined) {
    setFlagsFromString('--expose-gc')
    gc = runInNewContext('gc') as () => void
  }
  gc()
  return measureHeap().used
}
