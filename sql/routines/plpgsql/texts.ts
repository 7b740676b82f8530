/** What SQL inside a body is read with: the variables in sight, and how errors tell where they are. */
import type { BindContext } from '../../binder/binder.ts'
import { bindContext, type Reading, readingNow } from '../../session/statement.ts'
import { SqlError } from '../../types/error.ts'
import type { Frame } from './machine.ts'
import { parameterTypes, type Scope, type Variable, VariablesInSight } from './scope.ts'
import type { Fragment } from './tree.ts'

/** What all texts of one function are read with. */
export interface Surroundings {
  readonly variables: readonly Variable[]
  readonly conflict: VariablesInSight['conflict'] | undefined
}

/** How each text's literals were read when it ran first under this catalog: after a SET they mean what they meant. */
const readings = new WeakMap<Surroundings, { readonly version: number; readonly known: Map<string, Reading> }>()
function readingIn({ session }: Frame, around: Surroundings, source: string): Reading {
  const { version } = session.catalog
  if (readings.get(around)?.version !== version) readings.set(around, { version, known: new Map() })
  const { known } = readings.get(around)!
  let reading = known.get(source)
  if (reading === undefined) known.set(source, (reading = readingNow(session)))
  return reading
}

/** For binding a text under a call's variables. */
export function contextIn(
  frame: Frame,
  around: Surroundings,
  scope: Scope,
  source: string,
): { readonly b: BindContext; readonly variables: VariablesInSight } {
  const { session, values } = frame
  const conflict =
    around.conflict ?? (session.settings.get('plpgsql.variable_conflict') as VariablesInSight['conflict'])
  const variables = new VariablesInSight(scope, around.variables, session, values, conflict)
  const types = parameterTypes(around.variables, values.length)
  return {
    b: {
      ...bindContext(session, source, types, true, readingIn(frame, around, source)),
      variables,
      transitions: frame.transitions,
    },
    variables,
  }
}

/** An error of binding, told with the text it is in: the client has not sent it, so the position is one inside. */
export function inQuery(thrown: unknown, fragment: Fragment, before = 0): unknown {
  if (!(thrown instanceof SqlError)) return thrown
  const { position, context } = thrown.fields
  if (context !== undefined) return thrown
  if (position === undefined) thrown.fields = { ...thrown.fields, context: contextOf(fragment) }
  else {
    const { text, whole } = fragment
    thrown.fields = {
      ...thrown.fields,
      position: undefined,
      internalPosition: Math.max(1, position - before + (whole?.before ?? 0)),
      internalQuery: whole?.text ?? text,
    }
  }
  return thrown
}
const NAMES = { expression: 'SQL expression', statement: 'SQL statement', assignment: 'PL/pgSQL assignment' } as const
export const contextOf = ({ kind, text, whole }: Fragment): string => `${NAMES[kind]} "${whole?.text ?? text}"`
