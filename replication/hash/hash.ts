/** A text's place among 2^53, the same in every release and on every machine: where data lies follows from it. */
import { createHash } from 'node:crypto'

export const PLACES: number = 2 ** 53

let hasWarned = false
/** To hash a number's digits instead would move what programs have stored. */
function warnOfOnePlace(): void {
  if (!hasWarned)
    process.emitWarning("keys and nodes' names that are no strings all hash to one place: use String(key)")
  hasWarned = true
}

/** Two halves of 32 bits are mixed with each other (Bryc's cyrb53). */
export function hashOf(text: string, seed = 0): number {
  if (typeof text !== 'string') warnOfOnePlace()
  let [high, low] = [0xdeadbeef ^ seed, 0x41c6ce57 ^ seed]
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    high = Math.imul(high ^ unit, 2654435761)
    low = Math.imul(low ^ unit, 1597334677)
  }
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909)
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909)
  return 2 ** 32 * (2 ** 21 - 1 - (~low & 0x1fffff)) + (high >>> 0)
}

/** The first 53 bits of the digest of its UTF-8. */
const sha256Of = (text: string): number => Number(createHash('sha256').update(text).digest().readBigUInt64BE(0) >> 11n)

export const HASHES: Readonly<Record<'cyrb53' | 'sha256', (text: string) => number>> = {
  cyrb53: hashOf,
  sha256: sha256Of,
}
