/**
 * Runs a joined script (../packaging/join.js) with the code that V8 made of it in an earlier process, which halves a start.
 *
 *     <script>        ASCII; its value is a function of (module, exports, require, __dirname), its last line a hash
 *     <script>.code   V8's code of the functions that had run when it was kept | CRC-32 u32 of that hash and the code
 *
 * Where nothing can be written (a service's user, a read-only image) each start compiles, unless the installation has kept the code.
 */
'use strict'
const { closeSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } = require('node:fs')
const { dirname } = require('node:path')
const { Script, runInThisContext } = require('node:vm')
const { isMainThread } = require('node:worker_threads')
const { crc32 } = require('node:zlib')
const { addon } = require('./addon.cjs')

/** What a program needs has run by then. */
const SETTLED_MS = 10_000
const HASH_LINE_BYTES = 44
const UNREADABLE = ['ENOENT', 'EACCES', 'EPERM']
const UNWRITABLE = ['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT', 'ENOENT', 'EMFILE', 'ENFILE']

/** Gives the script's exports. Where it has no code yet, `onCompiled` is given the function that keeps it, before the script runs. */
function runScript(file, ownRequire, onCompiled) {
  const { script, hash, hasCode } = compile(file)
  // A thread keeps none: V8's flags, which the code depends on, are the whole process's.
  if (!hasCode && isMainThread) onCompiled(() => keep(script, hash, `${file}.code`))
  const own = { exports: {} }
  script.runInThisContext()(own, own.exports, ownRequire, dirname(file))
  return own.exports
}

/** A program that uses the library may be over in a moment, and V8's flags are its own. */
function runLibrary(file, ownRequire) {
  // A test runner that gives modules a world of their own: its dates and arrays must be the library's.
  if (runInThisContext('Object') !== Object) return ownRequire(file)
  return runScript(file, ownRequire, (keepCode) => {
    process.once('exit', keepCode)
    setTimeout(() => {
      process.off('exit', keepCode)
      keepCode()
    }, SETTLED_MS).unref()
  })
}

function compile(file) {
  // A thread that ends unloads the addon before its texts go, and a mapped one would call into it.
  const text = (isMainThread ? addon.mappedText?.(file) : undefined) ?? readFileSync(file, 'latin1')
  const hash = crc32(text.slice(-HASH_LINE_BYTES))
  const cachedData = intact(`${file}.code`, hash)
  const script = new Script(text, { filename: file, cachedData })
  return { script, hash, hasCode: cachedData !== undefined && !script.cachedDataRejected }
}

/** V8's code, unless it is missing, damaged or of another script of the same length: V8 would believe it. */
function intact(file, hash) {
  let bytes
  try {
    bytes = readFileSync(file)
  } catch (error) {
    if (UNREADABLE.includes(error.code)) return undefined
    throw error
  }
  const end = bytes.length - 4
  return end > 0 && crc32(bytes.subarray(0, end), hash) === bytes.readUInt32LE(end) ? bytes.subarray(0, end) : undefined
}

/** Some tens of milliseconds of this thread, once. Whole or not at all: several programs may start at once. */
function keep(script, hash, file) {
  const own = `${file}.${process.pid}`
  try {
    const descriptor = openSync(own, 'w')
    try {
      const code = script.createCachedData()
      const sum = Buffer.alloc(4)
      sum.writeUInt32LE(crc32(code, hash))
      for (const part of [code, sum]) writeFileSync(descriptor, part)
      renameSync(own, file)
    } finally {
      closeSync(descriptor)
      rmSync(own, { force: true })
    }
  } catch (error) {
    if (!UNWRITABLE.includes(error.code)) process.emitWarning(`V8's code could not be kept: ${error.message}`)
  }
}

module.exports = { runLibrary, runScript, SETTLED_MS }
