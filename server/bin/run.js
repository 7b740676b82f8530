/**
 * Runs a program of this project: all its sources and the packages they use, joined into one script.
 *
 *     the installed package   server/built/<entry>.cjs, made when the package was (packaging/prepare.js)
 *     a checkout              joined when it is first run after a change (packaging/join.js) and kept in node_modules/.cache
 *
 * Why not a loader: Node takes over a second to read the sources one by one and strip their types.
 */
import { createRequire } from 'node:module'

// Node takes a millisecond for each `import`, and for one of its own modules it loads all that this may ever need.
const require = createRequire(import.meta.url)
const { existsSync } = require('node:fs')
const { join } = require('node:path')
const { setFlagsFromString } = require('node:v8')
const { runScript, SETTLED_MS } = require('./kept-code.cjs')
const { builtScript, lastJoined, ROOT } = require('./script-file.cjs')

const MAPS = process.env.ALOPEX_SOURCE_MAPS === '1'
const HEAP_GROWTH_PERCENT = 100
/** A test's server lives for seconds, and would spend half of its processor time on optimizing code that it hardly runs again. */
const CALLS = process.env.ALOPEX_TEST_OPTIMIZER_CALLS
let hasStarted = false
let unkept

/**
 * V8 lets a small heap grow by 8 MB between full collections, and counts new buffers against that: a load would spend a quarter
 * of its time in them. Set once the program has started, because compiled code, Node's own too, is refused under other flags.
 */
export function collectLessOften() {
  hasStarted = true
  setFlags(true)
}

function setFlags(areOwn) {
  setFlagsFromString(`--heap-growing-percent=${areOwn ? HEAP_GROWTH_PERCENT : 0}`)
  // Not before the code is kept: this flag changes others with it, and setting it back does not undo that.
  if (CALLS !== undefined && areOwn && unkept === undefined) setFlagsFromString(`--invocation-count-for-turbofan=${CALLS}`)
}

/** Runs `entry` (a source's path from the root) and gives its exports. */
export async function load(entry) {
  const fromRoot = createRequire(join(ROOT, 'package.json'))
  const file = await script(entry)
  if (!MAPS) return runScript(file, fromRoot, keepWhenSettled)
  process.setSourceMapsEnabled(true)
  return fromRoot(file)
}

/** Until then V8 forgets no function's code: what only a start needs would not be there any more. */
function keepWhenSettled(keep) {
  unkept = keep
  setFlagsFromString('--no-flush-bytecode')
  setTimeout(keepCode, SETTLED_MS).unref()
}

/** Keeps V8's code for what has run so far, where there was none. */
export function keepCode() {
  if (unkept === undefined) return
  // Also because code that was kept under other flags is refused.
  setFlagsFromString('--flush-bytecode')
  setFlags(false)
  unkept()
  unkept = undefined
  setFlags(hasStarted)
}

/** A checkout whose development dependencies were removed runs what `npm ci` built, as the package does. */
async function script(entry) {
  const built = builtScript(entry)
  if (!existsSync(join(ROOT, entry))) return built
  const unchanged = MAPS ? undefined : lastJoined(entry)
  if (unchanged !== undefined) return unchanged
  if (existsSync(built) && !installed('esbuild')) return built
  const { joinedForCheckout } = await import('../packaging/join.js')
  return await joinedForCheckout(entry, MAPS)
}

function installed(name) {
  try {
    require.resolve(name)
    return true
  } catch (error) {
    if (error.code !== 'MODULE_NOT_FOUND') throw error
    return false
  }
}
