/** The wide values that temporary files name by number. */
import { expect, test } from 'vitest'
import { SharedValues } from '../../sql/executor/memory/shared-values.ts'

test('few long texts of one length are searched, and all stay readable', () => {
  const shared = new SharedValues()
  const texts = Array.from({ length: 100 }, (_, i) => String(i).padStart(17_000))
  const numbers = texts.map((text) => {
    shared.written(text, text.length)
    return shared.numberOf(text)!
  })
  expect(numbers.every((number, i) => shared.values[number] === texts[i])).toBe(true)
  expect(texts.filter((text) => shared.numberOf(text) !== undefined).length).toBeLessThan(10)
})
