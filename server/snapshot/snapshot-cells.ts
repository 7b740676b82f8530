/** Vector indexes of a store that becomes a snapshot, in cells (sql/vector/cells/cells.ts): other keys, and places for them in the file's order. */
import { vectorSpecs } from '../../sql/access/vector-spec.ts'
import { openCatalogStore } from '../../sql/catalog/store/store.ts'
import { unpackVector } from '../../sql/types/vector/packed.ts'
import { CELL_BYTES, cellKey, cellsKey, directed, packCells } from '../../sql/vector/cells/cells.ts'
import { Division, type Sampled, sampleSize } from '../../sql/vector/cells/division.ts'
import { TRAILER_BYTES } from '../../sql/vector/entry.ts'
import type { VectorIndexSpec } from '../../sql/vector/vector-index.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { nextRow, rowKey, rowsOf, rowValue } from '../../storage/engine/page.ts'
import { type Key, timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { type KeySpan, prefixSpan, successor } from '../../storage/keys/map.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'

/** What stands in the file where the store has other rows, or none. */
export interface Instead {
  readonly span: KeySpan
  rows(): Iterable<readonly [Key, Uint8Array]>
}

const NEWEST = timestamp(Number.MAX_SAFE_INTEGER)
const PAGE_ROWS = 256

export async function dividedIndexes(engine: Engine): Promise<Instead[]> {
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine), readOnly: true })
  try {
    return [...vectorSpecs(await openCatalogStore(kv, { readOnly: true }))].flatMap((spec) => divided(engine, spec))
  } finally {
    await kv.close()
  }
}

function divided(engine: Engine, spec: VectorIndexSpec): Instead[] {
  if (spec.tenantColumns > 0) return []
  const sample = sampled(engine, spec)
  if (sample === undefined) return []
  const division = new Division(spec, sample.entries, sample.vectors)
  const cells: Key[][] = []
  for (const { key, vector } of vectorsOf(engine, spec)) (cells[division.place(key, vector)] ??= []).push(key)
  const packed = packCells(division.finish())
  const place = cellsKey(spec)
  return [
    { span: prefixSpan(spec.prefix), rows: () => entries(engine, spec, cells) },
    { span: { from: place, to: successor(place) }, rows: () => [[place, packed]] },
  ]
}

function* vectorsOf(engine: Engine, spec: VectorIndexSpec): Iterable<Sampled> {
  const scanner = engine.scan({ ...prefixSpan(spec.prefix), at: NEWEST })
  try {
    for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS))
      for (let at = 0; at < page.bytes; at = nextRow(page.buffer, at)) {
        const value = rowValue(page.buffer, at)
        const elements = value.subarray(0, value.length - TRAILER_BYTES)
        const vector = directed(spec, unpackVector(elements, spec.element, spec.dimensions))
        yield { key: rowKey(page.buffer, at), vector }
      }
  } finally {
    scanner.close()
  }
}

/** Vectors drawn at random, in random order; undefined: the index stays as it is. */
function sampled(
  engine: Engine,
  spec: VectorIndexSpec,
): { readonly entries: number; readonly vectors: readonly Sampled[] } | undefined {
  let entries = 0
  let dimensions = 0
  let greatest = 0
  for (const { vector } of vectorsOf(engine, spec)) {
    // An index may hold vectors of any length.
    if (entries++ > 0 && vector.length !== dimensions) return undefined
    dimensions = vector.length
    for (const element of vector) greatest = Math.max(greatest, Math.abs(element))
  }
  const size = sampleSize(spec, entries, dimensions, greatest)
  if (size === 0) return undefined
  const random = randomNumbers(entries)
  const vectors: Sampled[] = []
  let seen = 0
  for (const each of vectorsOf(engine, spec)) {
    const at = Math.floor(random() * ++seen)
    // A newcomer takes the place of another, which moves to the end while there is room.
    if (vectors.length < size) {
      vectors.push(vectors[at] ?? each)
      vectors[at] = each
    } else if (at < size) vectors[at] = each
  }
  return { entries, vectors }
}

/** The same for the same store: a snapshot made again is equal. */
function randomNumbers(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return state / 2 ** 32
  }
}

function* entries(
  engine: Engine,
  spec: VectorIndexSpec,
  cells: readonly Key[][],
): Iterable<readonly [Key, Uint8Array]> {
  for (const [cell, keys] of cells.entries()) {
    const prefix = `${spec.prefix}${cellKey(cell)}`
    for (let at = 0; at < (keys?.length ?? 0); at += PAGE_ROWS)
      for (const { key, value } of rowsOf(engine.getMany(keys.slice(at, at + PAGE_ROWS), NEWEST))) {
        const entry = Buffer.from(value)
        entry.writeUInt16LE(CELL_BYTES, entry.length - TRAILER_BYTES)
        yield [`${prefix}${key.slice(spec.prefix.length)}` as Key, entry]
      }
  }
}
