/**
 * The system's time zones, as PostgreSQL reads them: one compiled file a zone below /usr/share/zoneinfo (or TZDIR), kept up
 * to date by the system's packages. A file holds the changes so far and, in its last line, the rule for all years after:
 *
 *     header · 32-bit data, skipped · header · times · kind of each · kinds (offset, daylight, name) · names · "CET-1CEST,…"
 *
 * Source: RFC 8536.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** An offset in seconds east of UTC, with the name it goes by. */
export interface ZoneKind {
  readonly offset: number
  readonly isDst: boolean
  readonly text: string
}

export interface ZoneFile {
  /** Unix seconds, rising. */
  readonly times: readonly number[]
  /** What begins at each of them. */
  readonly kinds: readonly ZoneKind[]
  /** What was before them all. */
  readonly first: ZoneKind
  /** What all kinds are called. */
  readonly names: ReadonlySet<string>
  /** A POSIX rule for what comes after them; empty for none. */
  readonly rule: string
}

export interface ZoneFolder {
  readonly folder: string
  /** A zone's name as the folder spells it. */
  find(name: string): string | undefined
  /** Whatever lies in it: hundreds of files. */
  names(): readonly string[]
  /** Such as 2025b; undefined where the folder does not say. */
  readonly release: string | undefined
  read(name: string): ZoneFile | undefined
}

const HEADER_BYTES = 44
const MAGIC = Buffer.from('TZif')

interface Counts {
  readonly utc: number
  readonly standard: number
  readonly leaps: number
  readonly times: number
  readonly kinds: number
  readonly letters: number
}

function readCounts(bytes: Buffer, at: number): Counts | undefined {
  if (bytes.length < at + HEADER_BYTES || !bytes.subarray(at, at + 4).equals(MAGIC)) return undefined
  const count = (index: number): number => bytes.readUInt32BE(at + 20 + 4 * index)
  return { utc: count(0), standard: count(1), leaps: count(2), times: count(3), kinds: count(4), letters: count(5) }
}

const dataBytes = (counts: Counts, timeBytes: 4 | 8): number =>
  counts.times * (timeBytes + 1) +
  counts.kinds * 6 +
  counts.letters +
  counts.leaps * (timeBytes + 4) +
  counts.standard +
  counts.utc

/** Undefined when it is no zone, or one that counts leap seconds: timestamps do not. */
function parseZoneFile(bytes: Buffer): ZoneFile | undefined {
  let header = 0
  let timeBytes: 4 | 8 = 4
  let counts = readCounts(bytes, header)
  if (counts !== undefined && bytes[4] !== 0) {
    header += HEADER_BYTES + dataBytes(counts, 4)
    timeBytes = 8
    counts = readCounts(bytes, header)
  }
  const start = header + HEADER_BYTES
  if (counts === undefined || counts.leaps > 0 || counts.kinds === 0) return undefined
  const end = start + dataBytes(counts, timeBytes)
  if (bytes.length < end) return undefined

  const indexesAt = start + counts.times * timeBytes
  const kindsAt = indexesAt + counts.times
  const lettersAt = kindsAt + counts.kinds * 6
  const kinds = Array.from({ length: counts.kinds }, (_, i): ZoneKind => {
    const at = kindsAt + 6 * i
    const from = lettersAt + bytes[at + 5]!
    const text = bytes.toString('latin1', from, bytes.indexOf(0, from))
    return { offset: bytes.readInt32BE(at), isDst: bytes[at + 4] === 1, text }
  })
  const times = Array.from({ length: counts.times }, (_, i) =>
    timeBytes === 4 ? bytes.readInt32BE(start + 4 * i) : Number(bytes.readBigInt64BE(start + 8 * i)),
  )
  return {
    times,
    kinds: times.map((_, i) => kinds[bytes[indexesAt + i]!]!),
    first: kinds[0]!,
    names: new Set(kinds.map((kind) => kind.text)),
    rule: timeBytes === 4 ? '' : bytes.toString('latin1', end).trim(),
  }
}

/**
 * Undefined when there is no such folder, or none with zones. A server starts with one or two zones: only the folders on the way
 * to a name are read.
 */
export function openZoneFolder(folder: string): ZoneFolder | undefined {
  const known = new Map<string, ReadonlyMap<string, string>>()
  const kindOf = (name: string) => statSync(join(folder, name), { throwIfNoEntry: false })
  /** What lies directly in a folder, by names in small letters. */
  const entriesOf = (below: string): ReadonlyMap<string, string> => {
    const listed = known.get(below)
    if (listed !== undefined) return listed
    const entries = new Map<string, string>()
    for (const entry of readdirSync(join(folder, below)))
      if (!entry.startsWith('.')) entries.set(entry.toLowerCase(), below === '' ? entry : `${below}/${entry}`)
    known.set(below, entries)
    return entries
  }
  const find = (name: string): string | undefined => {
    let found = ''
    for (const part of name.toLowerCase().split('/')) {
      if (kindOf(found)?.isDirectory() !== true) return undefined
      const next = entriesOf(found).get(part)
      if (next === undefined) return undefined
      found = next
    }
    return kindOf(found)?.isFile() === true ? found : undefined
  }
  const namesBelow = (below: string): string[] =>
    [...entriesOf(below).values()].flatMap((name) => {
      const kind = kindOf(name)
      return kind?.isDirectory() ? namesBelow(name) : kind?.isFile() ? [name] : []
    })
  const read = (name: string): ZoneFile | undefined => parseZoneFile(readFileSync(join(folder, name)))
  const utc = find('utc') ?? find('etc/utc')
  if (utc === undefined || read(utc) === undefined) return undefined
  return {
    folder,
    find,
    names: () => namesBelow(''),
    get release() {
      return releaseOf(folder, find)
    },
    read,
  }
}

function releaseOf(folder: string, find: (name: string) => string | undefined): string | undefined {
  const version = find('+version')
  if (version !== undefined) return readFileSync(join(folder, version), 'latin1').trim()
  const source = find('tzdata.zi')
  return source === undefined ? undefined : /^# version (\S+)/.exec(readFileSync(join(folder, source), 'latin1'))?.[1]
}
