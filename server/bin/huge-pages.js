/**
 * A server's heap lies in huge pages (../native/heap_pages.cc). That begins before its program is loaded: what V8 has put somewhere
 * stays there. The library leaves the heap of the program that it runs in alone.
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'

/** The last one that it was tried with: that of Node.js 24. */
const V8_MAJOR_MAX = 13

/** False: not on this system, and the heap stays as it is. */
export function useHugePages() {
  const file = ['build/Release', `prebuilt/${process.platform}-${process.arch}`]
    .map((folder) => fileURLToPath(new URL(`../native/${folder}/pump.node`, import.meta.url)))
    .find(existsSync)
  if (file === undefined || Number.parseInt(process.versions.v8, 10) > V8_MAJOR_MAX) return false
  try {
    return createRequire(import.meta.url)(file).useHugePages?.() ?? false
  } catch (error) {
    // The server says so when it comes to need the addon; --help needs none.
    if (error.code !== 'ERR_DLOPEN_FAILED') throw error
    return false
  }
}
