/** Sets of one byte a character come from the platform's decoders, which change between its releases. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { decodeFrom, encodeTo } from '../../sql/types/text/encodings.ts'

/** The character in UTF-8 and the byte that it is written as, or the SQLSTATE. */
function thereAndBack(byte: number, name: string): string {
  try {
    const text = decodeFrom(Uint8Array.of(byte), name)
    return `${Buffer.from(text).toString('hex')} ${Buffer.from(encodeTo(text, name)).toString('hex')}`
  } catch (error) {
    return (error as { code: string }).code
  }
}

// The digests are of the same list, made with convert() in PostgreSQL 15.
test.each([
  ['LATIN1', '5a4026e4ae3510492a1f1f1678040143'],
  ['LATIN2', 'defc2023eba6e2a2093adb3dd049291f'],
  ['LATIN3', 'ce3e2fa01456948d569ebc2e487d0f37'],
  ['LATIN4', 'f84e7a889c3a1d6b9ac20ee1ac227665'],
  ['LATIN5', 'c3fbfd9553f52f060997a832bf26d57d'],
  ['LATIN6', '26c9f9cf8730bbdf63a39011a57b8485'],
  ['LATIN7', '37e7aeeb116b293967b0d9e627a64c63'],
  ['LATIN8', 'fdd4a599e6cdba2304492e1e93322532'],
  ['LATIN9', '9162fd1e4048334bb2b322bf942776aa'],
  ['LATIN10', '3173146f3686ac0f6649d911187df973'],
  ['ISO_8859_5', '7c8cdd47845a311af305ca8fbf4b2272'],
  ['ISO_8859_6', 'c0849d1116fcd3a391ef08067c42c189'],
  ['ISO_8859_7', '2bf3a562da90bb9489b546ceaccbd44d'],
  ['ISO_8859_8', 'fc670b426883a0dd13bfec69dc87c3bf'],
  ['KOI8R', '4208d6f8decef4f7982230e62e329f0b'],
  ['KOI8U', 'bd23ba7d2e954d20b3e6adc66a069954'],
  ['WIN866', '5c08fc2e3491a84156cf5fad51cb45f1'],
  ['WIN874', 'd046134cd2708b1dd35d5d70097f077e'],
  ['WIN1250', '3d6024e3b9a7f50d0abdaa34366ccb92'],
  ['WIN1251', '2c6a61d885f829eb3668eeb5c84afaa4'],
  ['WIN1252', '127bea6a2d70154b17a3bdacac8a973d'],
  ['WIN1253', '33bcd92094c38621c23efe9c2afc6fd2'],
  ['WIN1254', '9347994c14375c51061620af609078f6'],
  ['WIN1255', '7d69313676986ce65935bef4243a782d'],
  ['WIN1256', '6c16d91e78d54947c3a9fad85b608dc8'],
  ['WIN1257', 'a5bd0ca10e03572cff889494faf75df7'],
  ['WIN1258', 'e576e0ad57e1c85371791bc7784b7a86'],
])('%s has the characters that it has in PostgreSQL', (name, digest) => {
  const all = Array.from({ length: 128 }, (_, at) => thereAndBack(128 + at, name))
  expect(createHash('md5').update(all.join()).digest('hex')).toBe(digest)
})
