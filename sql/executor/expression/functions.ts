/**
 * From a row of pg_proc to something that can be called: `catalog.function(oid).source` names the body. A function
 * without a body is an error of the call, not of the plan: `CASE WHEN false THEN missing() END` is fine.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, FunctionRow } from '../../catalog/catalog.ts'
import { contextOf } from '../../catalog/functions/call-context.ts'
import { LANGUAGE } from '../../catalog/languages.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import { carried, carriedBack, mayBeAltered } from '../../catalog/types/carried.ts'
import {
  collatedType,
  collatorOf,
  hasKeyOrder,
  hasLooseFields,
  recordEquality,
  recordOrder,
} from '../../catalog/types/collations.ts'
import { C_COLLATION, CONFLICT, commonCollation, DEFAULT_COLLATION, isCollatable } from '../../plan/collation.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { withoutImplicit } from '../../plan/walk.ts'
import { Calls, NAMING_TYPES, type Retry } from '../../types/calls.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import { bound, type CallContext, type CallInfo, type FunctionBody, functionBodies } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { rareBody } from '../../types/rare.ts'
import { asksForCollation, collatedBody } from '../../types/text/collator.ts'
import type { Type } from '../../types/type.ts'
import type { RecordValue, Value } from '../../types/value.ts'
import { SLICE_OVER } from '../operator.ts'

export type Callable = (...args: Value[]) => Value

/** A function at one place of one expression. */
export interface CallSite {
  readonly body: FunctionBody | undefined
  readonly strict: boolean
  /** For 0A000: 'int4pl(int4, int4)'. */
  readonly signature: string
  readonly argTypes: readonly Oid[]
  readonly argTypmods: readonly number[]
  readonly returnType: Oid
  readonly variadic: boolean
  /** Whether the first argument is a column as it was stored. */
  readonly ofColumn: boolean
  /** An immutable function, of constants and parameters. */
  readonly isConstant: boolean
  readonly madeUnder: Catalog | undefined
}

interface Typed {
  readonly kind?: string
  readonly type: Oid
  readonly typmod: number
}

export function callSite(
  catalog: Catalog,
  fn: Oid,
  args: readonly (Expression | Typed)[],
  returnType: Oid,
  variadic = false,
): CallSite {
  const row = catalog.function(fn)
  if (row === undefined) throw sqlError('XX000', `cache lookup failed for function ${fn}`)
  const names = row.argTypes.map((type) => catalog.typeRow(type)?.name ?? String(type))
  const argTypes = args.map(typeGiven)
  const isCarried = isRunBySession(row) && (mayBeAltered(returnType) || argTypes.some(mayBeAltered))
  const body = underCollation(catalog, row, args) ?? (mayChange(row, args) ? readOnce(row) : bodyOf(row))
  return {
    body: body !== undefined && POPULATES.test(row.source) ? forStatement(catalog.steady(), body) : body,
    strict: row.strict,
    signature: `${row.name}(${names.join(', ')})`,
    argTypes,
    argTypmods: args.map((arg) => arg.typmod),
    returnType,
    variadic,
    ofColumn: args[0]?.kind === 'column' || args[0]?.kind === 'outer',
    isConstant: row.volatility === 'i' && args.every(({ kind }) => kind === 'const' || kind === 'param'),
    madeUnder: isCarried ? catalog.steady() : undefined,
  }
}

const POPULATES = /^(jsonb?|hstore)_populate_record(set)?$/

/** These ask the session for their row type when they are bound, and by then it may be another than their statement's. */
function forStatement(catalog: Catalog, body: FunctionBody): FunctionBody {
  if (body.kind !== 'bound' && body.kind !== 'set') return body
  const bind = (call: CallInfo) => {
    const {
      context,
      argTypes: [type],
    } = call
    const populate = body.bind(call) as (base: Value, from: Value) => Value | Iterable<Value>
    const now = contextOf(call).catalog.steady()
    if (now.version === catalog.version) return populate
    const back = (row: Value): Value => carriedBack(now, catalog, type!, row, context)
    return (base: Value, from: Value) => {
      const made = populate(carried(catalog, now, type!, base, context), from)
      return body.kind === 'set' ? Array.from(made as Iterable<Value>, back) : back(made as Value)
    }
  }
  return { ...body, bind } as FunctionBody
}

