/**
 * The engine over RocksDB: a thin layer on the native addon (native/).
 *
 * Keys, timestamps and results travel through two registered buffers (`control`, `values`) instead of JavaScript
 * values: a conversion costs as much as the read. Scans fill a page with versions resolved natively. Writes are handed
 * to a writer thread that commits all that waits with one fsync; it is woken once a turn of the event loop, so that
 * everything a turn commits shares that fsync. A thread that has nothing else to do writes a lone small commit itself.
 */

import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { constants } from 'node:os'
import { dirname, join } from 'node:path'
import { type Key, key, type Timestamp, timestamp } from '../keys/brand.ts'
import { addonFile, howToCompile } from './addon-file.ts'
import { asWriteBatch, familyNumber, rawFamily, WriteBatch } from './batch.ts'
import {
  type Batch,
  type BlockCounts,
  type ColumnFamily,
  type Engine,
  EngineError,
  type EngineOptions,
  type EngineReason,
  type Entries,
  type Found,
  PAGE_HEADER_BYTES,
  type Page,
  type Scanner,
  type ScanOptions,
} from './engine.ts'
import { checkNothingIsMissing, forgetConsent } from './missing-files.ts'
import { refuseOtherFolders, setOthersLogsAside } from './others-files.ts'
import { rowsOf } from './page.ts'

const ROCKSDB_VERSION = '6.17.3'
const CACHE_BYTES = 128 << 20
const WRITE_BUFFER_BYTES = 64 << 20
const PAGE_BYTES = 320 << 10 // of a cursor: a page ends after the row that crosses 256 KiB
const KEPT_BYTES_MAX = 1 << 20 // a buffer that grew beyond it for one large value is given back
const CONTROL_BYTES = 16 << 10
const VALUES_BYTES = 64 << 10
const TRIM_MS = 1000 // how long an idle iterator may hold memory and files that are otherwise dead
const DESCRIPTORS = 16 // that have to be free before writing is tried again
const TWO_32 = 4294967296
const LOOP_COPY_MAX = 40

// Places in `control`, as in native/binding.cc.
const FROM_BYTES = 0
const TO_BYTES = 1
const AT_LOW = 2
const AT_HIGH = 3
const SLOT = 4
const ROWS = 5
const FLAGS = 6
const AHEAD = 7
const STATUS = 8
const RESULT_A = 9
const RESULT_B = 10
const LOW = 11
const HIGH = 12
const VALUE_BYTES = 13
const KEYS_AT = 64

const NONE = 0
const FOUND = 1
const DELETED = 2
const GROW = 3

const FLAG_FIRST = 1
const FLAG_REVERSE = 2
const FLAG_TOMBSTONES = 4
const FLAG_VERSIONS = 8
const FLAG_AHEAD = 16
const FLAG_COUNT_ONLY = 32
const FLAG_NARROW = 64
const FLAG_RESTS = 128

/** Reasons that are gone when others give something back. */
const PASSING: ReadonlySet<EngineReason> = new Set(['disk-full', 'too-many-files'])
const RESUME_MS = 1000

const WRITE_SYNC = 1
const WRITE_DELETES_RANGES = 2
const WRITE_LENT = 4
const WRITE_MAKES_ROOM = 8
/** A batch of so many bytes is not copied here: that would take a millisecond. */
const LENT_BYTES_MIN = 1 << 20
/** A smaller one that needs no fsync is written by this thread: handing it over and back would take longer. */
const AT_ONCE_BYTES_MAX = 16 << 10
/** Writes in a row that do not wait for the event loop: a loop of commits has to leave timers their turn. */
const HURRIED_MAX = 8

