/** CREATE RULE as pg_get_ruledef prints it; actions read as they were written. */
import type { RelationRow, RuleRow } from '../catalog.ts'
import { type NameScope, quoteIdentifier } from '../names.ts'
import { forScript } from './kept-text.ts'
import { triggerCondition } from './trigger-text.ts'

/** `table`: its name as the reader needs it. */
export function ruleText(scope: NameScope, row: RelationRow, rule: RuleRow, table: string, pretty: boolean): string {
  const { when } = rule
  const actions = rule.actions.map(forScript)
  const condition = when === undefined ? '' : `\n   WHERE ${triggerCondition(scope, row, when, pretty)}`
  const [only] = actions
  const text =
    only === undefined
      ? 'NOTHING;'
      : actions.length === 1
        ? ` ${only};`
        : `( ${actions.map((action) => `${action};\n`).join(' ')});`
  return (
    `CREATE RULE ${quoteIdentifier(rule.name)} AS\n    ON ${rule.event.toUpperCase()} TO ${table}${condition}` +
    ` DO ${rule.instead ? 'INSTEAD ' : ''}${text}`
  )
}
