/**
 * The key that a search is looking for, as words of four bytes. Keys of one table begin with a dozen equal bytes, and a search compares
 * with twenty of them: it takes the key apart once, goes by words, and does not look again at those that it knows to be equal.
 */
import type { Key } from '../keys/brand.ts'

/** 0: the keys are equal. Otherwise its sign is the sought key's side, and its size tells `sameWords`. */
export type Order = number

/** Of a longer key the rest is read from the string. */
const WORDS_MAX = 64
const soughtWords = new Uint32Array(WORDS_MAX)
const soughtBytes = new Uint8Array(soughtWords.buffer)
let sought = ''

export function seekFor(key: Key): void {
  sought = key
  const length = Math.min(key.length, soughtBytes.length)
  for (let i = 0; i < length; i++) soughtBytes[i] = key.charCodeAt(i)
}

/** So many words, at least, the two keys begin with alike. */
export const sameWords = (order: Order): number => Math.max(0, Math.abs(order) - 1)

/** `words` and `bytes` are one memory, where a key of `length` bytes begins at the word `first`. */
export function orderTo(words: Uint32Array, bytes: Uint8Array, first: number, length: number, same: number): Order {
  const key = sought
  const common = Math.min(length, key.length)
  const whole = Math.min(common >>> 2, WORDS_MAX)
  let word = same
  while (word < whole && words[first + word] === soughtWords[word]) word++
  const start = first * 4
  for (let i = word * 4; i < common; i++) {
    const difference = (i < WORDS_MAX * 4 ? soughtBytes[i]! : key.charCodeAt(i)) - bytes[start + i]!
    if (difference !== 0) return difference > 0 ? word + 1 : -word - 1
  }
  return Math.sign(key.length - length) * (word + 1)
}
