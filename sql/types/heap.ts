/**
 * A statement that has outgrown the process's memory ends with 53200, before the engine would end the process and every session
 * with it. Long work asks every few milliseconds (deadline.ts, the executor's slices); short statements never do.
 *
 *     ├── live ──┼── garbage ──┤ used            refused   full
 *     0 ─────────────────────────────────────────── 0.8 ── 1
 *
 * V8 collects before the heap has grown halfway from what lives to its limit: so much in use means that most of it lives. What a
 * refused statement held is collected at once, so that others are not refused for it.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { sqlError } from './error.ts'

const REFUSED_FROM = 0.8
const TAKEN_UP_TO = 0.75
/** The limit includes what young objects have; they do not stay there. */
const YOUNG_BYTES = 48 * 2 ** 20
/** By then a refused statement has let go of what it held. */
const LET_GO_MS = 100
let isCollecting = false
let bytesMax = Number.POSITIVE_INFINITY

/** This thread's share, where that is less than V8 allows: --max-old-space-size holds for each thread. */
export function limitHeap(bytes: number): void {
  bytesMax = bytes
}

/** For what arrives from outside of any statement's work: it stops short of where statements are refused. */
export function hasRoomFor(bytes: number): boolean {
  const { used_heap_size: used, heap_size_limit } = getHeapStatistics()
  if (used + bytes < TAKEN_UP_TO * Math.min(heap_size_limit - YOUNG_BYTES, bytesMax)) return true
  setTimeout(collect, LET_GO_MS).unref()
  return false
}

export function checkHeap(): void {
  const { used_heap_size: used, heap_size_limit } = getHeapStatistics()
  const limit = Math.min(heap_size_limit - YOUNG_BYTES, bytesMax)
  if (used < REFUSED_FROM * limit || (isCollecting && used < 0.95 * limit)) return
  if (!isCollecting) setTimeout(collect, LET_GO_MS).unref()
  isCollecting = true
  throw sqlError('53200', 'out of memory', {
    detail: `The server's heap of ${Math.round(limit / 2 ** 20)} MB is nearly full.`,
    hint: 'Have the statement work on fewer rows at once, or start the server with NODE_OPTIONS=--max-old-space-size=MB.',
  })
}

let gc: (() => void) | undefined
function collect(): void {
  if (gc === undefined) {
    setFlagsFromString('--expose-gc')
    gc = runInNewContext('gc') as () => void
  }
  gc()
  isCollecting = false
}
