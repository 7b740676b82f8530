/**
 * Runs a program of this project: all its sources and the packages they use, joined into one script.
 *
 *     the installed package   server/built/<entry>.cjs, made when the package was (packaging/prepare.js); nothing is written
 *     a checkout              joined when it is first run after a change (packaging/join.js) and kept in node_modules/.cache
 *
 * Beside the script lies V8's code for it, where that can be written: a start takes 0.2 s instead of 0.35.
 *
 *     <script>.code           V8's code | CRC-32 u32: of the functions that had run SETTLED_MS after the first start. Until
 *                             then V8 forgets no function's code: what only a start needs would not be there any more.
 *
 * Why not a loader: tsx keeps a worker thread, an esbuild process and a wrapper round every inner function (`keepNames`)
 * for the life of the process.
 */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { constants, Script } from 'node:vm'
import { isMainThread } from 'node:worker_threads'
import { crc32 } from 'node:zlib'
import { builtScript, writeWhole } from './script-file.js'

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..', '..')
const MAPS = process.env.ALOPEX_SOURCE_MAPS === '1'
/** What a server needs has run by then. */
const SETTLED_MS = 10_000
const HEAP_GROWTH_PERCENT = 100
/** 0: V8 decides. */
let heapGrowthPercent = 0

/**
 * V8 lets a small heap grow by 8 MB between full collections, and counts new buffers against that: a load would spend a quarter
 * of its time in them. Set once the program has started, because compiled code, Node's own too, is refused under other flags.
 */
export function collectLessOften() {
  heapGrowthPercent = HEAP_GROWTH_PERCENT
  setFlagsFromString(`--heap-growing-percent=${heapGrowthPercent}`)
}

/** Runs `entry` (a source's path from the root) and gives its exports. A thread keeps no code: V8's flags are the whole process's. */
export async function load(entry) {
  const require = createRequire(join(ROOT, 'package.json'))
  const file = await script(entry, require)
  if (MAPS) {
    process.setSourceMapsEnabled(true)
    return require(file)
  }
  // The joined script is ASCII.
  const text = `(function (module, exports, require) {${readFileSync(file, 'latin1')}\n})`
  const code = `${file}.code`
  const cachedData = intact(code)
  const joined = new Script(text, {
    filename: file,
    cachedData,
    importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  })
  if (isMainThread && (cachedData === undefined || joined.cachedDataRejected)) {
    setFlagsFromString('--no-flush-bytecode')
    setTimeout(keep, SETTLED_MS, joined, code).unref()
  }
  const module = { exports: {} }
  joined.runInThisContext()(module, module.exports, require)
  return module.exports
}

/** A checkout whose development dependencies were removed runs what `npm ci` built, as the package does. */
async function script(entry, require) {
  const built = builtScript(entry)
  if (!existsSync(join(ROOT, entry)) || (existsSync(built) && !installed('esbuild', require))) return built
  const { joinedForCheckout } = await import('../packaging/join.js')
  return await joinedForCheckout(entry, MAPS)
}

function installed(name, require) {
  try {
    require.resolve(name)
    return true
  } catch (error) {
    if (error.code !== 'MODULE_NOT_FOUND') throw error
    return false
  }
}

/** V8's code, unless it is missing or damaged: V8 would believe it. */
function intact(file) {
  if (!existsSync(file)) return undefined
  const bytes = readFileSync(file)
  const end = bytes.length - 4
  return end > 0 && crc32(bytes.subarray(0, end)) === bytes.readUInt32LE(end) ? bytes.subarray(0, end) : undefined
}

/** 20 ms of this thread, once. Where nothing can be written (a service's user, a read-only image) the next start compiles again. */
function keep(script, file) {
  // Also because code that was kept under other flags is refused.
  setFlagsFromString('--flush-bytecode')
  setFlagsFromString('--heap-growing-percent=0')
  const code = script.createCachedData()
  setFlagsFromString(`--heap-growing-percent=${heapGrowthPercent}`)
  const sum = Buffer.alloc(4)
  sum.writeUInt32LE(crc32(code))
  writeWhole(file, Buffer.concat([code, sum])).catch((error) => {
    const expected = ['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT', 'ENOENT', 'EMFILE', 'ENFILE']
    if (!expected.includes(error.code)) process.emitWarning(`V8's code could not be kept: ${error.message}`)
  })
}
