/**
 * Values as text, straight into the bytes of a result or of COPY. Everyday numbers, dates and times need no string on the way, which would
 * take most of the time; all else is its type's `output`.
 */
import { EPOCH_JULIAN, type Fields, newFields, setFromJulian } from './datetime/calendar.ts'
import { sessionZone } from './datetime/decode.ts'
import { hasFourDigits, localFields, offsetText, unixSecond } from './datetime/encode.ts'
import { OID } from './oids.ts'
import type { ByteWriter, Type, TypeContext } from './type.ts'
import type { Numeric, Value } from './value.ts'

export type Printer = (value: Value, to: ByteWriter, context: TypeContext) => void
/** False: it has written nothing. */
type Shortcut = (value: Value, to: ByteWriter, context: TypeContext) => boolean

export function printerOf(type: Type): Printer {
  const always = PRINTERS.get(type.oid)
  if (always !== undefined) return always
  const shortcut = SHORTCUTS.get(type.oid)
  return (value, to, context) => {
    if (shortcut?.(value, to, context) !== true) to.text(type.output(value, context))
  }
}

const [SPACE, PLUS, MINUS, POINT, ZERO, COLON, LETTER_F, LETTER_T] = [0x20, 0x2b, 0x2d, 0x2e, 0x30, 0x3a, 0x66, 0x74]
/** So many digits fit into 32 bits. */
const WORD_DIGITS = 9
const POWERS = Float64Array.from({ length: WORD_DIGITS + 1 }, (_, i) => 10 ** i)
const MICRO_DIGITS = 6

/** With zeros in front. `n` has WORD_DIGITS at most. */
function printDigits(n: number, count: number, to: ByteWriter): void {
  const first = to.reserve(count)
  const { buffer } = to
  for (let at = first + count - 1, rest = n | 0; at >= first; at--) {
    const tenth = (rest / 10) | 0
    buffer[at] = ZERO + rest - tenth * 10
    rest = tenth
  }
}

/** A safe integer that is not negative. */
function printWhole(n: number, to: ByteWriter): void {
  if (n >= 1e9) {
    const high = Math.floor(n / 1e9)
    printWhole(high, to)
    printDigits(n - high * 1e9, WORD_DIGITS, to)
    return
  }
  let count = 1
  while (n >= POWERS[count]!) count++
  printDigits(n, count, to)
}

/** Behind a point and without the last zeros; nothing for 0. */
function printMicros(micros: number, to: ByteWriter): void {
  if (micros === 0) return
  let rest = micros | 0
  let count = MICRO_DIGITS
  for (; rest % 10 === 0; count--) rest = (rest / 10) | 0
  to.uint8(POINT)
  printDigits(rest, count, to)
}

export function printInteger(value: Value, to: ByteWriter): void {
  if (typeof value !== 'number') to.text(String(value))
  else {
    if (value < 0) to.uint8(MINUS)
    printWhole(Math.abs(value), to)
  }
}

export function printShortNumeric(value: Value, to: ByteWriter): boolean {
  const { units, scale, special } = value as Numeric
  if (special !== undefined || typeof units !== 'number' || scale > WORD_DIGITS) return false
  if (units < 0) to.uint8(MINUS)
  const whole = Math.floor(Math.abs(units) / POWERS[scale]!)
  printWhole(whole, to)
  if (scale === 0) return true
  to.uint8(POINT)
  printDigits(Math.abs(units) - whole * POWERS[scale]!, scale, to)
  return true
}

/** No two decimals of 15 digits read as the same double: one that reads back is the shortest. */
const double: Shortcut = (value, to, { settings }) => {
  const size = Math.abs(value as number)
  const micros = Math.round(size * 1e6)
  if (!(size >= 1e-4 && size < 1e9) || micros / 1e6 !== size || settings.extraFloatDigits <= 0) return false
  if ((value as number) < 0) to.uint8(MINUS)
  printWhole(Math.floor(size), to)
  printMicros(micros - Math.floor(size) * 1e6, to)
  return true
}

function printPair(before: number, n: number, to: ByteWriter): void {
  const at = to.reserve(3)
  const tens = (n / 10) | 0
  const { buffer } = to
  buffer[at] = before
  buffer[at + 1] = ZERO + tens
  buffer[at + 2] = ZERO + n - tens * 10
}

function printDay({ year, month, day }: Fields, to: ByteWriter): boolean {
  if (!hasFourDigits(year)) return false
  printDigits(year, 4, to)
  printPair(MINUS, month, to)
  printPair(MINUS, day, to)
  return true
}

function printInstant(fields: Fields, to: ByteWriter): boolean {
  if (!printDay(fields, to)) return false
  printPair(SPACE, fields.hour, to)
  printPair(COLON, fields.minute, to)
  printPair(COLON, fields.second, to)
  printMicros(fields.micros, to)
  return true
}

const isPlainIso = (value: Value, { settings }: TypeContext): value is number =>
  Number.isFinite(value) && settings.dateStyle === 'ISO'

const scratch = newFields()

const date: Shortcut = (value, to, context) => {
  if (!isPlainIso(value, context)) return false
  setFromJulian(value + EPOCH_JULIAN, scratch)
  return printDay(scratch, to)
}

const timestamp: Shortcut = (value, to, context) =>
  isPlainIso(value, context) && printInstant(localFields(value, 0), to)

const timestamptz: Shortcut = (value, to, context) => {
  if (!isPlainIso(value, context)) return false
  const offset = sessionZone(context.settings).offsetAt(unixSecond(value))
  if (!printInstant(localFields(value, offset), to)) return false
  if (offset === 0) printPair(PLUS, 0, to)
  else to.text(offsetText(offset))
  return true
}

const printString: Printer = (value, to) => to.text(value as string)

const PRINTERS: ReadonlyMap<number, Printer> = new Map<number, Printer>([
  [OID.bool, (value, to) => to.uint8(value === true ? LETTER_T : LETTER_F)],
  ...[OID.int2, OID.int4, OID.int8, OID.oid].map((type) => [type, printInteger] as const),
  ...[OID.name, OID.text, OID.bpchar, OID.varchar, OID.json, OID.uuid].map((type) => [type, printString] as const),
])

const SHORTCUTS: ReadonlyMap<number, Shortcut> = new Map<number, Shortcut>([
  [OID.numeric, printShortNumeric],
  [OID.float8, double],
  [OID.date, date],
  [OID.timestamp, timestamp],
  [OID.timestamptz, timestamptz],
])
