/** The errors of an INTO that has not got exactly one row; with print_strict_params they tell what the query was run with. */
import { type SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Value } from '../../types/value.ts'
import type { Frame } from './machine.ts'
import type { Planned } from './queries.ts'
import type { Mention } from './scope.ts'

/** `prints`: what the function itself says; undefined leaves it to the setting. */
export function notOneRow(
  frame: Frame,
  planned: Planned,
  values: readonly Value[],
  count: number,
  prints: boolean | undefined,
): SqlError {
  const isWanted = prints ?? frame.session.settings.get('plpgsql.print_strict_params') === 'on'
  const shown = isWanted ? parametersOf(planned).map((each) => show(frame, each, values)) : []
  const fields = shown.length === 0 ? {} : { detail: `parameters: ${shown.join(', ')}` }
  if (count === 0) return sqlError('P0002', 'query returned no rows', fields)
  return sqlError('P0003', 'query returned more than one row', {
    ...fields,
    ...(planned.mentions && { hint: 'Make sure the query returns a single row, or use LIMIT 1.' }),
  })
}

/** Variables as they were declared, then fields as they are named; or the values of USING. */
function parametersOf({ mentions, parameters, prepared }: Planned): readonly Mention[] {
  if (parameters !== undefined) return []
  if (mentions === undefined) return prepared.parameterTypes.map((type, slot) => ({ name: `$${slot + 1}`, type, slot }))
  const variables = mentions.filter(({ field }) => field === undefined).sort((a, b) => a.slot - b.slot)
  return [...variables, ...mentions.filter(({ field }) => field !== undefined)]
}

function show({ session }: Frame, { name, type, slot, field }: Mention, values: readonly Value[]): string {
  const whole = values[slot] ?? null
  const value = field !== undefined && whole instanceof RecordValue ? whole.values[field]! : whole
  if (value === null) return `${name} = NULL`
  const text = session.catalog.type(type === OID.unknown ? OID.text : type).output(value, session.context)
  return `${name} = '${text.replaceAll("'", "''")}'`
}
