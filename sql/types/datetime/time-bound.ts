/** A date, timestamp or timestamptz as a bound for a column of another of the three. It may let in too much, never too little. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID } from '../oids.ts'
import type { Settings } from '../settings.ts'
import type { Value } from '../value.ts'
import { dayOf, MICROS_PER_DAY } from './calendar.ts'
import { fromLocal, toLocal } from './convert.ts'
import { sessionZone } from './decode.ts'

/** Beyond 280 years from 2000 nothing is bounded: there, sums are not exact. */
const MICROS_MAX = 280 * 365 * MICROS_PER_DAY

export function timeBound(value: Value, from: Oid, to: Oid, side: 'lower' | 'upper', settings: Settings): Value {
  if (value === null || value === Number.POSITIVE_INFINITY || value === Number.NEGATIVE_INFINITY) return value
  const micros = Number(value) * (from === OID.date ? MICROS_PER_DAY : 1)
  if (Math.abs(micros) > MICROS_MAX) return side === 'lower' ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
  const zone = sessionZone(settings)
  if (to === OID.timestamptz) return fromLocal(micros, zone)
  let local = micros
  if (from === OID.timestamptz) {
    // Around a change of the clocks, local times are not in the order of their instants.
    const readings = [-MICROS_PER_DAY, 0, MICROS_PER_DAY].map((shift) => Number(toLocal(micros + shift, zone)) - shift)
    local = side === 'lower' ? Math.min(...readings) : Math.max(...readings)
  }
  return to === OID.date ? dayOf(local) : local
}