interface NativeEngine {
  registerBuffers(control: Buffer, values: Buffer): void
  registerSlot(slot: number, family: number, page: Buffer): void
  get(): void
  getRaw(family: number): void
  getMany(keys: Buffer, count: number): void
  changedSince(): void
  fill(): void
  settle(slot: number): void
  release(slot: number): void
  trim(busy: Buffer): void
  lastError(): NativeError
  approximateBytes(): number
  approximateKeys(): number
  blocks(): BlockCounts
  property(family: number, name: string): string | undefined
  write(batch: Buffer, bytes: number, flags: number, refusals: number): boolean
  /** These three are not in an addon that was compiled before there were such ways. */
  writeAtOnce?(batch: Buffer, bytes: number): boolean
  writeHere?(): boolean
  isInPlace?(): boolean
  wake(): void
  checkpoint(path: string): Promise<void>
  flush(): Promise<void>
  compact(): Promise<void>
  rewrite(oldestReader: number, share: number): Promise<number>
  discard(): Promise<void>
  endRewriting(): void
  writingProgress(): number
  resume(refusals: number): Promise<void>
  load(rows: Buffer, start: number, end: number, areEntries: boolean, atLow: number, atHigh: number): Promise<void>
  loadEnd(commit: boolean): Promise<void>
  unload(buffer: Buffer): number
  close(): Promise<void>
}

type NativeError = Error & { readonly code: EngineReason }

interface NativeModule {
  readonly rocksdbVersion: string
  checkFile(path: string): Promise<void>
  selfTest(path: string, batch: Buffer, bytes: number, at: number, page: Buffer): number
  open(
    path: string,
    cacheBytes: number,
    writeBufferBytes: number,
    noSync: boolean,
    onDone: (batches: number, error: NativeError | undefined, refusals: number) => void,
    meanwhile: (() => void) | undefined,
    owns: boolean,
  ): NativeEngine
}

type Done = (error: Error | undefined) => void

let loaded: NativeModule | undefined

/** Loads the addon once. It is tested before its first use, not at every start: a file beside it names the build that was. */
function native(path: string): NativeModule {
  if (loaded) return loaded
  const require = createRequire(import.meta.url)
  const file = addonFile(join(import.meta.dirname, 'native'), 'engine')
  if (file === undefined) {
    throw new EngineError('invalid', `the native storage engine is not built: ${howToCompile()}`)
  }
  let module: NativeModule
  try {
    module = require(file) as NativeModule
  } catch (error) {
    // An older C library, say, where npm was told to run no scripts.
    throw new EngineError('invalid', `${(error as Error).message}: ${howToCompile()}`)
  }
  if (module.rocksdbVersion !== ROCKSDB_VERSION) {
    throw new EngineError(
      'invalid',
      `the native storage engine was built for RocksDB ${module.rocksdbVersion}, not ${ROCKSDB_VERSION}: ${howToCompile()}`,
    )
  }
  const { size, mtimeMs } = statSync(file)
  const build = `${size} ${mtimeMs} ${process.version}`
  const tested = `${file}.tested`
  if (!existsSync(tested) || readFileSync(tested, 'latin1') !== build) {
    selfTest(module, path)
    note(tested, build)
  }
  loaded = module
  return module
}

