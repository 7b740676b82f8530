/** Printers write what their types' `output` gives, which other tests hold to PostgreSQL's. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { createByteWriter } from '../../sql/types/bytes.ts'
import { printerOf } from '../../sql/types/printers.ts'
import { builtinTypesByName } from '../../sql/types/registry.ts'
import { registerTypes } from '../../sql/types/types.ts'
import { Numeric, type Value } from '../../sql/types/value.ts'
import { DEFAULT_SETTINGS, makeContext } from '../types/datetime-cases.ts'

registerTypes()

const nearPower = fc.tuple(fc.nat(15), fc.integer({ min: -2, max: 2 })).map(([digits, off]) => 10 ** digits + off)
const whole = fc.oneof(fc.maxSafeInteger(), fc.integer(), nearPower)
const infinite = fc.constantFrom(Infinity, -Infinity)
const instant = fc.oneof(whole, infinite, fc.bigInt(2n ** 54n, 2n ** 62n))
const VALUES: Record<string, fc.Arbitrary<Value>> = {
  int8: fc.oneof(whole, fc.bigInt(2n ** 53n, 2n ** 63n - 1n)),
  numeric: fc.tuple(fc.oneof(whole, fc.bigInt()), fc.nat(12)).map(([units, scale]) => new Numeric(units, scale)),
  float8: fc.oneof(
    fc.double(),
    fc.tuple(whole, fc.nat(9)).map(([units, scale]) => units / 10 ** scale),
  ),
  date: fc.oneof(fc.integer({ min: -800_000, max: 3_000_000 }), infinite),
  timestamp: instant,
  timestamptz: instant,
}
const settings = fc.record({
  dateStyle: fc.constantFrom('ISO', 'German'),
  timeZone: fc.constantFrom('UTC', 'America/St_Johns', 'Europe/London'),
  extraFloatDigits: fc.constantFrom(1, -8),
})

test.each(Object.keys(VALUES))('%s', async (name) => {
  const type = builtinTypesByName.get(name)!
  await fc.assert(
    fc.property(VALUES[name]!, settings, fc.nat(64), (value, changed, before) => {
      const context = makeContext({ ...DEFAULT_SETTINGS, ...changed })
      const to = createByteWriter(64)
      to.reserve(before)
      printerOf(type)(value, to, context)
      expect(to.written().toString('utf8', before)).toBe(type.output(value, context))
    }),
    { numRuns: 3000 },
  )
})
