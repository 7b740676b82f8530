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
/** Their bytes as three words filled up with zeros, and their length. */
const recentWords = new Int32Array(4 * recent.length)
/** For each length, the bits of the three words that belong to the text. */
const MASKS = Int32Array.from({ length: 3 * (BYTES_MAX + 1) }, (_, at) => {
  const bytes = Math.floor(at / 3) - 4 * (at % 3)
  return bytes >= 4 ? -1 : (1 << (8 * Math.max(bytes, 0))) - 1
})

/**
 * The same for columns, whose text is known to be ASCII: a status, a country. Groups are found sooner by a string that was hashed before.
 * There is no loop over the bytes, whose end the processor would guess wrong from row to row. `view`: of the same bytes as `from`.
 */
export function readAscii(from: Buffer, view: DataView, start: number, end: number): string {
  const length = end - start
  if (length > BYTES_MAX || start + BYTES_MAX > from.length) return from.latin1Slice(start, end)
  const first = view.getInt32(start, true) & MASKS[3 * length]!
  const second = view.getInt32(start + 4, true) & MASKS[3 * length + 1]!
  const third = view.getInt32(start + 8, true) & MASKS[3 * length + 2]!
  const slot = (Math.imul(first, 0x9e37_79b1) ^ Math.imul(second, 0x85eb_ca6b) ^ Math.imul(third, 0xc2b2_ae35)) >>> 22
  const words = recentWords
  const at = 4 * slot
  if (words[at] === first && words[at + 1] === second && words[at + 2] === third && words[at + 3] === length)
    return recent[slot]!
  recent[slot] = from.latin1Slice(start, end)
  words[at] = first
  words[at + 1] = second
  words[at + 2] = third
  words[at + 3] = length
  return recent[slot]
}
