/**
 * Aggregates of users: a state that their transition function takes from row to row, and their final function's answer at the end.
 *
 *     INITCOND → state = SFUNC(state, row) … → FINALFUNC(state)
 *
 * Without INITCOND the first value is a strict function's first state. A strict function is not asked about NULLs: as an argument
 * they leave the state as it is, and a state that is NULL stays so (PostgreSQL 15 manual, 38.12).
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { aggregatesEndingWith } from '../../catalog/builtin/builtin.ts'
import type { AggregateDefinition, Catalog, Transitions } from '../../catalog/catalog.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import { CONFLICT, commonCollation, isCollatable } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { sqlError } from '../../types/error.ts'
import type { CallContext } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { alone, bindNullSafe, type Callable, callSite, isBuiltIn } from '../expression/functions.ts'
import type { Accumulator, AggregateCall, AggregateOfPlan, AggregateSite } from './accumulate.ts'

export function definedAggregate(
  catalog: Catalog,
  definition: AggregateDefinition,
  call: AggregateCall,
): { readonly strict: boolean; readonly counts: boolean; make(context: CallContext): Accumulator } {
  const types = call.args.map((arg) => arg.type)
  const { moving } = definition
  if (call.isMoving && moving?.finalModifies === 'r' && moving.stateType !== OID.internal) {
    const stepping = (step: Oid, context: CallContext) =>
      accumulator(catalog, { ...moving, step, directArgs: 0 }, call, types, types, context)
    return {
      strict: catalog.function(moving.step)!.strict,
      counts: false,
      make: (context) => reversible(stepping(moving.step, context), stepping(moving.inverse, context)),
    }
  }
  return {
    strict: false,
    counts: false,
    make: (context) => accumulator(catalog, definition, call, types, types, context),
  }
}

/** MSFUNC and MINVFUNC (38.12.1). The latter gives up by answering NULL, and is not asked about the last row in a state. */
function reversible(forward: Accumulator, backward: Accumulator): Accumulator {
  interface State {
    readonly inner: unknown
    readonly rows: number
  }
  const init = (): State => ({ inner: forward.init(), rows: 0 })
  return {
    init,
    step: ({ inner, rows }: State, ...args) => ({ inner: forward.step(inner, ...args), rows: rows + 1 }),
    final: ({ inner }: State) => forward.final(inner),
    inverse({ inner, rows }: State, ...args) {
      if (rows === 1) return init()
      const rest = inner === null ? null : backward.step(inner, ...args)
      return rest === null ? undefined : { inner: rest, rows: rows - 1 }
    },
  }
}

/** WITHIN GROUP: its functions see the rows as they come, and the direct arguments at the end. */
export function definedOrderedSet(
  catalog: Catalog,
  definition: AggregateDefinition,
  call: AggregateOfPlan,
): AggregateSite {
  const keys = call.orderBy.map((key) => key.expression)
  const { directArgs } = call
  const typesOf = (list: readonly { readonly type: Oid }[]) => list.map(({ type }) => type)
  interface State {
    readonly inner: unknown
    readonly direct: readonly Value[] | undefined
  }
  return {
    inputs: [...keys, ...directArgs],
    strictInputs: 0,
    filter: call.filter,
    counts: false,
    make(context) {
      const all = [...typesOf(directArgs), ...typesOf(keys)]
      const body = accumulator(catalog, definition, call, all, typesOf(keys), context)
      const known = directArgs.map((arg) => (arg.kind === 'const' ? arg.value : null))
      return {
        init: (): State => ({ inner: body.init(), direct: undefined }),
        step(state, ...args) {
          const { inner, direct = args.slice(keys.length) } = state as State
          return { inner: body.step(inner, ...args.slice(0, keys.length)), direct }
        },
        final(state) {
          const { inner, direct = known } = state as State
          return body.final(inner, direct)
        },
      }
    },
  }
}

/** Steps whose states keep a count and a sum, whatever else; and the sums and averages of their values' type. */
const SUMMING = /^(numeric|int[248])_(avg_)?accum$/
const OF_SUMS = /^numeric_(poly_)?(sum|avg)$/

/**
 * A state of type `internal` is known only to the built-in functions that share it, and here they are one body: the built-in
 * aggregate that does the same. Undefined for other states, and for functions that do not belong together.
 */
export function builtinTwin(catalog: Catalog, { stateType, step, final }: AggregateDefinition): Oid | undefined {
  if (stateType !== OID.internal || final === undefined) return undefined
  const same = aggregatesEndingWith(final).find((each) => each.step === step)
  if (same !== undefined) return same.function
  const from = SUMMING.exec(catalog.function(step)!.source)?.[1]
  const name = OF_SUMS.exec(catalog.function(final)!.source)?.[2]
  if (from === undefined || name === undefined) return undefined
  const type = from === 'numeric' ? OID.numeric : OID.int8
  return catalog.functionsByName(name).find((row) => isBuiltIn(row.oid) && row.argTypes[0] === type)?.oid
}

