/**
 * The changes kept beside backups: all that is committed, a second later. Files are only added to, and each time anew begun, so
 * that one which was broken off needs no mending: what its torn end lacks comes again in the next one.
 *
 *     changes/2026-12-21T04-40-12.345Z      frames: u32 length, u32 CRC-32, contents
 *     the first frame                       { format, store, mark }
 *     the others                            f64 after, f64 up to (0: more comes), timing, a batch of what was committed between
 *     timing (timing.ts; not in format 1)   f64 since, f64 seen, u8 state of the clocks
 *
 * What lies between the two moments is complete with the frame that names its end. A length that leads nowhere is a torn end only
 * if nothing whole lies behind it.
 */

import { existsSync } from 'node:fs'
import { type FileHandle, mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { syncPath } from '../../storage/engine/sync-path.ts'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { type Archive, BackupError, writeWhole } from './archive.ts'
import { CLOCK_STATES, type Timing } from './timing.ts'

const FORMAT = 2
const HEAD_BYTES = 8
const MOMENTS_BYTES = 16
const TIMING_BYTES = 17
/** A file that has grown so large is followed by a new one. */
const FILE_BYTES = 64 << 20

export interface Frame {
  readonly after: Timestamp
  /** undefined: more comes. */
  readonly upTo: Timestamp | undefined
  /** undefined: an earlier release wrote it. */
  readonly timing: Timing | undefined
  /** Throws when it is not what was written. */
  batch(): Promise<Buffer>
}

const folderOf = (archive: string): string => join(archive, 'changes')

/** By which the server knows this folder. */
export async function copyName(archive: string): Promise<string> {
  const path = join(folderOf(archive), 'name')
  const there = await readFile(path, 'utf8').catch(() => undefined)
  if (there !== undefined) return there.trim()
  const name = crypto.randomUUID()
  await writeWhole(path, [Buffer.from(`${name}\n`)])
  return name
}

interface ChangesFile {
  readonly path: string
  /** undefined: its first frame is damaged, and it may be any store's. */
  readonly store: string | undefined
  readonly mark: string | undefined
}

/** Oldest first. */
async function allFiles(archive: string): Promise<readonly ChangesFile[]> {
  const names = await readdir(folderOf(archive)).catch(() => [])
  const found: ChangesFile[] = []
  // Sorted without the Z: a second file from the same moment has more digits before it.
  const stems = names.filter((name) => name.endsWith('Z')).map((name) => name.slice(0, -1))
  for (const stem of stems.sort()) {
    const path = join(folderOf(archive), `${stem}Z`)
    const head = await headOf(path).catch((error: unknown) => {
      if (error instanceof BackupError) return { format: FORMAT, store: undefined, mark: undefined }
      throw error
    })
    // Broken off before it began.
    if (head === undefined) continue
    if (head.format > FORMAT) throw new BackupError(`${path} was written by a later release: format ${head.format}`)
    found.push({ path, store: head.store, mark: head.mark })
  }
  return found
}
const filesOf = async (archive: string, store: string): Promise<readonly string[]> =>
  (await allFiles(archive)).filter((file) => (file.store ?? store) === store).map(({ path }) => path)

/** Of the last of a store's changes (lineage.ts); undefined: there are none, or they have none. */
export const lastMark = async (archive: string, store: string): Promise<string | undefined> =>
  (await allFiles(archive)).findLast((file) => file.store === store && file.mark !== undefined)?.mark

/** Where the changes that have this mark end. */
export async function endOfMark(archive: string, mark: string): Promise<Timestamp | undefined> {
  const paths = (await allFiles(archive)).filter((file) => file.mark === mark).map(({ path }) => path)
  return (await outerFrame(paths, 'last'))?.upTo
}

interface Head {
  readonly format: number
  readonly store: string
  readonly mark?: string
}

async function headOf(path: string): Promise<Head | undefined> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const frame = await frameAt(file, 0, size)
    if (frame === undefined && (await behindDamage(file, 0, size)) !== undefined) throw damageAt(path, 0)
    return frame && JSON.parse((await checked(file, path, frame)).toString())
  } finally {
    await file.close()
  }
}

