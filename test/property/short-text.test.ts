/** A short text is read as it lies, whatever was read before it and whatever lies behind it. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { readAscii } from '../../sql/types/short-text.ts'

test('every stretch of a buffer', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(0, 0x61, 0x7f), { minLength: 30, maxLength: 30 }), (codes) => {
      const bytes = Buffer.from(codes)
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
      for (let start = 0; start <= bytes.length; start++)
        for (let end = start; end <= bytes.length; end++)
          expect(readAscii(bytes, view, start, end)).toBe(bytes.toString('latin1', start, end))
    }),
  )
})
