/**
 * Users' functions, whatever they are written in. README.md says how they are called.
 *
 *     runFunction     its values, one for a function that returns no set, and what it waits for
 *     callFunction    the value, inside an expression
 *     callTrigger     the row that a trigger function makes of an event
 *     callEventTrigger  an event trigger's function
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import { LANGUAGE } from '../catalog/languages.ts'
import { Pause } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import { notSupported, sqlError } from '../types/error.ts'
import type { CallInfo } from '../types/function.ts'
import type { TriggerEvent } from '../types/trigger.ts'
import type { Row, Value } from '../types/value.ts'
import { BUILTIN_TRIGGERS } from './builtin-triggers.ts'
import { type Answering, answered } from './call.ts'
import { inside } from './context.ts'
import { Result, taken } from './passing.ts'
import { PlpgsqlTrigger, PlpgsqlValue, plpgsqlEventTrigger, runPlpgsqlFunction } from './plpgsql/functions.ts'
import { checkExecute } from './rights.ts'
import { byFormula, runSqlFunction } from './sql-language.ts'
import { inStretches } from './stretches.ts'

export function* runFunction(
  session: Backend,
  fn: Oid,
  call: CallInfo,
  args: readonly Value[],
): Generator<Value, void, undefined> {
  const row = requireFunction(session, fn)
  const run = row.language === LANGUAGE.plpgsql ? runPlpgsqlFunction : runSqlFunction
  // Among a set's values operators look for pauses.
  yield* inStretches(session, row, run(session, row, call, args)) as Generator<Value, void, undefined>
}

interface Answer {
  readonly args: readonly Value[]
  readonly value: Value
  readonly statementTimestamp: unknown
  readonly settingChanges: unknown
}
const constantAnswers = new WeakMap<CallInfo, Answer>()

/** The planner cannot compute `normalize('Ab')`, which may read tables. So it runs for a statement's first row alone. */
export function callFunction(session: Backend, fn: Oid, call: CallInfo, args: readonly Value[]): Value {
  if (call.isConstant !== true) return called(session, fn, call, args)
  const { statementTimestamp, settingChanges } = session.context
  const known = constantAnswers.get(call)
  const isFresh = known?.statementTimestamp === statementTimestamp && known.settingChanges === settingChanges
  // It keeps its place among the calls of an evaluation that is repeated.
  if (isFresh && args.every((arg, i) => Object.is(arg, known.args[i])))
    return taken(
      call,
      answered(session, () => firstValue(call, [known.value]), fn),
    )
  const value = called(session, fn, call, args)
  constantAnswers.set(call, { args, value, statementTimestamp, settingChanges: session.context.settingChanges })
  return value
}

function called(session: Backend, fn: Oid, call: CallInfo, args: readonly Value[]): Value {
  const answer = answered(
    session,
    () => {
      const row = session.catalog.function(fn)
      if (row?.language !== LANGUAGE.plpgsql)
        return firstValue(call, (row && byFormula(session, row, call, args)) ?? runFunction(session, fn, call, args))
      checkExecute(session, row)
      return inStretches(session, row, new PlpgsqlValue(session, row, call, args))
    },
    fn,
  )
  return taken(call, answer)
}

function* firstValue({ madeUnder }: CallInfo, values: Iterable<Value | Pause>): Answering {
  for (const value of values) {
    if (!(value instanceof Pause)) return madeUnder === undefined ? value : new Result(madeUnder as Catalog, value)
    yield value
  }
  return null
}

function requireFunction(session: Backend, fn: Oid): FunctionRow {
  const row = session.catalog.function(fn)
  if (row === undefined) throw sqlError('XX000', `cache lookup failed for function ${fn}`)
  checkExecute(session, row)
  return row
}

/** A subscription's statements stand for rows, which PostgreSQL applies without any. Those of its triggers are statements there too. */
const appliesRows = ({ settings, triggerDepth }: Backend): boolean =>
  settings.live.isReplica && triggerDepth === 0 && settings.bool('alopex.replica_applies_rows')

/** Runs a trigger function. Yields what it waits for; gives the row it returns, undefined for NULL. */
export function* callTrigger(
  session: Backend,
  fn: Oid,
  event: TriggerEvent,
): Generator<Pause, Row | undefined, undefined> {
  if (event.on.level === 'statement' && event.on.operation !== 'truncate' && appliesRows(session)) return undefined
  const row = session.catalog.function(fn)
  if (row === undefined) throw sqlError('XX000', `cache lookup failed for function ${fn}`)
  const builtin = row.body === undefined ? BUILTIN_TRIGGERS[row.name] : undefined
  if (builtin !== undefined) return yield* builtin(session, event)
  if (row.language !== LANGUAGE.plpgsql) throw notSupported(`the trigger function ${row.name}`)
  const steps = inStretches(session, row, new PlpgsqlTrigger(session, row, event))
  const { context } = session
  const release = session.tablesInUse.begin({ reads: [event.on.table], writes: [] })
  session.triggerDepth++
  try {
    const caller = { context: event.within, steps }
    for (;;) {
      const outer = context.transitions
      context.transitions = event.transitions
      let step: IteratorResult<Pause, Row | undefined>
      try {
        step = inside(session, caller, nextStep)
      } finally {
        context.transitions = outer
      }
      if (step.done === true) return step.value
      yield step.value
    }
  } finally {
    steps.return(undefined)
    session.triggerDepth--
    release()
  }
}

const nextStep = <Y, T>({ steps }: { readonly steps: Iterator<Y, T> }): IteratorResult<Y, T> => steps.next()

/** Runs an event trigger's function. */
export function callEventTrigger(
  session: Backend,
  fn: Oid,
  event: string,
  tag: string,
): Generator<Pause, void, undefined> {
  const row = session.catalog.function(fn)
  if (row === undefined) throw sqlError('XX000', `cache lookup failed for function ${fn}`)
  if (row.language !== LANGUAGE.plpgsql) throw notSupported(`the event trigger function ${row.name}`)
  return inStretches(session, row, plpgsqlEventTrigger(session, row, event, tag))
}