const damageAt = (path: string, at: number): BackupError => new BackupError(`${path} is damaged at byte ${at}`)

interface Place {
  readonly start: number
  readonly length: number
  readonly sum: number
}

/** undefined: the file ends before it does, or has only the zeros that a power cut leaves. */
async function frameAt(file: FileHandle, at: number, size: number): Promise<Place | undefined> {
  const head = Buffer.alloc(HEAD_BYTES)
  if (at + HEAD_BYTES > size) return undefined
  await file.read(head, 0, HEAD_BYTES, at)
  const length = head.readUInt32LE(0)
  return length === 0 || at + HEAD_BYTES + length > size
    ? undefined
    : { start: at + HEAD_BYTES, length, sum: head.readUInt32LE(4) }
}

async function contentsOf(file: FileHandle, { start, length }: Place): Promise<Buffer> {
  const contents = Buffer.allocUnsafe(length)
  await file.read(contents, 0, length, start)
  return contents
}

async function checked(file: FileHandle, path: string, place: Place): Promise<Buffer> {
  const contents = await contentsOf(file, place)
  if (crc32(contents) !== place.sum) throw damageAt(path, place.start)
  return contents
}

/** Where the file goes on behind a frame at `at` that is not whole; undefined: nowhere. */
async function behindDamage(file: FileHandle, at: number, size: number): Promise<number | undefined> {
  if (size - at <= HEAD_BYTES) return undefined
  const rest = Buffer.alloc(size - at)
  await file.read(rest, 0, rest.length, at)
  for (let start = 1 + HEAD_BYTES; start + MOMENTS_BYTES <= rest.length; start++) {
    const length = rest.readUInt32LE(start - HEAD_BYTES)
    if (length < MOMENTS_BYTES || start + length > rest.length) continue
    const [after, upTo] = [rest.readDoubleLE(start), rest.readDoubleLE(start + 8)]
    if (!Number.isInteger(after) || after < 1 || !Number.isInteger(upTo) || (upTo !== 0 && upTo < after)) continue
    if (crc32(rest.subarray(start, start + length)) === rest.readUInt32LE(start - 4)) return at + start - HEAD_BYTES
  }
  // The last frame may be all there but for its length.
  return crc32(rest.subarray(HEAD_BYTES)) === rest.readUInt32LE(4) ? size : undefined
}

/** Of one file, checked, up to its torn end; in the place of damaged ones stands the error. */
async function* framesOf(path: string): AsyncGenerator<Frame | BackupError> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const isTimed = (await headOf(path))?.format !== 1
    const moments = Buffer.alloc(MOMENTS_BYTES + (isTimed ? TIMING_BYTES : 0))
    const head = await frameAt(file, 0, size)
    for (let at = head === undefined ? size : head.start + head.length; at < size;) {
      const place = await frameAt(file, at, size)
      const isWhole =
        place !== undefined && place.length >= moments.length && crc32(await contentsOf(file, place)) === place.sum
      if (!isWhole) {
        const next = await behindDamage(file, at, size)
        if (place === undefined && next === undefined) return
        yield damageAt(path, at)
        at = next ?? size
        continue
      }
      at = place.start + place.length
      await file.read(moments, 0, moments.length, place.start)
      const upTo = moments.readDoubleLE(8)
      yield {
        after: timestamp(moments.readDoubleLE(0)),
        upTo: upTo === 0 ? undefined : timestamp(upTo),
        timing: isTimed ? decodeTiming(moments.subarray(MOMENTS_BYTES)) : undefined,
        batch: async () => (await checked(file, path, place)).subarray(moments.length),
      }
    }
  } finally {
    await file.close()
  }
}

function decodeTiming(bytes: Buffer): Timing {
  return { sinceMs: bytes.readDoubleLE(0), seenMs: bytes.readDoubleLE(8), clocks: CLOCK_STATES[bytes.readUInt8(16)]! }
}

