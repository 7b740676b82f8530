/** Long numerics in the binary form, up to the longest that PostgreSQL takes: 131,072 digits before the point and 16,383 behind it. */
import { expect, test } from 'vitest'
import { toText } from '../../sql/types/number/numeric.ts'
import { NUMERIC_TYPE } from '../../sql/types/number/numeric-type.ts'
import type { TypeContext } from '../../sql/types/type.ts'
import type { Numeric } from '../../sql/types/value.ts'

test.each([
  [64, 0],
  [65, 0],
  [100, 31],
  [32_768, 4095],
])('%i groups of four digits before the point, and %i behind it', (before, behind) => {
  const groups = Array.from({ length: before + behind }, (_, place) => (1234 + place * 7919) % 10_000)
  const words = [groups.length, before - 1, 0, 4 * behind, ...groups]
  const bytes = Buffer.from(Uint16Array.from(words).buffer).swap16()
  const digits = groups.map((group) => `${group}`.padStart(4, '0')).join('')
  const text = behind === 0 ? digits : `${digits.slice(0, 4 * before)}.${digits.slice(4 * before)}`
  expect(toText(NUMERIC_TYPE.receive(bytes, 0, bytes.length, -1, {} as TypeContext) as Numeric)).toBe(text)
})
