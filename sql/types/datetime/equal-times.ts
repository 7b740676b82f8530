/**
 * A list of dates, timestamps or timestamptzs in the terms of another of the three. One value may have no equal there (noon is no date),
 * or two: 02:30 in a night when the clocks skip it is the same instant as 03:30.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID } from '../oids.ts'
import type { Settings } from '../settings.ts'
import { ArrayValue, type Int64, type Value } from '../value.ts'
import { add64, dayOf, isFinite64, isTimestamp, MICROS_PER_DAY } from './calendar.ts'
import { fromLocal, toLocal } from './convert.ts'
import { sessionZone } from './decode.ts'
import { midnight } from './types.ts'
import type { Zone } from './zones.ts'

export interface TimeTypes {
  readonly from: Oid
  readonly to: Oid
}

export const TIMES: ReadonlySet<Oid> = new Set([OID.date, OID.timestamp, OID.timestamptz])
export const isOtherTime = (one: Oid, other: Oid): boolean => one !== other && TIMES.has(one) && TIMES.has(other)

/** All values of type `to` that equal an element, and its NULLs. */
export function equalTimes({ elements }: ArrayValue, { from, to }: TimeTypes, settings: Settings): ArrayValue {
  const zone = sessionZone(settings)
  const equals = (value: Value): Value[] => {
    if (value === null || !isFinite64(value as Int64)) return [value]
    const micros = from === OID.date ? midnight(value as number) : (value as Int64)
    const locals = from === OID.timestamptz ? localTimesOf(micros, zone) : [micros]
    if (to === OID.date) return locals.filter((local) => midnight(dayOf(local)) === local).map(dayOf)
    return (to === OID.timestamptz ? [fromLocal(micros, zone)] : locals).filter(isTimestamp)
  }
  return ArrayValue.of(elements.flatMap(equals))
}

/** By the offsets of the days before and after too: a skipped time is read by the one before the change. */
function localTimesOf(instant: Int64, zone: Zone): Int64[] {
  const readings = [-MICROS_PER_DAY, 0, MICROS_PER_DAY].map((shift) =>
    add64(toLocal(add64(instant, shift), zone), -shift),
  )
  return [...new Set(readings)].filter((local) => fromLocal(local, zone) === instant)
}
