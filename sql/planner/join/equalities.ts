/**
 * What is asked of a column holds for the columns that a join makes equal to it:
 *
 *     a.tenant = b.tenant AND b.tenant = c.tenant AND a.tenant = 5      b.tenant = 5 and c.tenant = 5: indexes and partitions serve them
 *     a.k = s.k AND a.k > 5                                             s.k > 5, which can go inside the subquery s
 *
 * The equalities are still asked, and are expected to leave out fewer rows by as much.
 */
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { comparison } from '../../plan/calls.ts'
import { C_COLLATION, collationOf, commonCollation } from '../../plan/collation.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { sameExpression, some, stripRelabel } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { isByValue, isVolatile, relationsIn, tellsNothing, workOf } from '../conditions.ts'
import { INTEGERS } from '../estimate.ts'
import type { JoinContext } from './join-pair.ts'

/** One way round. */
export interface Link {
  readonly equality: Call
  readonly from: Expression
  readonly to: Expression
}

/** What follows from all of these together, for the columns that are wanted. */
export function acrossEqualities(
  c: JoinContext,
  conditions: readonly Expression[],
  isWanted: (column: Expression) => boolean,
): Expression[] {
  const links = conditions.flatMap((e) => linksOf(c, e))
  if (links.length === 0 || !c.level.shared.applies('conditions-across-equality')) return []
  const isPinning = (e: Expression): boolean => e.kind === 'call' && strategyOf(c, e)?.strategy === EQUAL
  const pins = conditions.filter((e) => isPinning(e) && relationsIn(e).size === 1 && workOf(e) <= PIN_WORK_MAX)
  const crossed = new Set<Expression>()
  const found: Expression[] = []
  // The list grows meanwhile.
  for (const pin of pins) {
    for (const link of links) {
      const moved = crossed.has(link.equality) ? undefined : askedOf(c, pin, link)
      if (moved === undefined) continue
      crossed.add(link.equality)
      const isNew = pins.every((known) => askedOf(c, known, { ...link, from: link.to }) === undefined)
      if (isNew) pins.push(moved)
      if (!isWanted(link.to) || (isNew && isComputedInVain(c, pin, moved, link.to))) continue
      c.estimator.discount(link.equality, 0)
      if (isNew) found.push(moved)
    }
  }
  // A table would ask the others of each row that a join looks up in it.
  for (const link of links) {
    const [relation] = relationsIn(link.to)
    if (crossed.has(link.equality) || c.relations[relation!]!.kind !== 'subquery' || !isWanted(link.to)) continue
    const moved = conditions.flatMap((e) => askedOf(c, e, link) ?? [])
    if (moved.length > 0) c.estimator.discount(link.equality, c.estimator.share(moved, c.relations))
    found.push(...moved)
  }
  return found
}

/** What is asked of a full join's USING column, asked of both sides: a row and its partners stay or go together. */
export function ofMergedColumns(c: JoinContext, above: readonly Expression[], on: readonly Expression[]): Expression[] {
  if (!c.level.shared.applies('conditions-across-equality')) return []
  return on
    .flatMap((e) => linksOf(c, e))
    .flatMap(({ equality, from, to }) => {
      if (from.type !== to.type) return []
      const merged: Expression = { kind: 'coalesce', args: [from, to], type: to.type, typmod: -1 }
      return [from, to].flatMap((side) =>
        above.flatMap((e) => askedOf(c, e, { equality, from: merged, to: side }) ?? []),
      )
    })
}

const EQUAL = 3
/** That of `k = current_setting('…')::int`. Where no index serves it, a value is computed for each row. */
const PIN_WORK_MAX = 4

/** A value that takes work, and so may fail, is not computed for a table that the join's equality serves as well. */
function isComputedInVain(c: JoinContext, pin: Expression, moved: Expression, column: Expression): boolean {
  const isAnswer = (e: Expression): boolean => e.kind === 'outer' && c.level.shared.answers.has(e.slot)
  if (workOf(pin) <= 1 && !some(pin, isAnswer)) return false
  return !maySpareRows(c, column) || (keepsOneRow(c, pin) && keepsOneRow(c, moved))
}

