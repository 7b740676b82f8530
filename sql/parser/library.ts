/** Where the grammar comes from: the package libpg-query, as its own script and WebAssembly. A browser gets it in another way. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { isMainThread } from 'node:worker_threads'
import loaded from 'libpg-query/wasm/libpg-query.js'
import type { GrammarFactory } from './grammar.js'

const TIERING_BUDGET = 300_000_000
const USUAL_TIERING_BUDGET = 13_000_000

const folder = dirname(createRequire(import.meta.url).resolve('libpg-query'))
export const factoryFile = join(folder, 'libpg-query.js')
export const factory = loaded as GrammarFactory
export const compiled = compile(readFileSync(join(folder, 'libpg-query.wasm')))

/**
 * V8 optimizes a function when it has run through so many bytes of code. The grammar's loop is so long that a first statement would
 * do: half a second of a core and 40 MB, which an exit waits for. A module keeps the budget that held when it was made.
 */
function compile(bytes: Buffer<ArrayBuffer>): WebAssembly.Module {
  // V8's flags are the whole process's, and may be its owner's.
  if (!isMainThread || process.execArgv.some((flag) => flag.includes('wasm'))) return new WebAssembly.Module(bytes)
  setFlagsFromString(`--wasm-tiering-budget=${TIERING_BUDGET}`)
  try {
    return new WebAssembly.Module(bytes)
  } finally {
    setFlagsFromString(`--wasm-tiering-budget=${USUAL_TIERING_BUDGET}`)
  }
}
