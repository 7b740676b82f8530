/** Reads at a snapshot that a transaction of another thread holds: no lock, no message, only the engine that all threads share. */
import type { Engine } from '../engine/engine.ts'
import type { Timestamp } from '../keys/brand.ts'
import type { Reader } from './kv.ts'

export const readerAt = (engine: Engine, snapshot: Timestamp, ahead: boolean): Reader => ({
  snapshot,
  isPlain: true,
  hasBeneath: false,
  get: (key) => engine.get(key, snapshot),
  getMany: (keys) => engine.getMany(keys, snapshot),
  getNamed: (entries) => engine.getNamed?.(entries, snapshot),
  hasFarRows: () => engine.hasFarRows?.() === true,
  expect: (spans) => engine.expect?.(spans),
  scan: ({ from, to }, options) => engine.scan({ from, to, at: snapshot, ahead, ...options }),
  allAt: (keys) => keys,
  seenAs: (key) => key,
})
