/**
 * A list of a thousand tuples is an OR of a thousand alternatives. Where they all compare the same columns with given values, they
 * are put in groups, and groups of groups, behind lists that the executor hashes. A row enters only the groups that have its values:
 *
 *     (a = 1 AND b = 2) OR (a = 3 AND b = 4) OR …    →    (a = ANY ('{1,3}') AND b = ANY ('{2,4}') AND (these two)) OR …
 *
 * The value is the same, NULL too: a list is false only if all its alternatives are, and true if one of them is.
 */
import type { Catalog } from '../catalog/catalog.ts'
import { collationOf } from '../plan/collation.ts'
import type { Call, Expression } from '../plan/expression.ts'
import { sameExpression, some, withoutTextLabel } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import { TSVECTOR } from '../types/tsearch/lexeme-reader.ts'
import { conjuncts, isByValue } from './conditions.ts'
import type { Shared } from './level.ts'
import { isRepeatable } from './repeatable.ts'

/** An OR with more alternatives is a long one. */
const GROUP_SIZE = 32

const BOOLEAN = { type: OID.bool, typmod: -1 } as const

/** For costs: a condition counts as one test of a row, but a long OR as one for each alternative, and parsing a text as many. */
export const testsIn = (conditions: readonly Expression[]): number =>
  conditions.reduce((sum, e) => {
    const count = alternativesOf(e).length
    return sum + (count > GROUP_SIZE ? count : 1) + (some(e, parsesText) ? PARSING_TESTS : 0)
  }, 0)

const PARSING_TESTS = 100
const parsesText = (e: Expression): boolean => e.kind === 'call' && e.type === TSVECTOR

const alternativesOf = (e: Expression): Expression[] => (e.kind === 'or' ? e.args.flatMap(alternativesOf) : [e])

/** `e` is lowered: indexes, partitions and estimates go by the OR as it was written. */
export function groupAlternatives(shared: Shared, e: Expression): Expression {
  if (e.kind === 'and' && e.args.length > GROUP_SIZE) return groupDenials(shared, e)
  if (e.kind !== 'or' || e.args.length <= GROUP_SIZE || !shared.applies('group-alternatives')) return e
  let size = GROUP_SIZE
  while (size * GROUP_SIZE < e.args.length) size *= GROUP_SIZE
  const groups: Expression[] = []
  for (let at = 0; at < e.args.length; at += size) {
    const args = e.args.slice(at, at + size)
    const lists = args.length < 2 ? [] : listsOf(shared, args)
    const group = groupAlternatives(shared, { ...e, args })
    if (lists.length === 0) groups.push(...alternativesOf(group))
    else groups.push({ kind: 'and', args: [...lists, group], ...BOOLEAN })
  }
  return { ...e, args: groups }
}

/** NOT IN comes as `(a <> 1 OR b <> 2) AND …`. It becomes the NOT of such an OR. */
function groupDenials(shared: Shared, e: Extract<Expression, { kind: 'and' | 'or' }>): Expression {
  const denied = e.args.map((arg) => deniedBy(shared.catalog, arg))
  const args = denied.filter((each) => each !== undefined)
  if (args.length <= GROUP_SIZE || !shared.applies('group-alternatives')) return e
  const none: Expression = { kind: 'not', arg: groupAlternatives(shared, { kind: 'or', args, ...BOOLEAN }), ...BOOLEAN }
  const parts = e.args.filter((_, at) => denied[at] === undefined).toSpliced(denied.indexOf(args[0]), 0, none)
  return parts.length === 1 ? none : { ...e, args: parts }
}

function deniedBy(catalog: Catalog, e: Expression): Expression | undefined {
  if (e.kind !== 'or') return undefined
  const args = e.args.flatMap((arg) => {
    if (arg.kind !== 'call' || arg.operator === undefined) return []
    const own = catalog.operator(arg.operator)
    const negator = isByValue(own) ? catalog.operator(own.negator) : undefined
    const equality = negator && { ...arg, operator: negator.oid, function: negator.function }
    return equality !== undefined && isGivenValue(catalog, equality) ? [equality] : []
  })
  return args.length === e.args.length ? { kind: 'and', args, ...BOOLEAN } : undefined
}

/** One for each column that all the alternatives compare in the same way. */
function listsOf({ catalog, fold }: Shared, alternatives: readonly Expression[]): Expression[] {
  const equalities = alternatives.map((each) => conjuncts(each).filter((e) => isGivenValue(catalog, e)))
  const lists = equalities[0]!.flatMap(({ function: fn, operator, args: [left, value] }) => {
    const elementType = value!.type
    const isAlike = (e: Call): boolean =>
      e.operator === operator && e.args[1]!.type === elementType && sameExpression(e.args[0], left)
    const elements = equalities.flatMap((each) => each.find(isAlike)?.args[1] ?? [])
    const type = catalog.typeRow(elementType)?.array
    if (!type || elements.length < alternatives.length) return []
    const right = fold({ kind: 'array', elements, elementType, nested: false, type, typmod: -1 })
    return { kind: 'any-array', function: fn, operator: operator!, all: false, left: left!, right, ...BOOLEAN } as const
  })
  return lists.length > 0 && isRepeatable(catalog, alternatives) ? lists : []
}

/** `column = constant` or `column = $1`, which cannot fail. */
function isGivenValue(catalog: Catalog, e: Expression): e is Call {
  if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return false
  const operator = catalog.operator(e.operator)
  const [column, value] = e.args.map(withoutTextLabel)
  return (
    isByValue(operator) &&
    operator.canHash &&
    column!.kind === 'column' &&
    (value!.kind === 'const' || value!.kind === 'param') &&
    value!.type !== OID.record &&
    collationOf(e.args[1]!) === undefined
  )
}
