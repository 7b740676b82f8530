/** A text file as people save it, as text: its character set is found by its first bytes, or by what the bytes can be. */
import { isAscii, isUtf8 } from 'node:buffer'
import { charsetNamed, decoderOf, isNoCharacter } from '../../charsets.ts'
import { ConfigError } from '../../config/config.ts'
import { bytesOf, headOf } from '../file-bytes.ts'

const HEAD_BYTES = 4096
const NEWLINE = 10

export type Encoding = string

/** UTF-8 when all of the file is; what is not was saved by Windows programs of the West. */
export async function encodingOf(path: string): Promise<Encoding> {
  const wide = await utf16Of(path)
  if (wide !== undefined) return wide
  const head = await headOf(path, HEAD_BYTES)
  if (head.includes(0)) throw new ConfigError(`${path} is not a text file`)
  let rest: Uint8Array = new Uint8Array(0)
  let line = 1
  let hasCharacters = false
  let bad: number | undefined
  for await (const piece of bytesOf(path)) {
    const bytes = rest.length === 0 ? piece : Buffer.concat([rest, piece])
    const whole = bytes.subarray(0, bytes.length - cutBytes(bytes))
    rest = bytes.subarray(whole.length)
    if (isUtf8(whole)) hasCharacters ||= !isAscii(whole)
    else
      for (const text of linesOf(whole)) {
        if (!isUtf8(text)) bad ??= line
        hasCharacters ||= /[^\0-\x7f\ufffd]/.test(text.toString())
        line++
      }
    if (bad === undefined) line += whole.filter((byte) => byte === NEWLINE).length
    else if (hasCharacters) break
  }
  if (bad === undefined && rest.length === 0) return 'utf-8'
  if (!hasCharacters) {
    requireWestern(path, head)
    return 'windows-1252'
  }
  throw new ConfigError(
    `line ${bad ?? line} has a byte that is no UTF-8, which other lines are in; say --encoding utf-8 to have such bytes replaced, or name the file's set, as --encoding windows-1252, gbk or euc-kr`,
  )
}

/** undefined: it is not in UTF-16. */
export async function utf16Of(path: string): Promise<Encoding | undefined> {
  const head = await headOf(path, HEAD_BYTES)
  if (/^(?:fffe0000|0000feff)/.test(head.toString('hex', 0, 4)))
    throw new ConfigError(`${path} is in UTF-32, which is not read: save it as UTF-8`)
  if (head[0] === 0xff && head[1] === 0xfe) return 'utf-16le'
  if (head[0] === 0xfe && head[1] === 0xff) return 'utf-16be'
  // Without a mark: every other byte of such a text is 0.
  const zeros = [0, 1].map((from) => head.filter((byte, i) => i % 2 === from && byte === 0).length)
  if (head.length >= 4 && zeros[1]! > head.length / 4 && zeros[0] === 0) return 'utf-16le'
  if (head.length >= 4 && zeros[0]! > head.length / 4 && zeros[1] === 0) return 'utf-16be'
  return undefined
}

/** What Windows-1252 makes of other Latin sets' letters: Wroc³aw, D¹browa, MŸller, cafŽ. */
const SIGN_IN_WORD = /[A-Za-z](?<!\b[cdkmNS]?m)[\xb3\xb9][a-z]{2}|[a-z][\x8a\x8e\x9f]|[A-Z][\x8a\x8e\x9f][a-z]/

/** In languages of the West most letters are ASCII: others have whole words without. */
function requireWestern(path: string, head: Buffer): void {
  const high = head.filter((byte) => byte >= 0x80).length
  const inWords = (head.toString('latin1').match(/[\x80-\xff]{3,}/g) ?? []).join('').length
  if (inWords > high / 2)
    throw new ConfigError(
      `${path} is in an old character set of another part of the world; say which, as --encoding windows-1251, shift_jis, gbk or euc-kr`,
    )
  if (SIGN_IN_WORD.test(head.toString('latin1')))
    throw new ConfigError(
      `${path} is in an old character set, and hardly in Windows-1252; say which, as --encoding windows-1250, macintosh or windows-1252`,
    )
}

function* linesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const end = bytes.indexOf(NEWLINE, at)
    const next = end < 0 ? bytes.length : end + 1
    yield bytes.subarray(at, next)
    at = next
  }
}

/** Bytes at the end that begin a character of UTF-8 whose rest comes with the next piece. */
function cutBytes(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back]!
    if (byte >= 0xc0) return back < (byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2) ? back : 0
    if (byte < 0x80) return 0
  }
  return 0
}

/** The file's text in pieces, without a byte order mark. `read` hears of each piece's bytes. */
export async function* textOf(
  path: string,
  encoding: Encoding,
  read: (bytes: number) => void = () => {},
): AsyncGenerator<string> {
  const charset = charsetNamed(encoding)
  // In an old set, what is no character means that the set is another.
  const decode = decoderOf(charset, charset.startsWith('utf-'))
  try {
    for await (const piece of bytesOf(path, read)) yield decode(piece)
    yield decode(undefined)
  } catch (error) {
    throw isNoCharacter(error) ? new ConfigError(`${path} has bytes that are no characters of ${encoding}`) : error
  }
}
