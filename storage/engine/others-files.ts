/**
 * What people keep in a data folder, or take for one. RocksDB takes every `<digits>.log` for its write-ahead log: it would read a
 * `20270108.log`, find no commits, and delete it. And it begins a new store in any folder that has none.
 */
import { closeSync, existsSync, openSync, readdirSync, readSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { EngineError } from './engine.ts'
import { isLogFile } from './missing-files.ts'

/** RocksDB numbers all its files with one counter, and writes six digits at least. */
const NUMBERED = /^(?:MANIFEST-|OPTIONS-)(\d+)$|^(\d+)\.sst$/
const DIGITS_MIN = 6
/** A date lies further ahead of the store's own numbers. */
const AHEAD_MAX = 100_000
/** The seventh byte of a write-ahead log is the type of its first record, which is below a tab. */
const TYPE_AT = 6
const TYPE_MAX = 8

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
      if (!hasOwnName || (number > highest + AHEAD_MAX && !beginsWithRecord(path))) setAside(path)
    } catch (error) {
      // Programs that share a folder open it at once.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}

function setAside(path: string): void {
  let aside = `${path}.aside`
  for (let n = 2; existsSync(aside); n++) aside = `${path}.aside-${n}`
  renameSync(path, aside)
}

function beginsWithRecord(path: string): boolean {
  const file = openSync(path, 'r')
  try {
    const head = Buffer.alloc(TYPE_AT + 1)
    return readSync(file, head) === head.length && head[TYPE_AT]! <= TYPE_MAX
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
