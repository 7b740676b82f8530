/**
 * A load: a commit too large to be held in every node's memory. Its sorted rows travel ahead as ordinary small writes, between other
 * commits, and wait on each node's disk. The commit itself is then one small entry, upon which each node ingests them:
 *
 *     [page 0][another commit][page 1] … [page n]   [the load, at its timestamp]   [pages removed]
 *
 * Pages have no timestamp and nobody reads them, so a load that is never committed changes nothing; the next leader removes what is
 * left of it. They lie in the column family `raft`:
 *
 *     l<load><number>   a page of rows (../engine/page.ts)
 *     k<load><number>   u32le bytes of its first key | that key | its last key
 */
import type { Batch, Engine, Page } from '../engine/engine.ts'
import { nextRow, rowKey } from '../engine/page.ts'
import { type Key, key, type Timestamp } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import { successor } from '../keys/map.ts'

export interface Load {
  readonly id: number
  readonly at: Timestamp
}

const hex = (number: number): string => number.toString(16).padStart(14, '0')
const pageKey = (boundsKey: Key): Key => key(`l${boundsKey.slice(1)}`)

export function putPage(batch: Batch, id: number, number: number, { buffer, bytes }: Page): void {
  let last = 0
  for (let offset = 0; offset < bytes; offset = nextRow(buffer, offset)) last = offset
  const first = rowKey(buffer, 0)
  const bounds = Buffer.from(`\0\0\0\0${first}${rowKey(buffer, last)}`, 'latin1')
  bounds.writeUInt32LE(first.length)
  const boundsKey = key(`k${hex(id)}${hex(number)}`)
  batch.putRaw('raft', boundsKey, bounds)
  batch.putRaw('raft', pageKey(boundsKey), buffer.subarray(0, bytes))
}

/** A load's pages in order, read one at a time; with `isWanted`, only those whose first and last key it accepts. */
export function* storedPages(
  engine: Engine,
  id: number,
  isWanted?: (first: Key, last: Key) => boolean,
): Iterable<Page> {
  for (const [boundsKey, bounds] of boundsOf(engine, id)) {
    const middle = 4 + bounds.readUInt32LE(0)
    if (isWanted?.(key(bounds.latin1Slice(4, middle)), key(bounds.latin1Slice(middle))) === false) continue
    const buffer = engine.getRaw('raft', pageKey(boundsKey))
    invariant(buffer !== undefined, 'a page of a load is missing')
    let count = 0
    for (let offset = 0; offset < buffer.length; offset = nextRow(buffer, offset)) count++
    yield { buffer, bytes: buffer.length, count }
  }
}

/** Those of one load, or of all. */
export function removePages(batch: Batch, engine: Engine, id?: number): void {
  for (const [boundsKey] of boundsOf(engine, id)) {
    batch.deleteRaw('raft', boundsKey)
    batch.deleteRaw('raft', pageKey(boundsKey))
  }
}

function boundsOf(engine: Engine, id: number | undefined): readonly (readonly [Key, Buffer])[] {
  const prefix = key(id === undefined ? 'k' : `k${hex(id)}`)
  return [...engine.scanRaw('raft', prefix, successor(prefix))]
}
