/** Character sets with several bytes a character. Digests and errors are PostgreSQL 15's. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { decodeFrom, encodeTo } from '../../sql/types/text/encodings.ts'

const ALL = Array.from({ length: 0x1_0000 - 0x80 }, (_, i) => i + 0x80)
  .filter((unit) => unit < 0xd800 || unit > 0xdfff)
  .map((unit) => String.fromCharCode(unit))
  .join('')

// The digest is of convert_to for each character, with a question mark where that fails.
test.each([
  ['SJIS', '5a665b835c8c10d11f854f61efc3f325'],
  ['EUC_JP', 'b7382d78778fc05ee2360c94abd57d79'],
  ['EUC_CN', 'edad0d059980aedb6f3f727b1da33a77'],
  ['EUC_KR', 'e94257a0928f50672a80b2964f7e6a9a'],
  ['GBK', '5e09431573351e9e2a160b18d5fb3522'],
  ['UHC', '36d4b518cf7b1c1a01b102261dabbfcc'],
  ['BIG5', '0352ee9cc2129284e2324d3f92c03d8a'],
])('%s has the characters that it has in PostgreSQL', (name, digest) => {
  expect(
    createHash('md5')
      .update(encodeTo(ALL, name, true))
      .digest('hex'),
  ).toBe(digest)
  expect(decodeFrom(encodeTo('a 中文\\', name), name)).toBe('a 中文\\')
})

test('bytes of a wrong form, and characters that a set lacks', () => {
  const read = (hex: string, name: string) => () => decodeFrom(Buffer.from(hex, 'hex'), name)
  expect(read('8365b1', 'SJIS')()).toBe('テｱ')
  expect(read('836583', 'SJIS')).toThrow('invalid byte sequence for encoding "SJIS": 0x83')
  expect(read('a141', 'EUC_KR')).toThrow('invalid byte sequence for encoding "EUC_KR": 0xa1 0x41')
  expect(read('f040', 'SJIS')).toThrow('sequence 0xf0 0x40 in encoding "SJIS" has no equivalent in encoding "UTF8"')
  expect(() => encodeTo('😀', 'GBK')).toThrow('0xf0 0x9f 0x98 0x80 in encoding "UTF8" has no equivalent')
  expect(() => encodeTo('a', 'JOHAB')).toThrow('conversion of encoding "JOHAB" is not supported')
})
