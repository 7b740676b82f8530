/** A parameter's value as it is typed, as it is kept, and as SHOW prints it. */

import { initialConfigurations } from '../../catalog/types/text-search.ts'
import {
  abbreviationSetNamed,
  parseDateStyle,
  parseIntervalStyle,
  parseTimeZone,
  parseZoneAbbreviations,
  printDateStyle,
} from '../../types/datetime/session.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { roundHalfEven } from '../../types/number/int.ts'
import type { Settings } from '../../types/settings.ts'
import { encodingName, isConverted } from '../../types/text/encodings.ts'
import { checkHoldTime, HOLD_SAGAS_BEFORE } from './cluster.ts'
import type { SettingDefinition } from './definitions.ts'
import { DISABLED_RULES, rulesIn } from './planner.ts'
import { extraChecks } from './plpgsql.ts'

const MEMORY_UNITS: Readonly<Record<string, number>> = { B: 1, kB: 1024, MB: 1024 ** 2, GB: 1024 ** 3, TB: 1024 ** 4 }
const TIME_UNITS: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}
const BASE_UNIT: Readonly<Record<string, { readonly table: typeof MEMORY_UNITS; readonly size: number }>> = {
  B: { table: MEMORY_UNITS, size: 1 },
  kB: { table: MEMORY_UNITS, size: 1024 },
  '8kB': { table: MEMORY_UNITS, size: 8192 },
  MB: { table: MEMORY_UNITS, size: 1024 ** 2 },
  ms: { table: TIME_UNITS, size: 1 },
  s: { table: TIME_UNITS, size: 1000 },
  min: { table: TIME_UNITS, size: 60_000 },
}
const INT_MAX = 2147483647
const TRUE = new Set(['on', 'true', 'yes', '1', 't', 'tr', 'tru', 'y', 'ye'])
const FALSE = new Set(['off', 'of', 'false', 'no', '0', 'f', 'fa', 'fal', 'fals', 'n'])

const invalid = (
  definition: SettingDefinition,
  value: string,
  extra: { hint?: string; detail?: string } = {},
): SqlError => sqlError('22023', `invalid value for parameter "${definition.name}": "${value}"`, extra)

/** Earlier releases stored any name of a set of abbreviations, and went by Default. Such a name must not keep anybody out. */
export const asStored = (name: string, value: string): string =>
  name === 'timezone_abbreviations' ? (abbreviationSetNamed(value) ?? 'Default') : value

/** The canonical text of a value (numbers in the parameter's own unit); throws 22023. */
export function canonical(definition: SettingDefinition, value: string, current: Settings): string {
  const special = SPECIAL[definition.name]
  if (special !== undefined) return special(value, current)
  switch (definition.type) {
    case 'bool': {
      const word = value.toLowerCase()
      if (TRUE.has(word)) return 'on'
      if (FALSE.has(word)) return 'off'
      throw sqlError('22023', `parameter "${definition.name}" requires a Boolean value`)
    }
    case 'enum': {
      const word = value.toLowerCase()
      const found =
        definition.values.find((each) => each === word) ??
        (TRUE.has(word)
          ? definition.values.find((each) => each === 'on')
          : FALSE.has(word)
            ? definition.values.find((each) => each === 'off')
            : undefined)
      if (found === undefined)
        throw invalid(definition, value, { hint: `Available values: ${definition.values.join(', ')}.` })
      return found
    }
    case 'integer':
    case 'real':
      return String(numberOf(definition, value))
    case 'string':
      return value
  }
}

