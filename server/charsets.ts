/** Character sets by the names that files and HTTP give them. Node's decoders read them, but for those that they get wrong. */
import { entryOf } from '../sql/types/entry.ts'
import { SqlError, sqlError } from '../sql/types/error.ts'
import { piecewiseDecoder } from '../sql/types/text/encodings.ts'

/** Windows' names that the web's list lacks. */
const CODE_PAGES: Readonly<Record<string, string>> = {
  cp874: 'windows-874',
  cp932: 'shift_jis',
  cp936: 'gbk',
  cp949: 'euc-kr',
  cp950: 'big5',
}
/** Node garbles the syllables that Windows adds to the first, and has two Belarusian letters in the second. */
const OUR_OWN: Readonly<Record<string, string>> = { 'euc-kr': 'UHC', 'koi8-u': 'KOI8U' }

/** Node takes it for Big5, in which Hong Kong's additions are characters of private use. */
const HONG_KONG = 'big5-hkscs'

/** Its one name. Throws a RangeError for an unknown one. */
export function charsetNamed(label: string): string {
  const name = label.trim().toLowerCase()
  return name === HONG_KONG ? name : new TextDecoder(entryOf(CODE_PAGES, name) ?? name).encoding
}

/** undefined ends the text. `isLenient`: what is no character becomes U+FFFD. */
export function decoderOf(charset: string, isLenient = false): (piece: Buffer | undefined) => string {
  const own = entryOf(OUR_OWN, charset)
  if (own !== undefined) {
    const decode = piecewiseDecoder(own)
    return (piece) => decode(piece)?.toString() ?? ''
  }
  const decoder = new TextDecoder(charset, { fatal: !isLenient })
  return (piece) => {
    const text = decoder.decode(piece, { stream: piece !== undefined })
    if (charset === HONG_KONG && /\p{Private_Use}/u.test(text))
      throw sqlError('0A000', "Hong Kong's additions to Big5 are not supported: convert the text to UTF-8 first")
    return text
  }
}

export const isNoCharacter = (error: unknown): boolean =>
  error instanceof SqlError
    ? error.code !== '0A000'
    : (error as NodeJS.ErrnoException).code === 'ERR_ENCODING_INVALID_ENCODED_DATA'