/** A row of a named type is given as itself to a function of any record: a NULL still has that type's columns. */
const typeGiven = (arg: Expression | Typed): Oid =>
  arg.type === OID.record && isExpression(arg) ? withoutImplicit(arg).type : arg.type

const isExpression = (arg: Expression | Typed): arg is Expression => arg.kind !== undefined

/** LIKE, as in PostgreSQL. It refuses `=` of a name, but stores have policies that compare a collated column with current_user. */
const BY_BYTES_IN_DISPUTE = /^(textn?like|name(eq|ne)(text)?|text(eq|ne)name)$/

/** Text's functions, and those that compare arrays and rows, under another order than that of bytes; undefined: their own body. */
function underCollation(
  catalog: Catalog,
  row: FunctionRow,
  args: readonly (Expression | Typed)[],
): FunctionBody | undefined {
  const common = () => commonCollation(args.filter(isExpression))
  if (row.oid >= FIRST_USER_OID) return toldCollation(row, common())
  if (asksForCollation(row.source)) {
    const collation = args.some((arg) => arg.type === OID.name) ? (common() ?? C_COLLATION) : common()
    if (collation === CONFLICT && BY_BYTES_IN_DISPUTE.test(row.source)) return undefined
    const collator = collatorOf(catalog, collation)
    return collator && collatedBody(row.source, collator)
  }
  if (row.source === 'pg_collation_for') return collationFor(args[0]!, common())
  if (row.source === 'record_eq' || row.source === 'record_ne')
    return rowsEqual(catalog, args, row.source === 'record_eq')
  if (!COMPARES_PARTS.has(row.source)) return undefined
  const collation = common()
  const types = args.map((arg) => (isExpression(arg) ? withoutImplicit(arg).type : arg.type))
  if (types[0] !== OID.record && types.every((type) => hasKeyOrder(catalog, type, collation))) return undefined
  const body = functionBodies.get(row.source)
  if (body?.kind !== 'bound') return undefined
  if (types[0] === OID.record) {
    return {
      kind: 'bound',
      bind(call) {
        // The call's context knows the names of types, for errors.
        const compare = recordOrder(catalog, call.context) as NonNullable<Type['compare']>
        return body.bind({ ...call, ordered: { type: (type: Oid) => ({ ...catalog.type(type), compare }) } })
      },
    }
  }
  // Functions of rows take any of them: the first says what they are, unless it is an array of them.
  const rowType = catalog.type(types[0]!).elementOid === 0 ? types[0]! : OID.record
  const ordered = { type: (type: Oid) => collatedType(catalog, type === OID.record ? rowType : type, collation) }
  return { kind: 'bound', bind: (call) => body.bind({ ...call, ordered }) }
}
function rowsEqual(catalog: Catalog, args: readonly (Expression | Typed)[], wanted: boolean): FunctionBody {
  const named = args.map(typeGiven).find((type) => hasLooseFields(catalog, type))
  return bound<[RecordValue, RecordValue]>(({ context }) => {
    const equals = recordEquality(catalog, context, named)
    return (a, b) => equals(a, b) === wanted
  })
}

/** A user's function is told the collation of its arguments. */
function toldCollation(row: FunctionRow, collation: Oid | undefined): FunctionBody | undefined {
  if (collation === undefined || collation === CONFLICT) return undefined
  const body = bodyOf(row)
  if (body?.kind === 'bound') return { ...body, bind: (call) => body.bind({ ...call, collation }) }
  if (body?.kind === 'set') return { ...body, bind: (call) => body.bind({ ...call, collation }) }
  return undefined
}

/** COLLATION FOR (…): the name of an expression's collation, NULL where it has none. */
const collationFor = (arg: Expression | Typed, collation: Oid | undefined): FunctionBody => ({
  kind: 'bound',
  bind:
    ({ context }) =>
    () => {
      if (isExpression(arg) && withoutImplicit(arg).type === OID.unknown) return null
      if (!isCollatable(arg.type))
        throw sqlError('42804', `collations are not supported by type ${context.names?.typeName(arg.type)}`)
      return collation === CONFLICT ? null : (context.names?.collationName(collation ?? DEFAULT_COLLATION) ?? null)
    },
})

