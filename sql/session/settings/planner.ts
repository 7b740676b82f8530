/** The planner's own parameter: which of its rules (sql/planner/rules.ts) are switched off. */
import { RULES } from '../../planner/rules.ts'
import { sqlError } from '../../types/error.ts'
import type { SettingDefinition } from './definitions.ts'
import { ownParameter } from './own-parameter.ts'

export const DISABLED_RULES = 'alopex.disabled_planner_rules'

export const PLANNER_PARAMETERS: readonly SettingDefinition[] = [
  ownParameter(DISABLED_RULES, 'string', '', 'Sets the rules that the planner does without, with commas between.', {}),
]

/** Throws 22023 for a name that no rule has. */
export function rulesIn(value: string): ReadonlySet<string> {
  const names = value === '' ? [] : value.split(',').map((name) => name.trim())
  const unknown = names.find((name) => !(RULES as readonly string[]).includes(name))
  if (unknown === undefined) return new Set(names)
  throw sqlError('22023', `invalid value for parameter "${DISABLED_RULES}": "${value}"`, {
    detail: `There is no rule "${unknown}".`,
    hint: `Available rules: ${RULES.join(', ')}.`,
  })
}
