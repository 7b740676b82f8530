/**
 * Aggregate calls made ready: for each call the expressions it is fed with, and once an execution an Accumulator
 * (init, step, final). DISTINCT, ORDER BY and WITHIN GROUP keep their rows in the state and feed them, sorted, at the end.
 */

import type { Catalog } from '../../catalog/catalog.ts'
import { collatedType, hasKeyOrder } from '../../catalog/types/collations.ts'
import { collationOfColumn, collationPart, commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { sameExpression } from '../../plan/walk.ts'
import { passNode } from '../../types/deadline.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import type { AggregateBody } from '../../types/function.ts'
import { aggregateBodies, type CallContext, type CallInfo } from '../../types/function.ts'
import { extremes } from '../../types/misc/extremes.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { type KeyTable, keyTable } from '../hashing.ts'
import { type ColumnOrder, rowOrder } from '../sort/order.ts'
import { sortNow } from '../sort/sort-rows.ts'
import { builtinTwin, definedAggregate, definedOrderedSet, inPlaceOf } from './defined.ts'
import { orderedSet } from './ordered-set.ts'
import { SetRows } from './set-rows.ts'
import { bareSum } from './sums.ts'

export type AggregatePlan = Extract<Plan, { kind: 'aggregate' }>
export type AggregateOfPlan = AggregatePlan['aggregates'][number]

export interface Accumulator {
  init(): unknown
  step(state: unknown, ...args: Value[]): unknown
  final(state: unknown): Value
  /** Undefined: this row cannot be taken out. */
  inverse?(state: unknown, ...args: Value[]): unknown
}

export interface AggregateSite {
  /** Evaluated for each row, in order: what `step` takes. */
  readonly inputs: readonly Expression[]
  /** A row is passed over when one of so many leading inputs is NULL. */
  readonly strictInputs: number
  readonly filter: Expression | undefined
  /** count(*) and count(x): the state is the number itself. */
  readonly counts: boolean
  make(context: CallContext): Accumulator
}

const COUNT: Accumulator = {
  init: () => 0,
  step: (state) => (state as number) + 1,
  final: (state) => state as number,
  inverse: (state) => (state as number) - 1,
}

export interface AggregateCall {
  readonly function: AggregateOfPlan['function']
  readonly args: readonly Expression[]
  readonly type: AggregateOfPlan['type']
  readonly variadic?: boolean
  /** Over a frame that rows leave again. */
  readonly isMoving?: boolean
}

/** min and max of text and its arrays under another order than that of bytes. */
function extremeOf(catalog: Catalog, signature: string, call: AggregateCall): AggregateBody | undefined {
  const argument = /^(?:min|max)\((text|bpchar|anyarray)\)$/.exec(signature)?.[1]
  if (argument === undefined) return undefined
  const { type } = call.args[0]!
  const collation = commonCollation(call.args)
  if (hasKeyOrder(catalog, type, collation)) return undefined
  const compare = collatedType(catalog, type, collation).compare!
  return extremes(argument, compare)[signature]
}

/** The body of an aggregate as one execution uses it. Throws 0A000 when there is none. */
export function plainAggregate(
  call: AggregateCall,
  env: CompileEnv,
): { readonly strict: boolean; readonly counts: boolean; make(context: CallContext): Accumulator } {
  const { catalog } = env
  const row = catalog.aggregate(call.function)
  const twin = row?.definition && builtinTwin(catalog, row.definition)
  if (twin !== undefined) return inPlaceOf(catalog, call.function, plainAggregate({ ...call, function: twin }, env))
  if (row?.definition !== undefined) return definedAggregate(catalog, row.definition, call)
  const name = catalog.function(call.function)?.name ?? String(call.function)
  const signature = row?.signature ?? `${name}()`
  if (signature === 'count()' || signature === 'count(any)') return { strict: true, counts: true, make: () => COUNT }
  const body = extremeOf(catalog, signature, call) ?? aggregateBodies.get(signature)
  return {
    strict: body?.strict ?? false,
    counts: false,
    make(context) {
      if (body === undefined) throw notSupported(`aggregate function ${signature}`)
      const info: CallInfo = {
        argTypes: call.args.map((arg) => arg.type),
        argTypmods: call.args.map((arg) => arg.typmod),
        returnType: call.type,
        variadic: call.variadic ?? false,
        context,
      }
      return body.bind(info) as unknown as Accumulator
    },
  }
}

export function aggregateSite(call: AggregateOfPlan, env: CompileEnv): AggregateSite {
  const row = env.catalog.aggregate(call.function)
  if (row !== undefined && row.kind !== 'n') {
    if (row.definition === undefined) return orderedSetSite(call, env)
    const twin = builtinTwin(env.catalog, row.definition)
    if (twin !== undefined)
      return inPlaceOf(env.catalog, call.function, orderedSetSite({ ...call, function: twin }, env))
    return definedOrderedSet(env.catalog, row.definition, call)
  }
  const plain = plainAggregate(call, env)
  const strictInputs = plain.strict ? call.args.length : 0
  const common = { strictInputs, filter: call.filter }
  if (!call.distinct && call.orderBy.length === 0) {
    const bare = row?.definition === undefined ? bareSum(row?.signature) : undefined
    const make = bare === undefined ? plain.make : (context: CallContext) => bare(plain.make(context))
    return { ...common, inputs: call.args, counts: plain.counts, make }
  }
  if (plain.counts && call.orderBy.length === 0 && call.args.length === 1)
    return { ...common, inputs: call.args, counts: false, make: () => distinctCount(env.catalog, call.args[0]!) }
  const width = call.args.length
  const inputs = [...call.args]
  // A key that is an argument too is evaluated once: it may be volatile.
  const placeOf = (key: Expression): number => {
    const at = call.args.findIndex((arg) => sameExpression(arg, key))
    return at < 0 ? inputs.push(key) - 1 : at
  }
  const columns: ColumnOrder[] = call.orderBy.map((key) => ({
    column: placeOf(key.expression),
    type: key.expression.type,
    descending: key.descending,
    nullsFirst: key.nullsFirst,
    ...collationPart(key.expression),
  }))
  // DISTINCT sorts by its arguments; the ORDER BY expressions, which are among them, come first.
  if (call.distinct)
    call.args.forEach((arg, column) =>
      columns.push({ column, type: arg.type, descending: false, nullsFirst: false, ...collationPart(arg) }),
    )
  const needsOrder = !plain.counts
  const { distinct } = call
  const keys = call.args.map((arg) => ({ type: arg.type, ...collationPart(arg) }))
  return {
    ...common,
    inputs,
    counts: false,
    make(context) {
      const inner = plain.make(context)
      const order = needsOrder ? rowOrder(env.catalog, columns) : undefined
      interface Collected {
        readonly rows: Row[]
        readonly seen: ReturnType<typeof keyTable> | undefined
      }
      return {
        init: (): Collected => ({ rows: [], seen: distinct ? keyTable(env.catalog, keys) : undefined }),
        step(state, ...args) {
          const { rows, seen } = state as Collected
          if (seen === undefined || fresh(seen, args.length === width ? args : args.slice(0, width))) {
            if (order !== undefined || seen === undefined) rows.push(args)
          }
          return state
        },
        final(state) {
          const { rows, seen } = state as Collected
          if (plain.counts) return seen?.size ?? rows.length
          // A copy: a state may be asked more than once, and rows are numbered by first sight.
          const sorted = order === undefined ? rows : sortNow(rows, columns, order, env.catalog)
          let result = inner.init()
          for (const args of sorted) {
            passNode()
            result = inner.step(result, ...(args.length === width ? args : args.slice(0, width)))
          }
          return inner.final(result)
        },
      }
    },
  }
}

function distinctCount(catalog: Catalog, arg: Expression): Accumulator {
  const keys = [{ type: arg.type, ...collationPart(arg) }]
  return {
    init: () => keyTable(catalog, keys),
    step(seen, value) {
      ;(seen as KeyTable).addOne(value!)
      return seen
    },
    final: (seen) => (seen as KeyTable).size,
  }
}

/** Whether the table did not have the key yet. */
function fresh(table: KeyTable, key: Row): boolean {
  const before = table.size
  table.add(key)
  return table.size > before
}

/** WITHIN GROUP: rows of sorted arguments, and the direct arguments as the group's first row has them. */
function orderedSetSite(call: AggregateOfPlan, env: CompileEnv): AggregateSite {
  const row = env.catalog.aggregate(call.function)!
  const hypothetical = row.kind === 'h'
  const width = call.orderBy.length
  const { directArgs } = call
  const columns = call.orderBy.map((key, column) => ({
    column,
    type: key.expression.type,
    descending: key.descending,
    nullsFirst: key.nullsFirst,
    ...collationOfColumn({
      collation: commonCollation([key.expression, ...(hypothetical ? directArgs.slice(column, column + 1) : [])]),
    }),
  }))
  return {
    inputs: [...call.orderBy.map((key) => key.expression), ...directArgs],
    strictInputs: hypothetical ? 0 : 1,
    filter: call.filter,
    counts: false,
    make(context) {
      const body = orderedSet(row.signature)
      if (body === undefined) throw notSupported(`aggregate function ${row.signature}`)
      const order = rowOrder(env.catalog, columns)
      const info = { context, order, returnType: call.type }
      interface Collected {
        readonly rows: SetRows
        direct: readonly Value[] | undefined
      }
      return {
        init: (): Collected => ({ rows: new SetRows(columns), direct: undefined }),
        step(state, ...args) {
          const collected = state as Collected
          collected.direct ??= args.slice(width)
          if (width === 1) collected.rows.addOne(args[0]!)
          else collected.rows.add(args.slice(0, width))
          return state
        },
        final(state) {
          const { rows, direct } = state as Collected
          const values = direct ?? directArgs.map((arg) => (arg.kind === 'const' ? arg.value : null))
          if (hypothetical && values.length !== width)
            throw sqlError(
              '42883',
              'the number of hypothetical direct arguments must match the number of ordering columns',
            )
          return body(rows.sorted(order, env.catalog), values, info)
        },
      }
    },
  }
}
