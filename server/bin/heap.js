/**
 * A server's heap lies in huge pages (../native/heap_pages.cc), and has a reserve beyond its limit (../native/heap_reserve.cc). That
 * begins before its program is loaded: what V8 has put somewhere stays there. The library leaves the heap of the program that it runs
 * in alone.
 */
import { createRequire } from 'node:module'

const { addon } = createRequire(import.meta.url)('./addon.cjs')

/** The last one that it was tried with: that of Node.js 26. */
const V8_MAJOR_MAX = 14

/** False: not on this system, and the heap stays as it is. */
export const useHugePages = () => Number.parseInt(process.versions.v8, 10) <= V8_MAJOR_MAX && (addon.useHugePages?.() ?? false)

/** For the calling thread's heap. */
export const keepHeapReserve = () => addon.keepHeapReserve?.()
