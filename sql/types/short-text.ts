/**
 * Decodes the short texts of which documents are made: lexemes, the keys of JSON objects. The same ones come again and again, and
 * finding one by a hash of its bytes is several times quicker than a call into Node's decoder.
 */
const BYTES_MAX = 12
const SLOTS = 1 << 16

let known: string[] | undefined

/** The UTF-8 text in [start, end). */
export function readShortText(from: Buffer, start: number, end: number): string {
  if (end - start > BYTES_MAX) return from.toString('utf8', start, end)
  let hash = 0
  let bits = 0
  for (let at = start; at < end; at++) {
    hash = Math.imul(hash ^ from[at]!, 0x9e37_79b1)
    bits |= from[at]!
  }
  if (bits > 0x7f) return from.toString('utf8', start, end)
  known ??= new Array<string>(SLOTS).fill('')
  const slot = hash >>> 16
  const text = known[slot]!
  let isSame = text.length === end - start
  for (let i = 0; isSame && i < text.length; i++) isSame = text.charCodeAt(i) === from[start + i]
  return isSame ? text : (known[slot] = from.latin1Slice(start, end))
}

/** Few enough that texts which never come again die young. */
const recent = new Array<string>(1 << 10).fill('')

/** The same for columns, whose text is known to be ASCII: a status, a country. Groups are found sooner by a string that was hashed before. */
export function readAscii(from: Buffer, start: number, end: number): string {
  if (end - start > BYTES_MAX) return from.latin1Slice(start, end)
  let hash = 0
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ from[at]!, 0x9e37_79b1)
  const text = recent[hash >>> 22]!
  let isSame = text.length === end - start
  for (let i = 0; isSame && i < text.length; i++) isSame = text.charCodeAt(i) === from[start + i]
  return isSame ? text : (recent[hash >>> 22] = from.latin1Slice(start, end))
}