/** A twin's site, for those who may execute the user's aggregate `fn`. */
export const inPlaceOf = <S extends Pick<AggregateSite, 'make'>>(catalog: Catalog, fn: Oid, site: S): S => ({
  ...site,
  make(context: CallContext) {
    requireExecute(catalog, fn, context)
    return site.make(context)
  },
})

function requireExecute(catalog: Catalog, fn: Oid, context: CallContext): void {
  if (!allows(catalog, (context as CatalogCallContext).userOid, securable(catalog, 'function', fn)!, 'X'))
    throw sqlError('42501', `permission denied for aggregate ${catalog.function(fn)!.name}`)
}

/** Before the first row of an aggregate whose first value is its state. */
const NOTHING = Symbol('no state yet')

/** `types`: of the aggregate's arguments; `stepTypes`: of those that rows give. */
function accumulator(
  catalog: Catalog,
  definition: Transitions & Pick<AggregateDefinition, 'directArgs'>,
  call: AggregateCall,
  types: readonly Oid[],
  stepTypes: readonly Oid[],
  context: CallContext,
): Omit<Accumulator, 'final'> & { final(state: unknown, direct?: readonly Value[]): Value } {
  const declared = catalog.function(call.function)!.argTypes
  requireExecute(catalog, call.function, context)
  const stateType = settledType(catalog, definition.stateType, declared, types)
  const collation = commonCollation(call.args)
  const typed = (type: Oid): Expression => {
    const arg: Expression = { kind: 'case-test', type, typmod: -1 }
    return collation === undefined || collation === CONFLICT || !isCollatable(type)
      ? arg
      : { kind: 'relabel', arg, display: 'implicit', type, typmod: -1, collation }
  }
  const bind = (fn: Oid, args: readonly Oid[], result: Oid): Callable =>
    alone(context, bindNullSafe(callSite(catalog, fn, args.map(typed), result, call.variadic), context))
  const step = bind(definition.step, [stateType, ...stepTypes], stateType)
  const { final, initial } = definition
  const extra = definition.finalTakesArguments === true ? types : types.slice(0, definition.directArgs)
  const finish = final === undefined ? undefined : bind(final, [stateType, ...extra], call.type)
  const isStrict = catalog.function(definition.step)!.strict
  const first = initial === undefined ? (isStrict ? NOTHING : null) : undefined
  return {
    init: () => (first === undefined ? catalog.type(stateType).input(initial!, -1, context) : first),
    step(state, ...args) {
      if (!isStrict) return step(state as Value, ...args)
      if (state === null || args.includes(null)) return state
      return state === NOTHING ? args[0]! : step(state as Value, ...args)
    },
    final(state, direct = []) {
      const value = state === NOTHING ? null : (state as Value)
      if (finish === undefined) return value
      return finish(value, ...extra.map((_, i) => direct[i] ?? null))
    },
  }
}

const ARRAYS: ReadonlySet<Oid> = new Set([OID.anyarray, OID.anycompatiblearray])
const RANGES: ReadonlySet<Oid> = new Set([
  OID.anyrange,
  OID.anymultirange,
  OID.anycompatiblerange,
  OID.anycompatiblemultirange,
])
const ELEMENTS: ReadonlySet<Oid> = new Set([
  OID.anyelement,
  OID.anynonarray,
  OID.anyenum,
  OID.anycompatible,
  OID.anycompatiblenonarray,
])

/** What a polymorphic type of state is for these arguments. */
function settledType(catalog: Catalog, type: Oid, declared: readonly Oid[], types: readonly Oid[]): Oid {
  const same = declared.indexOf(type)
  if (!ARRAYS.has(type) && !ELEMENTS.has(type)) return type
  if (same >= 0) return types[same]!
  const other = declared.findIndex((each) => (ARRAYS.has(type) ? ELEMENTS : ARRAYS).has(each))
  if (other < 0) {
    const bounds = boundsType(catalog, types[declared.findIndex((each) => RANGES.has(each))])
    return (bounds !== undefined && ARRAYS.has(type) ? catalog.typeRow(bounds)?.array : bounds) ?? type
  }
  const row = catalog.typeRow(types[other]!)
  return (ARRAYS.has(type) ? row?.array : row?.element) ?? type
}

/** The subtype of a range or multirange type. */
function boundsType(catalog: Catalog, type: Oid | undefined): Oid | undefined {
  const row = type === undefined ? undefined : catalog.typeRow(type)
  return row && (row.range?.subtype ?? boundsType(catalog, row.rangeType))
}