/** Where nothing may be written, the next start tests again. */
function note(file: string, text: string): void {
  try {
    writeFileSync(file, text, 'latin1')
  } catch (error) {
    if (!['EACCES', 'EPERM', 'EROFS', 'ENOSPC'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}

function engineError(error: unknown, path: string): Error {
  // Under jest, the addon's errors are of another world than this module's Error.
  if (!Error.isError(error) || error instanceof EngineError) return error as Error
  const { code, message } = error as NativeError
  if (code === 'locked') return new EngineError('locked', `the data folder ${path} is in use by another process`)
  // RocksDB may run its own words and a status's message together.
  return new EngineError(code ?? 'io', message.replaceAll('\n', ' ').replace(/left on device(?=[\w/])/, '$&: '))
}

export interface RocksEngine extends Engine {
  /** RocksDB's own properties, for metrics and tools, e.g. `rocksdb.levelstats`. */
  property(family: ColumnFamily, name: string): string | undefined
  /** False: its path leads to another folder by now, or to none. It makes no files then, so the next flush ends all writing. */
  isInPlace(): boolean
}

/** Opens the store in a folder, made when it is missing. Throws EngineError. Threads that open one path share it. */
export function openRocksEngine(options: EngineOptions): RocksEngine {
  try {
    mkdirSync(options.path, { recursive: true })
    refuseOtherFolders(options.path)
    setOthersLogsAside(options.path)
    checkNothingIsMissing(options.path)
  } catch (error) {
    if (error instanceof EngineError) throw error
    const { code, message } = error as NodeJS.ErrnoException
    throw new EngineError(code === 'ENOSPC' ? 'disk-full' : 'io', message)
  }
  const path = realpathSync(options.path)
  const engine = new Rocks(native(path), { ...options, path })
  forgetConsent(path)
  return engine
}

/** Reads a data file of a checkpoint. Rejects with EngineError where a block has not its checksum. */
export const checkDataFile = (file: string): Promise<void> =>
  native(dirname(file))
    .checkFile(file)
    .catch((error: unknown) => Promise.reject(engineError(error, file)))

class Rocks implements RocksEngine {
  readonly #native: NativeEngine
  readonly #path: string
  #control = Buffer.alloc(CONTROL_BYTES)
  #words: Uint32Array
  #values = Buffer.allocUnsafeSlow(VALUES_BYTES)
  #keys = Buffer.allocUnsafeSlow(4096)
  readonly #pages: Buffer[] = []
  readonly #free: number[][] = [[], [], [], []]
  #busy = Buffer.alloc(16)
  #waiting: (Done | undefined)[] = []
  /** Bytes of large batches that wait, which the writer reads where they are. */
  readonly #lent: Buffer[] = []
  #firstWaiting = 0
  #wakes = false
  #hurried = 0
  #closed: Promise<void> | undefined
  #drained: (() => void) | undefined
  #loading: Promise<void> = Promise.resolve()
  readonly #working = new Set<Promise<unknown>>()
  #rewritings = 0
  readonly #trimmer: NodeJS.Timeout
  readonly #onWriting: ((stopped: EngineError | undefined) => void) | undefined
  readonly #hasTime: (() => boolean) | undefined
  #resumer: NodeJS.Timeout | undefined
  #isStopped = false
  /** Of the store's, those that this thread knows of: what it writes from then on does not build on them. */
  #refusals = 0

  constructor(module: NativeModule, options: EngineOptions) {
    this.#path = options.path
    this.#onWriting = options.onWriting
    this.#hasTime = options.hasTime
    try {
      this.#native = module.open(
        options.path,
        options.cacheBytes ?? CACHE_BYTES,
        options.writeBufferBytes ?? WRITE_BUFFER_BYTES,
        options.unsafeNoSync ?? false,
        (batches, error, refusals) => this.#onDone(batches, error, refusals),
        options.meanwhile,
        options.owns ?? false,
      )
    } catch (error) {
      throw engineError(error, options.path)
    }
    this.#words = words(this.#control)
    this.#native.registerBuffers(this.#control, this.#values)
    this.#trimmer = setInterval(() => this.#trim(), TRIM_MS).unref()
  }

  get(rowKey: Key, at: Timestamp): Found | undefined {
    if (this.#closed) throw closed()
    const status = this.#read(rowKey, at)
    if (status !== FOUND) return undefined
    const w = this.#words
    return { buffer: this.#values, start: 0, end: w[RESULT_A]!, timestamp: timestamp(w[HIGH]! * TWO_32 + w[LOW]!) }
  }

  newest(rowKey: Key): { readonly timestamp: Timestamp; readonly deleted: boolean } | undefined {
    if (this.#closed) throw closed()
    const status = this.#read(rowKey, Number.MAX_SAFE_INTEGER)
    if (status === NONE) return undefined
    const w = this.#words
    return { timestamp: timestamp(w[HIGH]! * TWO_32 + w[LOW]!), deleted: status === DELETED }
  }

  #read(rowKey: Key, at: number): number {
    const length = rowKey.length
    const control = this.#control
    if (length > LOOP_COPY_MAX) this.#putLongKey(rowKey)
    else for (let i = 0; i < length; i++) control[KEYS_AT + i] = rowKey.charCodeAt(i)
    const w = this.#words
    w[FROM_BYTES] = length
    w[AT_LOW] = at
    w[AT_HIGH] = at / TWO_32
    this.#native.get()
    const status = w[STATUS]!
    if (status <= DELETED) return status
    if (status !== GROW) throw this.#failure()
    this.#growValues(w[RESULT_A]!)
    return this.#read(rowKey, at)
  }

  getMany(keys: readonly Key[], at: Timestamp): Page {
    if (this.#closed) throw closed()
    let size = 0
    for (const k of keys) size += 4 + k.length
    if (size > this.#keys.length) this.#keys = Buffer.allocUnsafeSlow(size * 2)
    const packed = this.#keys
    let o = 0
    for (const k of keys) {
      const { length } = k
      o = packed.writeUInt32LE(length, o)
      if (length > LOOP_COPY_MAX) packed.latin1Write(k, o)
      else for (let i = 0; i < length; i++) packed[o + i] = k.charCodeAt(i)
      o += length
    }
    return this.#getPacked(keys.length, at)
  }

  getNamed({ buffer, bytes, count }: Page, at: Timestamp): Page {
    if (this.#closed) throw closed()
    if (bytes > this.#keys.length) this.#keys = Buffer.allocUnsafeSlow(bytes * 2)
    const from = new DataView(buffer.buffer, buffer.byteOffset, bytes)
    const to = new DataView(this.#keys.buffer, this.#keys.byteOffset, bytes)
    for (let row = 0, o = 0; row < bytes;) {
      const length = from.getUint32(row + 4, true)
      const start = row + PAGE_HEADER_BYTES + from.getUint32(row, true)
      to.setUint32(o, length, true)
      o += 4
      let i = 0
      for (; i + 4 <= length; i += 4) to.setInt32(o + i, from.getInt32(start + i, true), true)
      for (; i < length; i++) to.setUint8(o + i, from.getUint8(start + i))
      o += length
      row = start + length
    }
    return this.#getPacked(count, at)
  }

  #getPacked(count: number, at: Timestamp): Page {
    this.#setTime(at)
    const w = this.#words
    this.#native.getMany(this.#keys, count)
    if (w[STATUS] === GROW) {
      if (w[RESULT_B]! > PAGE_BYTES_MAX) throw tooWide(count)
      this.#growValues(w[RESULT_B]!)
      this.#native.getMany(this.#keys, count)
    }
    // The size is told in 32 bits.
    if (w[STATUS] === GROW) throw tooWide(count)
    if (w[STATUS] !== FOUND) throw this.#failure()
    return { buffer: this.#values, bytes: w[RESULT_B]!, count: w[RESULT_A]! }
  }

  scan(options: ScanOptions): Scanner {
    if (this.#closed) throw closed()
    let flags = options.reverse ? FLAG_REVERSE : 0
    if (options.tombstones) flags |= FLAG_TOMBSTONES
    if (options.versions) flags |= FLAG_VERSIONS
    if (options.rests) flags |= FLAG_RESTS
    if (flags === 0) {
      flags = (options.ahead ? FLAG_AHEAD : 0) | (options.countOnly ? FLAG_COUNT_ONLY : 0)
      if (options.valueBytes !== undefined) flags |= FLAG_NARROW
    }
    return this.#cursor(0, options.from, options.to, options.at, flags, options.valueBytes)
  }

  changedSince(from: Key, to: Key, after: Timestamp): boolean {
    if (this.#closed) throw closed()
    if (from >= to) return false
    this.#setSpan(from, to)
    this.#setTime(after)
    this.#native.changedSince()
    const status = this.#words[STATUS]!
    if (status !== FOUND && status !== NONE) throw this.#failure()
    return status === FOUND
  }

  getRaw(family: ColumnFamily, rawKey: Key): Buffer | undefined {
    if (this.#closed) throw closed()
    const number = rawFamily(family)
    this.#setSpan(rawKey, '')
    const w = this.#words
    this.#native.getRaw(number)
    if (w[STATUS] === GROW) {
      this.#growValues(w[RESULT_A]!)
      this.#native.getRaw(number)
    }
    if (w[STATUS] === NONE) return undefined
    if (w[STATUS] !== FOUND) throw this.#failure()
    return Buffer.from(this.#values.subarray(0, w[RESULT_A]))
  }

  *scanRaw(family: ColumnFamily, from: Key, to: Key): Iterable<readonly [Key, Buffer]> {
    if (this.#closed) throw closed()
    const scanner = this.#cursor(rawFamily(family), from, to, 0, 0)
    try {
      for (let page = scanner.next(1024); page; page = scanner.next(1024)) {
        for (const row of rowsOf(page)) yield [row.key, row.value]
      }
    } finally {
      scanner.close()
    }
  }

  createBatch(): Batch {
    return new WriteBatch()
  }

  write(batch: Batch, durability: 'synced' | 'buffered'): Promise<void> {
    return new Promise((resolve, reject) => {
      this.writeThen(batch, durability, (error) => (error ? reject(error) : resolve()))
    })
  }

  writeThen(batch: Batch, durability: 'synced' | 'buffered', done: Done): void {
    if (this.#closed) {
      queueMicrotask(() => done(closed()))
      return
    }
    const b = asWriteBatch(batch)
    let flags = (durability === 'synced' ? WRITE_SYNC : 0) | (b.deletesRanges ? WRITE_DELETES_RANGES : 0)
    if (b.makesRoom) flags |= WRITE_MAKES_ROOM
    const isSmallAndNext = flags === 0 && b.bytes <= AT_ONCE_BYTES_MAX && this.#waiting.length === 0
    if (isSmallAndNext && this.#native.writeAtOnce?.(b.buffer, b.bytes) === true) {
      process.nextTick(done, undefined)
      return
    }
    if (b.bytes < LENT_BYTES_MIN) this.#waiting.push(done)
    else {
      flags |= WRITE_LENT
      this.#lent.push(b.lend())
      this.#waiting.push((error) => {
        this.#lent.shift()
        done(error)
      })
    }
    if (!this.#native.write(b.buffer, b.bytes, flags, this.#refusals)) return
    if (this.#hurried < HURRIED_MAX && this.#hasTime?.() === true) {
      // Nobody is there to share the fsync, so it need not wait for the end of the turn.
      this.#hurried++
      void Promise.resolve().then(this.#writeHere)
    } else if (b.isUrgent) process.nextTick(this.#wake)
    else if (!this.#wakes) {
      this.#wakes = true
      setImmediate(this.#wake)
    }
  }

  readonly #wake = (): void => {
    this.#wakes = false
    this.#hurried = 0
    if (this.#hasTime?.() === true) this.#writeHere()
    else this.#native.wake()
  }

  readonly #writeHere = (): void => {
    if (this.#closed === undefined && this.#native.writeHere?.() === true) this.#onDone(1, undefined, this.#refusals)
    else this.#native.wake()
  }

  #onDone(batches: number, nativeError: NativeError | undefined, refusals: number): void {
    this.#refusals = refusals
    const error = nativeError && engineError(nativeError, this.#path)
    if (error instanceof EngineError) this.#writingEnded(error)
    for (let i = 0; i < batches; i++) {
      const done = this.#waiting[this.#firstWaiting]!
      this.#waiting[this.#firstWaiting++] = undefined
      try {
        done(error)
      } catch (thrown) {
        // A callback's error is its owner's: it must not keep the others from hearing.
        queueMicrotask(() => {
          throw thrown
        })
      }
    }
    if (this.#firstWaiting === this.#waiting.length) {
      this.#waiting = []
      this.#firstWaiting = 0
      this.#drained?.()
    } else if (this.#firstWaiting > 4096) {
      this.#waiting = this.#waiting.slice(this.#firstWaiting)
      this.#firstWaiting = 0
    }
  }

  /** Said once. Where room is all that is missing, it is looked for from now on. */
  #writingEnded(error: EngineError): void {
    if (this.#isStopped || this.#closed) return
    this.#isStopped = true
    this.#onWriting?.(error)
    if (PASSING.has(error.reason)) this.#resumeSoon()
  }

  #resumeSoon(): void {
    this.#resumer = setTimeout(() => void this.#tryToResume(), RESUME_MS).unref()
  }

  async #tryToResume(): Promise<void> {
    if (this.#closed) return
    try {
      if (hasDescriptors(this.#path)) {
        await this.#slow(this.#native.resume(this.#refusals))
        this.#isStopped = false
        this.#onWriting?.(undefined)
        return
      }
    } catch (error) {
      if (this.#closed) return
      if (!(error instanceof EngineError) || !PASSING.has(error.reason)) {
        this.#onWriting?.(error instanceof EngineError ? error : new EngineError('io', (error as Error).message))
        return
      }
    }
    this.#resumeSoon()
  }

  ingest(rows: Iterable<Page | Entries>, at: Timestamp): Promise<void> {
    const load = this.#loading.then(async () => {
      if (this.#closed) throw closed()
      try {
        for (const some of rows) {
          const isPage = 'bytes' in some
          const [start, end] = isPage ? [0, some.bytes] : [some.start, some.end]
          await this.#native.load(some.buffer, start, end, !isPage, at >>> 0, (at / TWO_32) >>> 0)
        }
      } catch (error) {
        await this.#native.loadEnd(false)
        throw engineError(error, this.#path)
      }
      await this.#slow(this.#native.loadEnd(true))
    })
    this.#loading = load.catch(() => undefined) // the caller hears of it; the next load begins anew
    return load
  }

  unload(buffer: Buffer): void {
    if (this.#closed) throw closed()
    const code = this.#native.unload(buffer)
    if (code === 0) return
    const reason = code === constants.errno.ENOSPC || code === constants.errno.EDQUOT ? 'disk-full' : 'io'
    throw new EngineError(reason, `could not write memory to a file in ${this.#path}: error ${code}`)
  }

  async checkpoint(path: string): Promise<void> {
    if (this.#closed) throw closed()
    await this.#slow(this.#native.checkpoint(path))
  }

  async flush(): Promise<void> {
    if (this.#closed) throw closed()
    await this.#slow(this.#native.flush())
  }

  async compact(): Promise<void> {
    if (this.#closed) throw closed()
    await this.#slow(this.#native.compact())
  }

  async rewrite(from: Key, to: Key, oldestReader: Timestamp, share = 1): Promise<number | undefined> {
    const removed = await this.#writeAnew(from, to, () => this.#native.rewrite(oldestReader, share))
    return removed < 0 ? undefined : removed
  }

  discard(from: Key, to: Key): Promise<void> {
    return this.#writeAnew(from, to, () => this.#native.discard())
  }

  async #writeAnew<T>(from: Key, to: Key, work: () => Promise<T>): Promise<T> {
    if (this.#closed) throw closed()
    this.#setSpan(from, to)
    this.#rewritings++
    try {
      return await this.#slow(work())
    } finally {
      this.#rewritings--
    }
  }

  approximateBytes(from: Key, to: Key): number {
    if (this.#closed) throw closed()
    if (from >= to) return 0
    this.#setSpan(from, to)
    return this.#native.approximateBytes()
  }

  approximateKeys(): number {
    if (this.#closed) throw closed()
    return this.#native.approximateKeys()
  }

  writingProgress(): number | undefined {
    return this.#closed || this.#waiting.length === 0 ? undefined : this.#native.writingProgress()
  }

  blocks(): BlockCounts {
    return this.#native.blocks()
  }

  property(family: ColumnFamily, name: string): string | undefined {
    if (this.#closed) throw closed()
    return this.#native.property(familyNumber(family), name)
  }

  isInPlace(): boolean {
    if (this.#closed) throw closed()
    return this.#native.isInPlace?.() ?? true
  }

  close(): Promise<void> {
    this.#closed ??= this.#close()
    return this.#closed
  }

  async #close(): Promise<void> {
    clearInterval(this.#trimmer)
    clearTimeout(this.#resumer)
    if (this.#waiting.length > 0) {
      this.#native.wake()
      await new Promise<void>((resolve) => {
        this.#drained = resolve
      })
    }
    await this.#loading
    if (this.#rewritings > 0) this.#native.endRewriting()
    await Promise.allSettled(this.#working) // they hold the store open; their callers hear how they end
    await this.#slow(this.#native.close())
  }

  async #slow<T>(work: Promise<T>): Promise<T> {
    this.#working.add(work)
    try {
      return await work
    } catch (error) {
      throw engineError(error, this.#path)
    } finally {
      this.#working.delete(work)
    }
  }

  #failure(): Error {
    return engineError(this.#native.lastError(), this.#path)
  }

  #cursor(family: number, from: Key, to: Key, at: number, flags: number, valueBytes = 0): Scanner {
    let slot = -1
    let ended = from >= to
    let first = FLAG_FIRST
    let isAhead = 0
    const close = () => {
      ended = true
      if (slot < 0) return
      if (isAhead !== 0 && !this.#closed) this.#native.settle(slot)
      this.#releaseSlot(slot, family)
      slot = -1
    }
    const next = (rows: number): Page | undefined => {
      if (ended) return undefined
      if (this.#closed) throw closed()
      if (slot < 0) slot = this.#takeSlot(family)
      if (first) {
        this.#setSpan(from, to)
        this.#setTime(at)
        this.#words[VALUE_BYTES] = valueBytes
      }
      const w = this.#words
      for (;;) {
        w[SLOT] = slot
        w[ROWS] = rows
        w[FLAGS] = flags | first
        this.#native.fill()
        first = 0
        isAhead = w[AHEAD]!
        const status = w[STATUS]!
        if (status === FOUND) return { buffer: this.#pages[slot]!, bytes: w[RESULT_B]!, count: w[RESULT_A]! }
        if (status === GROW) {
          this.#setPage(slot, family, w[RESULT_B]!)
          continue
        }
        close()
        if (status === NONE) return undefined
        throw this.#failure()
      }
    }
    return { next, close }
  }

  #takeSlot(family: number): number {
    let slot = this.#free[family]!.pop()
    if (slot === undefined) {
      slot = this.#pages.length
      this.#setPage(slot, family, PAGE_BYTES)
      if (slot >= this.#busy.length) this.#busy = Buffer.concat([this.#busy, Buffer.alloc(this.#busy.length)])
    }
    this.#busy[slot] = 1
    return slot
  }

  #releaseSlot(slot: number, family: number): void {
    this.#busy[slot] = 0
    if (this.#closed) return
    if (this.#pages[slot]!.length > KEPT_BYTES_MAX) this.#setPage(slot, family, PAGE_BYTES)
    if (family !== 0) this.#native.release(slot)
    this.#free[family]!.push(slot)
  }

  #setPage(slot: number, family: number, bytes: number): void {
    const page = Buffer.allocUnsafeSlow(bytes)
    this.#pages[slot] = page
    this.#native.registerSlot(slot, family, page)
  }

  #trim(): void {
    if (this.#values.length > KEPT_BYTES_MAX) {
      this.#values = Buffer.allocUnsafeSlow(VALUES_BYTES)
      this.#native.registerBuffers(this.#control, this.#values)
    }
    this.#native.trim(this.#busy)
  }

  #setTime(at: number): void {
    this.#words[AT_LOW] = at
    this.#words[AT_HIGH] = at / TWO_32
  }

  #setSpan(from: string, to: string): void {
    const needed = KEYS_AT + from.length + to.length
    if (needed > this.#control.length) this.#growControl(needed)
    copyKey(from, this.#control, KEYS_AT)
    copyKey(to, this.#control, KEYS_AT + from.length)
    this.#words[FROM_BYTES] = from.length
    this.#words[TO_BYTES] = to.length
  }

  #putLongKey(rowKey: Key): void {
    if (KEYS_AT + rowKey.length > this.#control.length) this.#growControl(KEYS_AT + rowKey.length)
    this.#control.latin1Write(rowKey, KEYS_AT)
  }

  #growControl(needed: number): void {
    this.#control = Buffer.alloc(needed * 2)
    this.#words = words(this.#control)
    this.#native.registerBuffers(this.#control, this.#values)
  }

  #growValues(needed: number): void {
    this.#values = Buffer.allocUnsafeSlow(needed + (needed >> 1))
    this.#native.registerBuffers(this.#control, this.#values)
  }
}

const PAGE_BYTES_MAX = 2 ** 31 - 1
const tooWide = (count: number) =>
  new EngineError('invalid', `${count} rows that are read together take more than 2 GiB`)

/** As many as new logs and data files want at once. */
function hasDescriptors(folder: string): boolean {
  const open: number[] = []
  try {
    while (open.length < DESCRIPTORS) open.push(openSync(folder, 'r'))
    return true
  } catch (error) {
    if (!['EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    return false
  } finally {
    for (const descriptor of open) closeSync(descriptor)
  }
}

const words = (control: Buffer) => new Uint32Array(control.buffer, control.byteOffset, KEYS_AT / 4)

function copyKey(from: string, to: Buffer, at: number): void {
  const { length } = from
  if (length > LOOP_COPY_MAX) to.latin1Write(from, at)
  else for (let i = 0; i < length; i++) to[at + i] = from.charCodeAt(i)
}

const closed = () => new EngineError('closed', 'the engine is closed')

/**
 * What the addon was compiled from must fit together, which a link cannot see: a tiny store is written, read back and
 * scanned both ways. Throws EngineError 'invalid'.
 */
function selfTest(module: NativeModule, folder: string): void {
  const path = mkdtempSync(join(folder, 'self-test-'))
  try {
    const batch = new WriteBatch()
    const at = 1_000
    const value = (text: string) => Buffer.from(text)
    batch.put(key('a'), 5, value('old'))
    batch.put(key('a'), 7, value('new'))
    batch.put(key('a'), 2_000, value('later'))
    batch.put(key('ab'), 6, value('longer'))
    batch.remove(key('b'), 8)
    batch.putRaw('local', key('raw'), value('raw'))
    const page = Buffer.alloc(4096)
    const bytes = module.selfTest(path, batch.buffer, batch.bytes, at, page)
    const seen = rowsOf({ buffer: page, bytes, count: 4 }).map((r) => `${r.key}@${r.timestamp}=${r.value}`)
    if (seen.join(' ') !== 'a@7=new ab@6=longer ab@6=longer a@7=new') {
      throw new EngineError(
        'invalid',
        `the native storage engine fails its self-test (${seen.join(' ')}): run \`npm run install\``,
      )
    }
  } catch (error) {
    throw engineError(error, path)
  } finally {
    rmSync(path, { recursive: true })
  }
}
