/**
 * Where joined scripts lie, and how any such file is written. A checkout notes for each program which script was joined last, and
 * from which files: asking the addon whether they are unchanged takes a tenth of the time of finding the script by its signature.
 */
'use strict'
const fs = require('node:fs')
const { dirname, join } = require('node:path')
const { threadId } = require('node:worker_threads')
const { crc32 } = require('node:zlib')
const { addon } = require('./addon.cjs')

const ROOT = join(__dirname, '..', '..')
const CACHE = join(ROOT, 'node_modules', '.cache', 'alopex')

const nameOf = (entry) => entry.replaceAll(/[/.]/g, '-')

/** Of a program, named by its source's path from the root. */
const builtScript = (entry) => join(ROOT, 'server', 'built', `${nameOf(entry)}.cjs`)
const checkoutScript = (entry, signature) => join(CACHE, `${nameOf(entry)}-${signature}.cjs`)

/** Checkouts may share their packages. */
const noteOf = (entry) => join(CACHE, `${nameOf(entry)}-${crc32(`${ROOT} ${process.version}`)}.txt`)

/** To be taken before the files are read, so that a change meanwhile shows. */
function stampOf(paths) {
  const list = paths.map((path) => `${path}\0`).join('')
  return { stamp: addon.stamp?.(list), list }
}

const noteJoined = (entry, script, { stamp, list }) => writeWhole(noteOf(entry), [script, stamp, list].join('\0\0'))

/** undefined: a source has changed since, or nothing is known. */
function lastJoined(entry) {
  const note = noteOf(entry)
  if (addon.stamp === undefined || !fs.existsSync(note)) return undefined
  const [script, stamp, list] = fs.readFileSync(note, 'utf8').split('\0\0')
  return String(addon.stamp(list)) === stamp && fs.existsSync(script) ? script : undefined
}

/** Whole or not at all: several servers, or threads, may start at once. */
async function writeWhole(file, contents) {
  const { mkdir, open, rename, rm } = fs.promises
  await mkdir(dirname(file), { recursive: true })
  const own = `${file}.${process.pid}-${threadId}`
  try {
    const handle = await open(own, 'w')
    try {
      await handle.writeFile(contents)
      await handle.sync()
    } finally {
      await handle.close()
    }
    await rename(own, file)
  } catch (error) {
    await rm(own, { force: true })
    throw error
  }
}

module.exports = { builtScript, CACHE, checkoutScript, lastJoined, noteJoined, ROOT, stampOf, writeWhole }
