/**
 * An engine that passes everything on to another, which can be exchanged for one over the same store: a server becomes the
 * coordinator of a distributed cluster under its sessions, and from then on has to find rows that lie on other nodes.
 */
import type { Engine } from './engine.ts'

export interface Exchangeable {
  readonly engine: Engine
  /** `next` can do all that the first one can. */
  exchange(next: Engine): void
}

export function exchangeable(first: Engine): Exchangeable {
  let inner = first
  // What is left out here would be missing from the next one too.
  const engine: Engine & Required<Omit<Engine, 'getNamed'>> = {
    ...(first.getNamed && { getNamed: (entries, at) => inner.getNamed!(entries, at) }),
    get: (key, at) => inner.get(key, at),
    newest: (key) => inner.newest(key),
    getMany: (keys, at) => inner.getMany(keys, at),
    scan: (options) => inner.scan(options),
    hasFarRows: () => inner.hasFarRows?.() === true,
    expect: (spans) => inner.expect?.(spans),
    changedSince: (from, to, after) => inner.changedSince(from, to, after),
    getRaw: (family, key) => inner.getRaw(family, key),
    scanRaw: (family, from, to) => inner.scanRaw(family, from, to),
    createBatch: () => inner.createBatch(),
    write: (batch, durability) => inner.write(batch, durability),
    writeThen: (batch, durability, done) => inner.writeThen(batch, durability, done),
    ingest: (rows, at) => inner.ingest(rows, at),
    unload: (buffer) => inner.unload(buffer),
    checkpoint: (path) => inner.checkpoint(path),
    checkpointOwn: (path) => inner.checkpointOwn?.(path) ?? inner.checkpoint(path).then(() => undefined),
    approximateBytes: (from, to) => inner.approximateBytes(from, to),
    writingProgress: () => inner.writingProgress?.(),
    blocks: () => inner.blocks(),
    approximateKeys: () => inner.approximateKeys(),
    flush: () => inner.flush(),
    compact: () => inner.compact(),
    rewrite: (from, to, oldestReader, share) => inner.rewrite(from, to, oldestReader, share),
    discard: (from, to) => inner.discard(from, to),
    close: () => inner.close(),
  }
  return {
    engine,
    exchange(next) {
      inner = next
    },
  }
}