function encodeTiming({ sinceMs, seenMs, clocks }: Timing): Buffer {
  const bytes = Buffer.alloc(TIMING_BYTES)
  bytes.writeDoubleLE(sinceMs, 0)
  bytes.writeDoubleLE(seenMs, 8)
  bytes.writeUInt8(CLOCK_STATES.indexOf(clocks), 16)
  return bytes
}

/** Frames that go on from a moment without a gap, up to the one that reaches `until`. */
export async function* changesAfter(
  archive: string,
  store: string,
  after: Timestamp,
  until: Timestamp,
): AsyncGenerator<Frame> {
  let reached = after
  let damage: BackupError | undefined
  const paths = await filesOf(archive, store)
  for (const [i, path] of paths.entries()) {
    // A file holds what was committed before the next one begins.
    if (i + 1 < paths.length && (await beginningOf(paths[i + 1]!)) <= after) continue
    try {
      for await (const frame of continuing(path, reached)) {
        damage = undefined
        yield frame
        reached = frame.upTo ?? reached
        if (reached >= until) return
      }
    } catch (error) {
      // If it is a torn end, the next file has it again.
      if (!(error instanceof BackupError)) throw error
      damage = error
    }
  }
  if (damage !== undefined) throw damage
}

/**
 * A file's frames beyond a moment. Only the last frame of a stretch tells whether the stretch lies beyond it. Damage does not
 * matter where a later stretch still ends before that moment.
 */
async function* continuing(path: string, from: Timestamp): AsyncGenerator<Frame> {
  let reached = from
  let stretch: Frame[] = []
  let damage: BackupError | undefined
  for await (const frame of framesOf(path)) {
    if (frame instanceof BackupError) {
      damage = frame
      continue
    }
    if (frame.after > reached) break
    stretch.push(frame)
    if (frame.upTo === undefined) continue
    if (frame.upTo > reached) {
      if (damage !== undefined) break
      yield* stretch
      reached = frame.upTo
    }
    damage = undefined
    stretch = []
  }
  if (damage !== undefined) throw damage
}

/** How far the changes go on from a moment; what lies beyond `until` is not read. */
export async function reachOf(
  archive: string,
  store: string,
  after: Timestamp,
  until = timestamp(Number.MAX_SAFE_INTEGER),
): Promise<Timestamp> {
  let reached = after
  for await (const { upTo } of changesAfter(archive, store, after, until)) if (upTo !== undefined) reached = upTo
  return reached
}

/** Where a store's changes end: the last frame that is whole. */
export const lastMoment = async (archive: string, store: string): Promise<Timestamp | undefined> =>
  (await outerFrame(await filesOf(archive, store), 'last'))?.upTo

/** Whether a store's timestamps did not tell the time somewhere between these two. Damaged frames say nothing. */
export async function hadWrongClock(
  archive: string,
  store: string,
  after: Timestamp,
  upTo: Timestamp,
): Promise<boolean> {
  for (const file of await allFiles(archive)) {
    if (file.store !== store || (await beginningOf(file.path)) >= upTo) continue
    for await (const frame of framesOf(file.path)) {
      if (frame instanceof BackupError || frame.timing?.clocks !== 'differ') continue
      if (frame.after < upTo && (frame.upTo ?? frame.after) > after) return true
    }
  }
  return false
}

/** Milliseconds since 1970. */
export interface Period {
  readonly fromMs: number
  readonly toMs: number
}

/** From when to when a store's changes were kept, by the clock of the command that kept them; undefined: never. */
export async function followedPeriod(archive: string, store: string): Promise<Period | undefined> {
  const paths = (await allFiles(archive)).filter((file) => file.store === store).map(({ path }) => path)
  const [first, last] = [await outerFrame(paths, 'first'), await outerFrame(paths, 'last')]
  const timeOf = ({ timing, upTo }: Frame): number => timing?.seenMs ?? millisecondsOf(upTo!)
  return first && last && { fromMs: timeOf(first), toMs: timeOf(last) }
}

