/**
 * Jump consistent hash (Lamping and Veach 2014): a key's bucket among 0 … buckets − 1, with nothing kept in memory. With one
 * bucket more, keys move only into that one; so buckets come and go at the end.
 */
import { hashOf } from './hash.ts'

export const JumpHash = {
  /** A bigint is taken as it is, as the paper's 64 bits. */
  hash(key: string | bigint, buckets: number): number {
    if (!Number.isInteger(buckets) || buckets < 1) throw new RangeError(`there is at least one bucket, not ${buckets}`)
    let state = BigInt.asUintN(64, typeof key === 'bigint' ? key : BigInt(hashOf(key)))
    let bucket = -1
    for (let next = 0; next < buckets;) {
      bucket = next
      state = BigInt.asUintN(64, state * 2862933555777941757n + 1n)
      next = Math.floor((bucket + 1) * (2 ** 31 / (Number(state >> 33n) + 1)))
    }
    return bucket
  },
} as const