/** Whether a table is expected to have one row at most that meets it. */
function keepsOneRow({ level, estimator, relations }: JoinContext, pin: Expression): boolean {
  const { catalog, sizes } = level.shared
  const [at] = relationsIn(pin)
  const relation = relations[at!]!
  if (relation.kind !== 'table' || catalog.children(relation.oid).length > 0) return false
  return Math.round(sizes.rows(relation.oid) * estimator.selectivity(pin, relations)) <= 1
}

/** False where a condition on the column would only be asked of each row. */
function maySpareRows({ level, relations }: JoinContext, e: Expression): boolean {
  const { catalog } = level.shared
  const column = stripRelabel(e)
  if (column.kind !== 'var') return false
  const relation = relations[column.relation]!
  if (relation.kind !== 'table') return relation.kind === 'subquery'
  const { virtual, foreign, indexes } = catalog.relation(relation.oid)!
  if (virtual || foreign !== undefined || catalog.children(relation.oid).length > 0) return true
  return indexes.some((index) => catalog.relation(index)?.index?.keys.some((key) => key.column === column.column))
}

export function strategyOf({ level }: JoinContext, e: Expression) {
  const { catalog } = level.shared
  const operator = e.kind === 'call' || e.kind === 'any-array' ? e.operator : undefined
  return operator !== undefined && isByValue(catalog.operator(operator)) ? catalog.btreeStrategy(operator) : undefined
}

export function linksOf(c: JoinContext, equality: Expression): Link[] {
  if (equality.kind !== 'call' || strategyOf(c, equality)?.strategy !== EQUAL) return []
  const [x, y] = [equality.args[0]!, equality.args[1]!]
  const isAlike = (x.type === y.type && x.type !== OID.record) || (INTEGERS.has(x.type) && INTEGERS.has(y.type))
  // The names of information_schema carry no collation, those of pg_catalog "C".
  const isEqualAlike = collationOf(x) === collationOf(y) || (x.type === OID.name && [x, y].every(isEqualByBytes))
  if (!isAlike || !isEqualAlike || relationsIn(equality).size < 2) return []
  // A cast to a domain may have checks, which other rows fail.
  const isColumn = (e: Expression): boolean => stripRelabel(e).kind === 'var' && tellsNothing(c.level.shared.catalog, e)
  if (!isColumn(x) || !isColumn(y)) return []
  return [
    { equality, from: x, to: y },
    { equality, from: y, to: x },
  ]
}

const isEqualByBytes = (e: Expression): boolean => (collationOf(e) ?? C_COLLATION) === C_COLLATION

/** `from op value` as `to op value`; undefined for other conditions. */
function askedOf(c: JoinContext, e: Expression, { equality, from, to }: Link): Expression | undefined {
  if (e.kind !== 'call' && e.kind !== 'any-array') return undefined
  const args = e.kind === 'call' ? e.args : [e.left, e.right]
  const at = args.findIndex((arg) => sameExpression(arg, from))
  if (at < 0 || strategyOf(c, e)?.family !== strategyOf(c, equality)!.family) return undefined
  const value = args[1 - at]!
  if (relationsIn(value).size > 0 || isVolatile(c.level, value) || value.collation !== undefined) return undefined
  // A COLLATE inside the value may tell texts apart that the join calls equal.
  if (commonCollation(args) !== collationOf(from) && !hasByteEquality(c.level.shared.catalog, collationOf(from)))
    return undefined
  const isByteEquality = strategyOf(c, e)!.strategy === EQUAL && isEqualByBytes(value)
  if (collationOf(from) !== collationOf(to) && !isByteEquality) return undefined
  if (e.kind === 'any-array') return at === 0 && from.type === to.type ? { ...e, left: to } : undefined
  return withOperands(c, e, args.with(at, to))
}

/** The same comparison of other operands, which may be integers of other widths. */
export function withOperands(c: JoinContext, e: Call, args: readonly Expression[]): Call | undefined {
  if (args.every((arg, at) => arg.type === e.args[at]!.type)) return { ...e, args }
  const { catalog } = c.level.shared
  const operator = catalog
    .operatorsByName(catalog.operator(e.operator!)!.name)
    .find((each) => each.left === args[0]!.type && each.right === args[1]!.type && isByValue(each))
  return operator && comparison(operator, ...args)
}
