/**
 * Functions, operators, casts and aggregates as tables. What they are called, what they take and return, whether they
 * are strict or volatile is PostgreSQL's own pg_proc (sql/catalog/data); here are their bodies, found by pg_proc.prosrc
 * ('int4pl', 'textlike'), so that an operator, a cast and a function that PostgreSQL implements by one C function share one body.
 *
 *     install({ int4pl: scalar((a: number, b: number) => int4(a + b), { js: (a, b) => `h.int4(${a} + ${b})` }) })
 *
 * A strict function's body never sees null. A row of pg_proc whose prosrc has no body here answers 0A000 when it is called.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Retry } from './calls.ts'
import type { Transitions, TriggerEvent } from './trigger.ts'
import type { TypeContext, TypeLookup } from './type.ts'
import type { Row, Value } from './value.ts'

/** What a body may ask of the statement that runs it. Higher layers extend it (session, catalog functions). */
export interface CallContext extends TypeContext {
  /** Microseconds since 2000-01-01 UTC. */
  readonly statementTimestamp: number
  /** The clock now, microseconds since 2000-01-01 UTC (clock_timestamp). */
  clockTimestamp(): number
  /** Another number whenever a setting may have changed. Absent where none can. */
  readonly settingChanges?: number | undefined
  random(): number
  setSeed(seed: number): void
  notice(severity: 'NOTICE' | 'WARNING' | 'INFO', code: string, message: string): void
  /** Throws 57014 or 57P01 when the statement has been cancelled: long loops call it now and then. */
  checkInterrupts(): void
  /**
   * Runs a user's function: the values of its rows, one of a function that returns no set. Absent where there is no session
   * to run statements in.
   */
  runRoutine?(fn: Oid, call: CallInfo, args: readonly Value[]): Iterable<Value>
  /** The same for one value, of a function that returns no set. May stop where `retry` is set. */
  callRoutine?(fn: Oid, call: CallInfo, args: readonly Value[]): Value
  /**
   * Runs a trigger function. Yields what it waits for; gives the row it returns, undefined for NULL.
   */
  callTrigger?(fn: Oid, event: TriggerEvent): Generator<unknown, Row | undefined, undefined>
  /** Does a part of a foreign key's action, which in PostgreSQL is a trigger that runs as the owner of the children. */
  asKeyAction?<T>(owner: Oid, work: () => T): T
  /** What the trigger that is running reads by the names of REFERENCING. */
  transitions?: Transitions | undefined
  /** Set while something is evaluated that can be evaluated again (calls.ts). */
  retry?: Retry | undefined
  /** A function or subquery runs where its caller cannot stop and go on: whatever waits in it has the whole statement run again. */
  mustAnswer?: boolean
}

/** How one call was resolved: for polymorphic bodies and those that need the context. */
export interface CallInfo {
  readonly argTypes: readonly Oid[]
  readonly argTypmods: readonly number[]
  readonly returnType: Oid
  /** True when the call was written with VARIADIC: the last argument is the array itself. */
  readonly variadic: boolean
  /** True when the first argument is a column: its value comes as it was stored (pg_column_size). */
  readonly ofColumn?: boolean
  /** True when PostgreSQL would make the call once, while it plans. */
  readonly isConstant?: boolean
  /** The output columns of a call in FROM whose function returns record: its column definition list (json_to_record). */
  readonly columns?: readonly { readonly name: string; readonly type: Oid; readonly typmod: number }[]
  readonly context: CallContext
  /** Types in the order of the call's collation; absent: their own. */
  readonly ordered?: TypeLookup
  /** For a user's function, the collation of its arguments; absent: the database's. */
  readonly collation?: Oid
  /** For a user's function, the catalog that its arguments and its result are of; absent: any would do. */
  readonly madeUnder?: TypeLookup | undefined
}

type Body = (...args: never[]) => Value
type SetBody = (...args: never[]) => Iterable<Value>

export type FunctionBody =
  /** Depends on its arguments only. `js` is the same as an expression over argument expressions (each a simple variable), `h` the helpers below. */
  | {
      readonly kind: 'scalar'
      readonly run: Body
      readonly js: ((...args: string[]) => string) | undefined
      readonly stored?: StoredBody
    }
  /** Made once per call site and execution: sees types and context. */
  | { readonly kind: 'bound'; readonly bind: (call: CallInfo) => Body }
  /** Returns a set: one Value a row; for several output columns each Value is a RecordValue. */
  | { readonly kind: 'set'; readonly bind: (call: CallInfo) => SetBody }

/**
 * A function of two arguments, either way round, of which one lies in a page of stored rows: it is not made a value first.
 *
 *     const page = stage(bytes, length)             once a page
 *     run(page, start, end, other)                  the function of what [start, end) holds and of another value
 *
 * `run` answers undefined when it cannot tell (something else was staged meanwhile, the value is of another shape): then the
 * function itself is to be asked.
 */
export interface StoredBody<Page = unknown> {
  /** Not either way round. */
  readonly isFirstOnly?: boolean
  /** `run` never answers undefined. Only then may it answer NULL. */
  readonly alwaysAnswers?: boolean
  stage(bytes: Uint8Array, length: number): Page
  run(page: Page, start: number, end: number, other: never): Value | undefined
}

export const scalar = <A extends Value[]>(
  run: (...args: A) => Value,
  options: { js?: (...args: string[]) => string; stored?: StoredBody } = {},
): FunctionBody => ({
  kind: 'scalar',
  run: run as unknown as Body,
  js: options.js,
  ...(options.stored === undefined ? {} : { stored: options.stored }),
})
/** `bound((call) => (a, b) => …)`. */
export const bound = <A extends Value[]>(bind: (call: CallInfo) => (...args: A) => Value): FunctionBody => ({
  kind: 'bound',
  bind: bind as unknown as (call: CallInfo) => Body,
})
export const set = <A extends Value[]>(bind: (call: CallInfo) => (...args: A) => Iterable<Value>): FunctionBody => ({
  kind: 'set',
  bind: bind as unknown as (call: CallInfo) => SetBody,
})

/**
 * An aggregate, found by its printed signature: 'sum(int4)', 'count(*)' is 'count()', 'array_agg(anynonarray)'; argument
 * types as pg_proc has them (pg_type.typname). The executor skips rows where a strict aggregate's argument is null
 * (`strict`: any null argument skips the row).
 */
export interface AggregateBody<S = unknown> {
  readonly strict: boolean
  bind(call: CallInfo): {
    init(): S
    step(state: S, ...args: never[]): S
    /** null when there was no row, for most; count gives 0. */
    final(state: S): Value
    /** Takes a row out again, for moving window frames; absent: the frame is computed anew. */
    inverse?(state: S, ...args: never[]): S
  }
}
export type FunctionTable = Readonly<Record<string, FunctionBody>>
export type AggregateTable = Readonly<Record<string, AggregateBody>>

/** By pg_proc.prosrc. */
export const functionBodies = new Map<string, FunctionBody>()
/** By printed signature. */
export const aggregateBodies = new Map<string, AggregateBody>()
/** What `js` templates call as h.name(…): range checks and the like. */
export const helpers: Record<string, (...args: never[]) => unknown> = {}

export function install(table: FunctionTable): void {
  for (const [prosrc, body] of Object.entries(table)) functionBodies.set(prosrc, body)
}
export function installAggregates(table: AggregateTable): void {
  for (const [signature, body] of Object.entries(table)) aggregateBodies.set(signature, body)
}
export function installHelpers(table: Record<string, (...args: never[]) => unknown>): void {
  Object.assign(helpers, table)
}
