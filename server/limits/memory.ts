/** What a transaction may still take before the system ends the process, and every session with it. */
import { readFileSync } from 'node:fs'
import { freemem, totalmem } from 'node:os'

/** For everybody else, and for what a commit needs while it is written. */
const RESERVED_SHARE = 1 / 8
const RESERVED_MIN = 96 << 20

/** Bytes that are left of the machine's memory, or of the process's control group; at or below 0: none to spare. */
export function memoryLeft(): number {
  // 0, or far more than there is: no limit.
  const limit = process.constrainedMemory()
  const isLimited = limit > 0 && limit < totalmem()
  const left = isLimited ? Math.min(freemem(), limit - bytesInUse()) : freemem()
  return left - Math.max(RESERVED_MIN, (isLimited ? limit : totalmem()) * RESERVED_SHARE)
}

/** Without the pages of files, which the system takes away when it needs memory. */
function bytesInUse(): number {
  try {
    return Number(/^RssAnon:\s+(\d+) kB/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) * 1024
  } catch (error) {
    // Only Linux has it; a process without a descriptor left cannot look.
    if (!['ENOENT', 'EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    return process.memoryUsage.rss()
  }
}
