/** The search for long texts finds what the built-in one finds. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { findBytes, findText } from '../../sql/types/text/find.ts'

const piece = fc.constantFrom('a', 'b', '😀', 'a'.repeat(130), 'a'.repeat(251), 'ab'.repeat(126))
const pieces = (maxLength: number) => fc.array(piece, { maxLength, size: 'max' }).map((all) => all.join(''))

test('among near matches', async () => {
  const agrees = (text: string, part: string, from: number) => {
    expect(findText(text, part, from)).toBe(text.indexOf(part, from))
    expect(findBytes(Buffer.from(text), Buffer.from(part))).toBe(Buffer.from(text).indexOf(part))
  }
  await fc.assert(fc.property(pieces(60), pieces(4), fc.nat(600), agrees), { numRuns: 2000 })
})
