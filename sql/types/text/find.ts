/**
 * Finds one text in another in time that is linear in their lengths. V8's search, and Node's for bytes, prepare for no more than 250
 * characters of what is sought. With more they may compare all of it at each place, for minutes, and cannot be interrupted.
 * Source: Knuth, Morris and Pratt, "Fast Pattern Matching in Strings" (1977).
 */

import { lookUp } from '../deadline.ts'
import { STRING_MAX } from './long.ts'

/** Up to this length the built-in searches are safe. */
export const SHORT_PART_MAX = 250
const LOOK_UP_MASK = 0x3ffff

/** The same as `text.indexOf(part, from)`. */
export function findText(text: string, part: string, from = 0): number {
  if (part.length <= SHORT_PART_MAX) return text.indexOf(part, from)
  const first = text.indexOf(part.slice(0, SHORT_PART_MAX), from)
  if (first < 0 || first + part.length > text.length) return -1
  if (text.slice(first, first + part.length) === part) return first
  const borders = bordersOf(part)
  for (let at = first, matched = 0; at < text.length; at++) {
    if ((at & LOOK_UP_MASK) === 0) lookUp()
    matched = extended(part, borders, matched, text.charCodeAt(at))
    if (matched === part.length) return at + 1 - matched
  }
  return -1
}

/** The same as `bytes.indexOf(part)`, which is left to do it where the bytes are too many for a string. */
export function findBytes(bytes: Buffer, part: Buffer): number {
  if (part.length > bytes.length) return -1
  if (part.length <= SHORT_PART_MAX || bytes.length > STRING_MAX) return bytes.indexOf(part)
  return findText(bytes.toString('latin1'), part.toString('latin1'))
}

/** For each prefix, at its last index: the length of the longest shorter prefix that it ends with. */
function bordersOf(part: string): Int32Array {
  const borders = new Int32Array(part.length)
  for (let at = 1; at < part.length; at++) {
    if ((at & LOOK_UP_MASK) === 0) lookUp()
    borders[at] = extended(part, borders, borders[at - 1]!, part.charCodeAt(at))
  }
  return borders
}

/** How much of `part` matches after one more unit. */
function extended(part: string, borders: Int32Array, matched: number, unit: number): number {
  let length = matched
  while (length > 0 && part.charCodeAt(length) !== unit) length = borders[length - 1]!
  return part.charCodeAt(length) === unit ? length + 1 : 0
}
