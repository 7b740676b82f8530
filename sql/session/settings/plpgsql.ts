/** The parameters of PL/pgSQL (PostgreSQL 15 manual, 43.11 and 43.12). */
import { sqlError } from '../../types/error.ts'
import type { SettingDefinition } from './definitions.ts'
import { ownParameter } from './own-parameter.ts'

const EXTRA_CHECKS = ['shadowed_variables', 'too_many_rows', 'strict_multi_assignment'] as const
export type ExtraCheck = (typeof EXTRA_CHECKS)[number]

/** Checks a value of extra_errors or extra_warnings: `all`, `none`, or a list of checks. */
export const extraChecks =
  (name: string) =>
  (value: string): string => {
    if (/^(all|none|\s*)$/i.test(value)) return value
    for (const word of value.split(',').map((each) => each.trim().toLowerCase())) {
      if (EXTRA_CHECKS.some((check) => check === word)) continue
      const isWhole = word === 'all' || word === 'none'
      throw sqlError('22023', `invalid value for parameter "plpgsql.${name}": "${value}"`, {
        detail: isWhole
          ? `Key word "${word}" cannot be combined with other key words.`
          : `Unrecognized key word: "${word}".`,
      })
    }
    return value
  }

const parameter: typeof ownParameter = (name, ...rest) => ownParameter(`plpgsql.${name}`, ...rest)

export const PLPGSQL_PARAMETERS: readonly SettingDefinition[] = [
  parameter('check_asserts', 'bool', 'on', 'Perform checks given in ASSERT statements.'),
  parameter('extra_errors', 'string', 'none', 'List of programming constructs that should produce an error.'),
  parameter('extra_warnings', 'string', 'none', 'List of programming constructs that should produce a warning.'),
  parameter(
    'print_strict_params',
    'bool',
    'off',
    'Print information about parameters in the DETAIL part of the error messages generated on INTO ... STRICT failures.',
  ),
  parameter(
    'variable_conflict',
    'enum',
    'error',
    'Sets handling of conflicts between PL/pgSQL variable names and table column names.',
    { context: 'superuser', values: ['error', 'use_variable', 'use_column'] },
  ),
]
