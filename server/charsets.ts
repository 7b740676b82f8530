/** Character sets by the names that files and HTTP give them. Node's decoders read them, but for two that they get wrong. */
import { entryOf } from '../sql/types/entry.ts'
import { SqlError } from '../sql/types/error.ts'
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

/** Its one name. Throws a RangeError for an unknown one. */
export const charsetNamed = (label: string): string =>
  new TextDecoder(entryOf(CODE_PAGES, label.toLowerCase()) ?? label).encoding

/** undefined ends the text. `isLenient`: what is no character becomes U+FFFD. */
export function decoderOf(charset: string, isLenient = false): (piece: Buffer | undefined) => string {
  const own = entryOf(OUR_OWN, charset)
  if (own !== undefined) {
    const decode = piecewiseDecoder(own)
    return (piece) => decode(piece)?.toString() ?? ''
  }
  const decoder = new TextDecoder(charset, { fatal: !isLenient })
  return (piece) => decoder.decode(piece, { stream: piece !== undefined })
}

export const isNoCharacter = (error: unknown): boolean =>
  error instanceof SqlError || (error as NodeJS.ErrnoException).code === 'ERR_ENCODING_INVALID_ENCODED_DATA'