const COMPARES_PARTS: ReadonlySet<string> = new Set(
  `array_eq array_ne array_lt array_le array_gt array_ge array_larger array_smaller array_position array_positions
   array_remove array_replace arrayoverlap arraycontains arraycontained btarraycmp record_lt record_le record_gt record_ge
   btrecordcmp width_bucket_array array_position_start`.split(/\s+/),
)

/** A user's function is run by the session, which plans its statements. */
function bodyOf(row: FunctionRow): FunctionBody | undefined {
  const { oid, returnsSet } = row
  if (!isRunBySession(row)) {
    const body = functionBodies.get(row.source) ?? (row.kind === 'f' ? rareBody(row.source) : undefined)
    return DRAWN.test(row.source) ? drawnOnce(body) : body
  }
  if (returnsSet)
    return {
      kind: 'set',
      bind:
        (call) =>
        (...args: Value[]) =>
          call.context.runRoutine?.(oid, call, args) ?? noSession(),
    }
  return {
    kind: 'bound',
    bind: (call) => {
      const { context } = call
      return (...args: Value[]) =>
        context.callRoutine === undefined ? noSession() : context.callRoutine(oid, call, args)
    },
  }
}
/**
 * An evaluation that was given up and is repeated (types/calls.ts) must get the same from these, and not have them act again.
 * set_config does act again: what stands behind it in the row reads the setting anew.
 */
const DRAWN =
  /^((next|curr|set)val3?_oid|lastval|pg_sequence_last_value|drandom|setseed|clock_timestamp|timeofday|gen_random_uuid|uuid_generate_v4|be_lo\w+)$/

function drawnOnce(body: FunctionBody | undefined): FunctionBody | undefined {
  if (body === undefined || body.kind === 'set') return body
  return {
    kind: 'bound',
    bind(call) {
      const draw = (body.kind === 'scalar' ? body.run : body.bind(call)) as unknown as Callable
      return (...args: Value[]) => {
        const { retry } = call.context
        if (retry === undefined) return draw(...args)
        const calls = (retry.calls ??= new Calls())
        if (calls.knows('draw')) return calls.take() as Value
        // It may wait for a lock itself: what it records for that is its own.
        const own = (calls.running as Retry | undefined) ?? { calls: undefined }
        calls.running = undefined
        own.calls?.rewind()
        call.context.retry = own
        try {
          const value = draw(...args)
          calls.add(value)
          return value
        } catch (error) {
          if (error === SLICE_OVER) calls.running = own
          throw error
        } finally {
          call.context.retry = retry
        }
      }
    },
  }
}

const OF_CATALOG = /^(pg_|has_|current_s|format_type$)|_description$/

/** Asked again after a pause, it might answer otherwise, or act twice. */
function mayChange(row: FunctionRow, args: readonly Typed[]): boolean {
  if (row.volatility === 'i' || isRunBySession(row)) return false
  if (row.volatility === 'v') return row.name !== 'set_config' && !DRAWN.test(row.source)
  return (
    OF_CATALOG.test(row.name) || NAMING_TYPES.has(row.returnType) || args.some(({ type }) => NAMING_TYPES.has(type))
  )
}

function readOnce(row: FunctionRow): FunctionBody | undefined {
  const body = bodyOf(row)
  if (body === undefined || body.kind === 'set' || (body.kind === 'scalar' && row.volatility !== 'v')) return body
  return {
    kind: 'bound',
    bind(call) {
      const look = (body.kind === 'scalar' ? body.run : body.bind(call)) as unknown as Callable
      return (...args: Value[]) => {
        const { retry } = call.context
        return retry === undefined ? look(...args) : (retry.calls ??= new Calls()).read(row.oid, args, look)
      }
    },
  }
}

const noSession = (): never => {
  throw notSupported("a user's function here")
}
const FIRST_USER_OID = 16384
/** Users' functions, and the few built in that are written in PL/pgSQL. */
export const isRunBySession = ({ oid, body, language }: FunctionRow): boolean =>
  body !== undefined && (oid >= FIRST_USER_OID || language === LANGUAGE.plpgsql)
export const isBuiltIn = (fn: Oid): boolean => fn < FIRST_USER_OID

