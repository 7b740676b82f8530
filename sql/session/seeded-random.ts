/** What random() gives after setseed(), as in PostgreSQL 15: Blackman and Vigna's xoroshiro128**, seeded by splitmix64. */

/** `seed`: from -1 to 1. The numbers are from 0 to below 1. */
export function seededRandom(seed: number): () => number {
  const start = BigInt(Math.trunc(seed * (2 ** 52 - 1)))
  let first = splitMix(start, 1n)
  let second = splitMix(start, 2n)
  return () => {
    const drawn = word(rotated(word(first * 5n), 7n) * 9n)
    const both = first ^ second
    first = rotated(first, 24n) ^ both ^ word(both << 16n)
    second = rotated(both, 37n)
    return Number(drawn >> 12n) / 2 ** 52
  }
}

function splitMix(start: bigint, step: bigint): bigint {
  let z = word(start + step * 0x9e3779b97f4a7c15n)
  z = word((z ^ (z >> 30n)) * 0xbf58476d1ce4e5b9n)
  z = word((z ^ (z >> 27n)) * 0x94d049bb133111ebn)
  return z ^ (z >> 31n)
}

const word = (n: bigint): bigint => BigInt.asUintN(64, n)
const rotated = (n: bigint, bits: bigint): bigint => word(n << bits) | (n >> (64n - bits))
