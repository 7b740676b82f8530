/**
 * What people keep in a data folder, or take for one. RocksDB takes every `<digits>.log` for its write-ahead log: it would read a
 * `20270108.log`, find no commits, and delete it. And it begins a new store in any folder that has none.
 */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { EngineError } from './engine.ts'
import { isLogFile } from './missing-files.ts'

/** RocksDB numbers all its files with one counter, and writes six digits at least. */
const NUMBERED = /^(?:MANIFEST-|OPTIONS-)(\d+)$|^(\d+)\.sst$/
const DIGITS_MIN = 6
/** A date lies further ahead of the store's own numbers, unless an earlier release has counted on from one. */
const AHEAD_MAX = 100_000
/** So much is read of each end of a file. */
const END_BYTES = 256
/** Of a write-ahead log's first record. The last of them is its type: 0 in a gap, 1 for a whole record, 2 for a first part. */
const HEADER_BYTES = 7
const FIRST_TYPE_MAX = 2
const TEXT = /^[\t-\r\x1b -~\x80-\xff]+$/

/** Gives others' logs names that RocksDB passes over. Whoever has one open writes on. */
export function setOthersLogsAside(folder: string): void {
  const names = readdirSync(folder)
  const highest = names.reduce((most, name) => {
    const [, listed, data] = NUMBERED.exec(name) ?? []
    return Math.max(most, Number(listed ?? data ?? 0))
  }, 0)
  for (const name of names.filter(isLogFile)) {
    const [number, path] = [Number.parseInt(name, 10), join(folder, name)]
    const hasOwnName = name === `${String(number).padStart(DIGITS_MIN, '0')}.log`
    try {
      if (!hasOwnName || isOthers(path, number > highest + AHEAD_MAX)) setAside(path)
    } catch (error) {
      // Programs that share a folder open it at once.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}

/** Gives its new path. */
export function setAside(path: string): string {
  let aside = `${path}.aside`
  for (let n = 2; existsSync(aside); n++) aside = `${path}.aside-${n}`
  renameSync(path, aside)
  return aside
}

/** Whether it holds text, perhaps behind the zeros that logrotate's copytruncate leaves, or is about to. Far ahead, whatever is no record. */
function isOthers(path: string, isFarAhead: boolean): boolean {
  const file = openSync(path, 'r')
  try {
    const { size, ino, dev } = fstatSync(file)
    if (size < HEADER_BYTES)
      return isFarAhead || [1, 2].map((own) => fstatSync(own)).some((own) => own.ino === ino && own.dev === dev)
    const ends = [0, Math.max(0, size - END_BYTES)].map((position) => {
      const bytes = Buffer.alloc(END_BYTES)
      return bytes.subarray(0, readSync(file, bytes, 0, END_BYTES, position))
    })
    const type = ends[0]![HEADER_BYTES - 1]!
    if (isFarAhead && type > FIRST_TYPE_MAX) return true
    const [first = '', last = ''] = ends.map((bytes) => bytes.toString('latin1').replace(/^\0+/, ''))
    return (first === '' || TEXT.test(first)) && TEXT.test(last) && (type !== 0 || last.endsWith('\n'))
  } finally {
    closeSync(file)
  }
}

/** Folders of Alopex's that hold no store, by the entries that tell them. An empty one there would look as if all rows were lost. */
const NO_STORES = [
  [['backups', 'contents'], 'it is a folder of backups. alopex-cli restore makes a store of one'],
  [['cluster.json', 'node1.log'], "it is a cluster's folder, for alopex-cluster start"],
] as const

export function refuseOtherFolders(folder: string): void {
  if (existsSync(join(folder, 'CURRENT'))) return
  for (const [entries, message] of NO_STORES)
    if (entries.every((entry) => existsSync(join(folder, entry)))) throw new EngineError('io', message)
}