function numberOf(definition: SettingDefinition, value: string): number {
  const match = /^\s*([-+]?(?:0[xX][0-9a-fA-F]+|\d+(?:\.\d*)?(?:[eE][-+]?\d+)?|\.\d+))\s*([A-Za-z]*)\s*$/.exec(value)
  if (match === null) throw invalid(definition, value)
  // As C reads a whole number: octal after a 0.
  const isOctal = definition.type === 'integer' && /^[-+]?0\d+$/.test(match[1]!)
  if (isOctal && !/^[-+]?[0-7]+$/.test(match[1]!)) throw invalid(definition, value)
  let number = isOctal ? Number.parseInt(match[1]!, 8) : Number(match[1])
  const unit = match[2]!
  if (unit !== '') {
    const base = definition.unit === undefined ? undefined : BASE_UNIT[definition.unit]
    const factor = base?.table[unit]
    if (base === undefined || typeof factor !== 'number') {
      const hint =
        base === undefined
          ? undefined
          : base.table === MEMORY_UNITS
            ? 'Valid units for this parameter are "B", "kB", "MB", "GB", and "TB".'
            : 'Valid units for this parameter are "us", "ms", "s", "min", "h", and "d".'
      throw invalid(definition, value, hint === undefined ? {} : { hint })
    }
    number = (number * factor) / base.size
  }
  if (definition.type === 'integer') {
    number = roundHalfEven(number)
    if (number > INT_MAX || number < -INT_MAX - 1)
      throw invalid(definition, value, { hint: 'Value exceeds integer range.' })
  }
  if (
    (definition.min !== undefined && number < definition.min) ||
    (definition.max !== undefined && number > definition.max)
  ) {
    const shown = definition.unit === undefined ? '' : ` ${definition.unit}`
    throw sqlError(
      '22023',
      `${number}${shown} is outside the valid range for parameter "${definition.name}" (${definition.min} .. ${definition.max})`,
    )
  }
  return number
}

/** Modes of files: printed as chmod takes them. */
const MODES: ReadonlySet<string> = new Set(['data_directory_mode', 'log_file_mode', 'unix_socket_permissions'])

/** As pg_settings prints: numbers in the parameter's own unit. */
export const printed = ({ name }: SettingDefinition, value: string): string =>
  MODES.has(name) ? Number(value).toString(8).padStart(4, '0') : value

/** As SHOW prints: the largest unit that divides the value. */
export function shown(definition: SettingDefinition, value: string): string {
  if (MODES.has(definition.name)) return printed(definition, value)
  if (definition.unit === undefined) return value
  const base = BASE_UNIT[definition.unit]
  const number = Number(value)
  if (base === undefined || number <= 0) return value
  const total = number * base.size
  const units = Object.entries(base.table).filter(
    ([, size]) => size >= (base.table === TIME_UNITS ? 1 : 1024) || base.size === 1,
  )
  for (const [unit, size] of units.reverse()) if (total % size === 0) return `${total / size}${unit}`
  return value
}

const SPECIAL: Readonly<Record<string, (value: string, current: Settings) => string>> = {
  default_with_oids: (value) => {
    if (TRUE.has(value.toLowerCase())) throw sqlError('0A000', 'tables declared WITH OIDS are not supported')
    if (FALSE.has(value.toLowerCase())) return 'off'
    throw sqlError('22023', 'parameter "default_with_oids" requires a Boolean value')
  },
  DateStyle: (value, current) => printDateStyle(parseDateStyle(value, current)),
  TimeZone: (value) => parseTimeZone(value),
  timezone_abbreviations: (value) => parseZoneAbbreviations(value),
  [DISABLED_RULES]: (value) => [...rulesIn(value)].join(', '),
  IntervalStyle: (value) => parseIntervalStyle(value),
  client_encoding: (value) => {
    const name = encodingName(value.replace(/^'|'$/g, ''))
    if (name === undefined) throw sqlError('22023', `invalid value for parameter "client_encoding": "${value}"`)
    if (name !== 'UTF8' && name !== 'SQL_ASCII' && !isConverted(name))
      throw sqlError('0A000', `client_encoding ${value} is not supported`, {
        hint: 'Use UTF8.',
      })
    return name
  },
  default_text_search_config: (value) => {
    const name = value.replace(/^"?pg_catalog"?\./, '').replaceAll('"', '')
    // One of a user's can only be checked in its database: see `resolveSearchConfig`.
    return initialConfigurations().some((row) => row.name === name) ? `pg_catalog.${name}` : value
  },
  [HOLD_SAGAS_BEFORE]: checkHoldTime,
  'plpgsql.extra_errors': extraChecks('extra_errors'),
  'plpgsql.extra_warnings': extraChecks('extra_warnings'),
  client_min_messages: (value) => {
    const word = value.toLowerCase()
    const levels = ['debug5', 'debug4', 'debug3', 'debug2', 'debug1', 'log', 'notice', 'warning', 'error']
    if (word === 'info') return 'info'
    if (word === 'debug') return 'debug2'
    if (!levels.includes(word))
      throw sqlError('22023', `invalid value for parameter "client_min_messages": "${value}"`, {
        hint: `Available values: ${levels.join(', ')}.`,
      })
    return word
  },
}
