/**
 * A snapshot's bytes in a browser: from a file the user chose, or from a web server by ranges. What came is kept in IndexedDB, so the
 * same snapshot opens without a network afterwards:
 *
 *     read ─► pages in memory ─► pages kept ─► ranges of what is missing, neighbours in one request
 *
 * The first request asks the server for the file's size and tag (ETag, or its date): pages of another tag are forgotten. A server
 * without ranges sends the whole file, which is kept too. A file without a readable tag is recognized by its last bytes.
 */
import type { SnapshotSource } from '../storage/engine/snapshot.ts'
import { type Kept, openShelf, type Shelf } from './shelf.ts'

const PAGE_BYTES = 32 << 10
const SILENCE_MS = 30_000

/** Enough to cover the footer. */
const ENDING_BYTES = 64

export interface Source extends SnapshotSource {
  /** Drops the cached bytes, once they have proved damaged. */
  forget?(): Promise<void>
}

class LoadError extends Error {
  readonly code: string
  /** The network or the server is down, as opposed to the file being gone or forbidden. */
  readonly isOutage: boolean
  constructor(url: string, reason: string, status?: number) {
    super(`could not load ${url}: ${reason}`)
    this.code = status === 404 || status === 410 ? '58P01' : '58030'
    this.isOutage = status === undefined || status >= 500 || status === 408 || status === 429
  }
}

export async function openSource(from: string | Blob): Promise<Source> {
  if (typeof from !== 'string') return ofBlob(from)
  const shelf = await openShelf(from)
  try {
    return await openOnline(from, shelf)
  } catch (error) {
    if (!(error instanceof LoadError && error.isOutage) || shelf.last === undefined) throw error
    return new Remote(from, shelf, shelf.last)
  }
}

async function openOnline(url: string, shelf: Shelf): Promise<Source> {
  const [about] = await request(url, { method: 'HEAD' })
  const size = Number(about.headers.get('Content-Length'))
  const hasSize = about.ok && size > 0 && !about.headers.has('Content-Encoding')
  const { last } = shelf
  if (about.ok && last?.tag !== undefined && last.tag === tagOf(about) && (!hasSize || size === last.size)) {
    const kept = await shelf.count()
    if (hasSize ? kept > 0 : kept === pageCount(last.size)) return new Remote(url, shelf, last)
  }
  // The file's end is needed in any case.
  const from = Math.max(0, pageCount(size) - 2) * PAGE_BYTES
  const { bytes, tag, isRange } = await download(url, hasSize ? [from, size] : undefined)
  const file = { size: isRange ? size : bytes.length, tag, ending: bytes.subarray(-ENDING_BYTES).join() }
  await shelf.begin(file)
  const remote = new Remote(url, shelf, file)
  await remote.take(isRange ? from : 0, bytes)
  return remote
}

const pageCount = (size: number): number => Math.ceil(size / PAGE_BYTES)

/** It may take any time while bytes keep coming. All queries wait behind it. */
async function request(url: string, options: RequestInit): Promise<readonly [Response, Uint8Array]> {
  const giving = new AbortController()
  const giveUpLater = () =>
    setTimeout(() => giving.abort(new Error(`nothing came for ${SILENCE_MS / 1000} s`)), SILENCE_MS)
  let timer = giveUpLater()
  try {
    const response = await fetch(url, { ...options, cache: 'no-store', signal: giving.signal })
    const watched = new TransformStream<Uint8Array, Uint8Array>({
      transform(piece, onward) {
        clearTimeout(timer)
        timer = giveUpLater()
        onward.enqueue(piece)
      },
    })
    return [response, new Uint8Array(await new Response(response.body?.pipeThrough(watched)).arrayBuffer())]
  } catch (error) {
    throw new LoadError(url, ((giving.signal.reason ?? error) as Error).message)
  } finally {
    clearTimeout(timer)
  }
}

