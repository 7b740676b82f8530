/** Chance by seed: the same seed makes the same choices for ever. */
import type { Chance } from '../../cluster-cli/check/lists.ts'

export type { Chance }

export function chance(seed: number): Chance {
  let state = Math.imul(seed + 1, 0x9e3779b1) >>> 0
  // Mulberry32.
  const next = () => {
    state = (state + 0x6d2b79f5) >>> 0
    let x = state
    x = Math.imul(x ^ (x >>> 15), x | 1)
    x ^= x + Math.imul(x ^ (x >>> 7), x | 61)
    return (x ^ (x >>> 14)) >>> 0
  }
  const below = (bound: number) => next() % bound
  return {
    below,
    pick: (from) => from[below(from.length)]!,
    percent: (of) => below(100) < of,
  }
}