/** Of the whole frames that name their end. */
async function outerFrame(paths: readonly string[], which: 'first' | 'last'): Promise<Frame | undefined> {
  for (const path of which === 'first' ? paths : paths.toReversed()) {
    let found: Frame | undefined
    try {
      for await (const frame of framesOf(path)) {
        if (frame instanceof BackupError) break
        if (frame.upTo === undefined) continue
        found = frame
        if (which === 'first') break
      }
    } catch (error) {
      // After a power cut the end may be of the right length and hold nothing.
      if (!(error instanceof BackupError)) throw error
    }
    if (found !== undefined) return found
  }
  return undefined
}

/** Takes away what comes after none of the backups that are left. */
export async function forgetChanges(archive: Archive): Promise<void> {
  const oldest = new Map<string, number>()
  for (const { store, after } of (await archive.all()).reverse()) if (after !== undefined) oldest.set(store, after)
  const files = await allFiles(archive.folder)
  for (const store of new Set(files.flatMap(({ store }) => store ?? []))) {
    const paths = files.filter((file) => file.store === store).map(({ path }) => path)
    const after = oldest.get(store)
    for (const [i, path] of paths.entries()) {
      const next = paths[i + 1]
      // A file holds what was committed before the next one begins.
      const isNeeded = after !== undefined && (next === undefined || (await beginningOf(next)) > after)
      if (!isNeeded) await rm(path, { force: true })
    }
  }
}

/** Infinity: it holds nothing, or does not tell. */
async function beginningOf(path: string): Promise<number> {
  try {
    for await (const frame of framesOf(path)) {
      if (frame instanceof BackupError) break
      return frame.after
    }
  } catch (error) {
    if (!(error instanceof BackupError)) throw error
  }
  return Number.POSITIVE_INFINITY
}

/** The file that was being added to was deleted or moved. */
export class ChangesGone extends Error {}

/** Adds to the changes of a store, each piece as the server gives it. */
export class ChangeWriter {
  readonly #archive: string
  readonly #store: string
  readonly #mark: string | undefined
  #file: FileHandle | undefined
  #path = ''
  #bytes = 0

  constructor(archive: string, store: string, mark?: string) {
    this.#archive = archive
    this.#mark = mark
    this.#store = store
  }

  /** Resolves when it is on the disk, at the latest with the piece that ends its moment. */
  async add(piece: Buffer, timing: Timing): Promise<void> {
    const file = (this.#file ??= await this.#begin(timestamp(piece.readDoubleLE(0))))
    await this.#frame(
      file,
      Buffer.concat([piece.subarray(0, MOMENTS_BYTES), encodeTiming(timing), piece.subarray(MOMENTS_BYTES)]),
    )
    if (piece.readDoubleLE(8) === 0) return
    await file.datasync()
    if (!existsSync(this.#path)) throw new ChangesGone(`${this.#path} was deleted or moved`)
    if (this.#bytes > FILE_BYTES) await this.close()
  }

  async #begin(after: Timestamp): Promise<FileHandle> {
    const folder = folderOf(this.#archive)
    await mkdir(folder, { recursive: true, mode: 0o700 })
    // Begun and broken off at the same moment: that one holds nothing that this one will not.
    const path = join(folder, new Date(millisecondsOf(after)).toISOString().replaceAll(':', '-'))
    const isTaken = (await stat(path).catch(() => undefined)) !== undefined
    this.#path = isTaken ? `${path.slice(0, -1)}${Date.now()}Z` : path
    const file = await open(this.#path, 'wx', 0o600)
    try {
      await this.#frame(file, Buffer.from(JSON.stringify({ format: FORMAT, store: this.#store, mark: this.#mark })))
      await syncPath(folder)
    } catch (error) {
      await file.close()
      throw error
    }
    return file
  }

  async #frame(file: FileHandle, contents: Buffer): Promise<void> {
    const head = Buffer.alloc(HEAD_BYTES)
    head.writeUInt32LE(contents.length, 0)
    head.writeUInt32LE(crc32(contents), 4)
    await file.appendFile(Buffer.concat([head, contents]))
    this.#bytes += head.length + contents.length
  }

  async close(): Promise<void> {
    await this.#file?.close()
    this.#file = undefined
    this.#bytes = 0
  }
}
