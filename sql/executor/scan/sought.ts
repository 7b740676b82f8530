/**
 * What a scan that runs again and again is run for, as far as equal values have equal hashes: rows that its filter calls equal to
 * something of an outer row, or else the partners of the few rows that the join right above it has hashed.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { CONFLICT, commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { TIMES } from '../../types/datetime/equal-times.ts'
import { OID } from '../../types/oids.ts'
import type { Row } from '../../types/value.ts'
import { isVolatileExpression } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import { domainRules } from '../expression/domain.ts'
import { isImmutableByText } from '../expression/evaluate.ts'
import { type HashKey, isIdentical, sameHash } from '../hashing.ts'
import type { Execution } from '../operator.ts'

export interface Sought {
  /** Over the scan's rows. */
  readonly keys: readonly { readonly key: Expression; readonly hashKey: HashKey }[]
  /** What the filter asks first, of the row alone: others' keys may be costly, or fail. */
  readonly guards: readonly Expression[]
  /** No row counts whose keys are not among these. Undefined: any may. */
  values(x: Execution): readonly Row[] | undefined
  /** Hashes hold while this stays the same: a time's day depends on the time zone. */
  settings(x: Execution): unknown
}

type Terms = CompileEnv & { readonly mayReadSettings?: true }

interface Equality {
  readonly key: Expression
  readonly value: Expression
  readonly hashKey: HashKey
}

/** Besides those whose equal values are identical. */
const HASHED_TYPES: ReadonlySet<number> = new Set([
  OID.numeric,
  OID.bpchar,
  OID.bytea,
  OID.float4,
  OID.float8,
  OID.jsonb,
  OID.inet,
])
const PURE_KINDS: ReadonlySet<Expression['kind']> = new Set([
  'const',
  'param',
  'coalesce',
  'and',
  'or',
  'not',
  'is-null',
  'boolean-test',
])
const EQUAL = 3

const isPrinted = (type: Oid): boolean => TIMES.has(type) || type === OID.uuid || isImmutableByText(type, OID.text)

export const soughtBy = (scan: Plan, filter: Expression | undefined, env: CompileEnv): Sought | undefined =>
  soughtUnder(scan, filter, env) ?? soughtUnder(scan, filter, { ...env, mayReadSettings: true })

function soughtUnder(scan: Plan, filter: Expression | undefined, env: Terms): Sought | undefined {
  // Its calls would be missed for the rows that are passed over.
  if (filter !== undefined && isVolatileExpression(filter, env.catalog)) return undefined
  const conditions = filter === undefined ? [] : conditionsOf(filter)
  const sides: Sides = { isKey: (e) => isMadeOf(e, 'column', env), isValue: (e) => isMadeOf(e, 'outer', env) }
  const own = conditions.flatMap((e) => equalitiesIn(e, env, sides))
  const first = conditions.findIndex((e) => !isMadeOf(e, 'column', env))
  const guards = first < 0 ? conditions : conditions.slice(0, first)
  const join = own.length === 0 && env.probing?.outer === scan ? env.probing : undefined
  const keys =
    join?.outerKeys.flatMap((key, at) => {
      const value = join.innerKeys[at]!
      return [key, value].every((e) => isMadeOf(e, 'column', env))
        ? hashable(key, value, key.type, value.type, env)
        : []
    }) ?? own
  if (keys.length === 0) return undefined
  const values = compileRow(
    keys.map(({ value }) => value),
    env,
  )
  const rows = (x: Execution) =>
    join === undefined ? [[]] : (x.kept.get(join.innerKeys) as readonly Row[] | undefined)
  return {
    keys,
    guards,
    values: (x) => rows(x)?.map(values.bind(x)),
    settings: (x) => env.mayReadSettings && x.context.settingChanges,
  }
}

export const conditionsOf = (e: Expression): Expression[] => (e.kind === 'and' ? e.args.flatMap(conditionsOf) : [e])

type Sides = Record<'isKey' | 'isValue', (e: Expression) => boolean>

export function equalitiesIn(e: Expression, env: Terms, { isKey, isValue }: Sides): Equality[] {
  if (e.kind !== 'call' || e.operator === undefined || !isPure(e, env)) return []
  const operator = env.catalog.operator(e.operator)
  if (operator?.name !== '=' || env.catalog.btreeStrategy(e.operator)?.strategy !== EQUAL) return []
  const key = e.args.find(isKey)
  const value = e.args.find(isValue)
  return key === undefined || value === undefined ? [] : hashable(key, value, operator.left, operator.right, env)
}

function hashable(key: Expression, value: Expression, left: Oid, right: Oid, { catalog }: CompileEnv): Equality[] {
  const collation = commonCollation([key, value])
  if (collation === CONFLICT || !hasByteEquality(catalog, collation)) return []
  const hashKey = isIdentical(left) || HASHED_TYPES.has(left) ? sameHash(catalog, left, right) : undefined
  return hashKey === undefined ? [] : [{ key, value, hashKey }]
}

export const isMadeOf = (whole: Expression, kind: 'column' | 'outer', env: Terms): boolean =>
  some(whole, (e) => e.kind === kind) && !some(whole, (e) => e.kind !== kind && !isPure(e, env))

/** Of this node alone: nobody can tell how often it is computed. */
function isPure(e: Expression, { catalog, mayReadSettings }: Terms): boolean {
  if (e.kind === 'coerce-io') return mayReadSettings === true && isPrinted(e.arg.type) && isPrinted(e.type)
  if (e.kind === 'relabel') return domainRules(catalog, e.type) === undefined
  if (e.kind !== 'call' && e.kind !== 'any-array') return PURE_KINDS.has(e.kind)
  const row = catalog.function(e.function)
  if (row === undefined || row.body !== undefined) return false
  return (
    row.volatility === 'i' ||
    (mayReadSettings === true && row.volatility === 's' && row.argTypes.some((type) => TIMES.has(type)))
  )
}
