/** What `plpgsql.extra_errors` and `plpgsql.extra_warnings` object to (PostgreSQL 15 manual, 43.12.2). */
import type { Backend } from '../../session/backend.ts'
import type { ExtraCheck } from '../../session/settings/plpgsql.ts'
import { type SqlError, sqlError } from '../../types/error.ts'

const LEVELS = ['extra_errors', 'extra_warnings'] as const

/** The stricter of the settings that name the check. */
export function askedBy({ settings }: Backend, check: ExtraCheck): (typeof LEVELS)[number] | undefined {
  const errors = settings.get('plpgsql.extra_errors')
  const warnings = settings.get('plpgsql.extra_warnings')
  if (errors === 'none' && warnings === 'none') return undefined
  return LEVELS.find((_, i) => new RegExp(`all|${check}`, 'i').test(i === 0 ? errors : warnings))
}

/** Throws the error, warns with it, or lets it pass. */
export function objectTo(session: Backend, check: ExtraCheck, error: (level: string) => SqlError): void {
  const level = askedBy(session, check)
  if (level === undefined) return
  const made = error(level)
  if (level === 'extra_errors') throw made
  session.notice({ severity: 'WARNING', code: made.code, message: made.message, fields: made.fields })
}

/** When a function is created; `bodyAt`: where its body begins in the statement, if it stands there as it is. */
export function checkShadowing(
  session: Backend,
  declarations: readonly { readonly name: string; readonly at: number }[],
  bodyAt: number | undefined,
): void {
  for (const { name, at } of declarations)
    objectTo(session, 'shadowed_variables', (level) => {
      // An error is brought to its place by whoever catches it.
      const before = level === 'extra_errors' ? 0 : bodyAt
      const fields = before === undefined ? {} : { position: before + at + 1 }
      return sqlError('42712', `variable "${name}" shadows a previously defined variable`, fields)
    })
}

/** A row has more or fewer columns than it has places to go to: said once, or for each of the `missing` ones. */
export function objectToWidth(session: Backend, missing: number): void {
  for (let left = Math.max(missing, 1); left > 0; left--)
    objectTo(session, 'strict_multi_assignment', (level) =>
      sqlError('42804', 'number of source and target fields in assignment does not match', {
        detail: `strict_multi_assignment check of ${level} is active.`,
        hint: 'Make sure the query returns the exact list of columns.',
      }),
    )
}