/** By their sources: built-in functions that read what the statement does not name. */
const READING: ReadonlySet<string> = new Set([
  ...['query_to_xml', 'table_to_xml', 'ts_stat1', 'ts_stat2', 'tsquery_rewrite_query'],
  ...['crosstab', 'crosstab_hash', 'connectby_text', 'connectby_text_serial'],
  ...['be_lo_get', 'be_lo_get_fragment', 'be_loread'],
])
export const readsTables = (row: FunctionRow | undefined): boolean => READING.has(row?.source ?? '')

export function siteOfCall(catalog: Catalog, e: Call): CallSite {
  const site = callSite(catalog, e.function, e.args, e.type, e.variadic)
  if (e.body !== undefined) return { ...site, body: functionBodies.get(e.body) }
  const row = catalog.function(e.function)
  if (row?.acl !== undefined && !isRunBySession(row) && site.body !== undefined)
    return { ...site, body: withExecute(site.body, row) }
  // With arguments that are all known PostgreSQL runs a function of language SQL; otherwise its body stands in the query.
  if (
    row?.body === undefined ||
    isRunBySession(row) ||
    site.body === undefined ||
    !e.args.every((arg) => arg.kind === 'const')
  )
    return site
  return { ...site, body: withContext(site.body, `SQL function "${row.name}" statement 1`) }
}

/**
 * The same body, for whom the function's privileges let; the session asks for users' functions. It is asked at each call: what is
 * bound can outlive a change of user. Throws 42501.
 */
function withExecute(body: FunctionBody, { oid, name }: FunctionRow): FunctionBody {
  const asked =
    <T>(call: CallInfo, run: (...args: never[]) => T) =>
    (...args: never[]): T => {
      const { catalog, userOid } = contextOf(call)
      const object = securable(catalog, 'function', oid)
      if (object !== undefined && !allows(catalog, userOid, object, 'X'))
        throw sqlError('42501', `permission denied for function ${name}`)
      return run(...args)
    }
  if (body.kind === 'set') return { kind: 'set', bind: (call) => asked(call, body.bind(call)) }
  return { kind: 'bound', bind: (call) => asked(call, body.kind === 'scalar' ? body.run : body.bind(call)) }
}

/** The same body; its errors tell where they came from. */
function withContext(body: FunctionBody, context: string): FunctionBody {
  if (body.kind === 'set') return body
  const told =
    (run: Callable): Callable =>
    (...args) => {
      try {
        return run(...args)
      } catch (error) {
        if (error instanceof SqlError && error.fields.context === undefined) error.fields = { ...error.fields, context }
        throw error
      }
    }
  if (body.kind === 'scalar') return { kind: 'scalar', run: told(body.run as unknown as Callable), js: undefined }
  return { kind: 'bound', bind: (call) => told(body.bind(call) as unknown as Callable) }
}

export const notImplemented = (signature: string) => sqlError('0A000', `function ${signature} is not supported`)

export const callInfo = (site: CallSite, context: CallContext): CallInfo => ({
  argTypes: site.argTypes,
  argTypmods: site.argTypmods,
  returnType: site.returnType,
  variadic: site.variadic,
  ofColumn: site.ofColumn,
  isConstant: site.isConstant,
  madeUnder: site.madeUnder,
  context,
})

/** The function as one execution calls it. Throws 0A000 when there is no body. */
export function bindCall(site: CallSite, context: CallContext): Callable {
  const { body } = site
  if (body === undefined) throw notImplemented(site.signature)
  switch (body.kind) {
    case 'scalar':
      return body.run as unknown as Callable
    case 'bound':
      return body.bind(callInfo(site, context)) as unknown as Callable
    case 'set':
      throw sqlError('0A000', 'set-valued function called in context that cannot accept a set')
  }
}

/** The same, answering NULL for NULL arguments when the function is strict. */
export function bindNullSafe(site: CallSite, context: CallContext): Callable {
  const call = bindCall(site, context)
  if (!site.strict) return call
  return (...args) => {
    for (const arg of args) if (arg === null) return null
    return call(...args)
  }
}

/** A function that is called between rows: nobody could repeat it, so it runs to its end. */
export const alone =
  (context: CallContext, call: Callable): Callable =>
  (...args) => {
    const { retry } = context
    if (retry === undefined) return call(...args)
    context.retry = undefined
    try {
      return call(...args)
    } finally {
      context.retry = retry
    }
  }