/** ETag is hidden from pages of another origin, the date is not. */
const tagOf = ({ headers }: Response): string | undefined =>
  headers.get('ETag') ?? headers.get('Last-Modified') ?? undefined

interface Download {
  readonly bytes: Uint8Array
  readonly tag: string | undefined
  readonly isRange: boolean
}

async function download(url: string, range: readonly [from: number, to: number] | undefined): Promise<Download> {
  // A range of this form needs no CORS preflight.
  const headers = range === undefined ? {} : { Range: `bytes=${range[0]}-${range[1] - 1}` }
  const [response, bytes] = await request(url, { headers })
  const { ok, status, statusText } = response
  // Some servers refuse a range instead of ignoring it.
  if (range !== undefined && [400, 416, 501].includes(status)) return await download(url, undefined)
  if (!ok) throw new LoadError(url, `the server answered ${status} ${statusText}`, status)
  return { bytes, tag: tagOf(response), isRange: status === 206 }
}

const ofBlob = (blob: Blob): SnapshotSource => ({
  size: blob.size,
  async read(from, to) {
    return new Uint8Array(await blob.slice(from, to).arrayBuffer())
  },
})

class Remote implements Source {
  readonly size: number
  readonly #url: string
  readonly #tag: string | undefined
  readonly #shelf: Shelf
  /** The last download's pages: the engine keeps what it has made of earlier ones. */
  readonly #recent = new Map<number, Uint8Array>()

  constructor(url: string, shelf: Shelf, { size, tag }: Kept) {
    this.#url = url
    this.#shelf = shelf
    this.size = size
    this.#tag = tag
  }

  async read(from: number, to: number): Promise<Uint8Array> {
    const first = Math.floor(from / PAGE_BYTES)
    const last = Math.floor((to - 1) / PAGE_BYTES)
    const pages: (Uint8Array | undefined)[] = await Promise.all(
      Array.from(
        { length: last - first + 1 },
        async (_, i) => this.#recent.get(first + i) ?? (await this.#shelf.get(first + i)),
      ),
    )
    for (let at = 0; at < pages.length; at++) {
      if (pages[at] !== undefined) continue
      let end = at + 1
      while (end < pages.length && pages[end] === undefined) end++
      const fetched = await this.#fetch(first + at, first + end)
      for (let i = at; i < end; i++) pages[i] = fetched.subarray((i - at) * PAGE_BYTES, (i - at + 1) * PAGE_BYTES)
    }
    const bytes = new Uint8Array(to - from)
    for (const [i, page] of pages.entries()) {
      const start = (first + i) * PAGE_BYTES - from
      const cut = Math.max(0, -start)
      bytes.set(page!.subarray(cut, Math.min(page!.length, to - (first + i) * PAGE_BYTES)), start + cut)
    }
    return bytes
  }

  async forget(): Promise<void> {
    this.#recent.clear()
    await this.#shelf.forget()
  }

  async #fetch(first: number, end: number): Promise<Uint8Array> {
    const from = first * PAGE_BYTES
    const to = Math.min(end * PAGE_BYTES, this.size)
    const { bytes, tag, isRange } = await download(this.#url, [from, to])
    if (tag !== this.#tag) throw new LoadError(this.#url, 'it has changed: load the snapshot again', 200)
    await this.take(isRange ? from : 0, bytes)
    return isRange ? bytes : bytes.subarray(from, to)
  }

  /** Keeps the pages that are whole. */
  async take(from: number, bytes: Uint8Array): Promise<void> {
    const pages: [number, Uint8Array][] = []
    for (let page = Math.ceil(from / PAGE_BYTES); page * PAGE_BYTES < from + bytes.length; page++) {
      const start = page * PAGE_BYTES - from
      const end = Math.min(start + PAGE_BYTES, this.size - from)
      if (end <= bytes.length) pages.push([page, bytes.slice(start, end)])
    }
    this.#recent.clear()
    for (const [page, content] of pages) this.#recent.set(page, content)
    await this.#shelf.put(pages)
  }
}
