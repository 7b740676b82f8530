/**
 * Estimates: how many rows a condition keeps and what an operator costs, in PostgreSQL's units (a sequentially read page is 1,
 * handling a row 0.01, an operator 0.0025). From ANALYZE's statistics where there are some, else from a first look at a
 * large table's rows, else PostgreSQL's defaults.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog, ColumnStatistics } from '../catalog/catalog.ts'
import type { Call, Expression } from '../plan/expression.ts'
import type { Estimate } from '../plan/plan.ts'
import type { Relation } from '../plan/query.ts'
import { ExpressionList, sameExpression, stripRelabel } from '../plan/walk.ts'
import { MICROS_PER_DAY } from '../types/datetime/calendar.ts'
import { TIMES } from '../types/datetime/equal-times.ts'
import { passNode } from '../types/deadline.ts'
import { quickDouble } from '../types/number/numeric.ts'
import { OID } from '../types/oids.ts'
import { type ArrayValue, Numeric, type Value } from '../types/value.ts'
import { rebase, relationsIn, runsForEachRow } from './conditions.ts'
import type { TableSizes } from './level.ts'
import { rowsWhenNew } from './scan/new-table.ts'
import { valuesInCatalog } from './scan/system-tables.ts'

export const COST = { page: 1, randomPage: 1.1, row: 0.01, indexRow: 0.005, operator: 0.0025, seek: 0.4 } as const

/** What a switched-off way costs more (enable_seqscan = off …): PostgreSQL's disable_cost. */
export const DISABLED = 1e10

export const DEFAULT_ROWS = 1000 // of functions and unknown tables
const EQUAL = 0.005
const RANGE = 1 / 3
const BETWEEN = 0.005
const MATCH = 0.005
/** Of a row, at least, in a join by several guesses. */
const GUESSED_PARTNERS = 10
/** Among so many, PostgreSQL's guess for a computed key compounds until a product seems cheap. */
const MANY_RELATIONS = 10
const CONTAINED: Readonly<Record<string, number>> = {
  contsel: 0.001,
  arraycontsel: 0.005,
  matchingsel: 0.01,
  tsmatchsel: 0.001,
  networksel: 0.005,
}
/** Of the operators of ranges and areas, those that few values meet. */
const MEETING: ReadonlySet<string> = new Set(['&&', '@>', '<@'])
/** So many values of a histogram at least tell something of the others. */
const TRIED = 8
/** Of a longer list the values are not looked at. */
const LISTED_MAX = 100

export interface Estimator {
  rowsOf(table: Oid): number
  /** Share of the rows that satisfies `e`, 0 to 1. `relations` are the query's. */
  selectivity(e: Expression, relations: readonly Relation[]): number
  /** The same for all of them together. */
  share(conditions: readonly Expression[], relations: readonly Relation[]): number
  /** Says that conditions which follow from `e`, and keep this share of the rows, are asked before it. */
  discount(e: Expression, share: number): void
  /** Whether statistics tell of it. */
  isKnown(e: Expression, relations: readonly Relation[]): boolean
  /** How far the order of a column's values is that of its table's rows, 0 to 1. */
  correlation(e: Expression, relations: readonly Relation[]): number
  /** Share of the rows in which it is NULL; 0 without statistics. */
  nulls(e: Expression, relations: readonly Relation[]): number
  /** Number of distinct values of an expression among `rows` rows. */
  distinct(e: Expression, relations: readonly Relation[], rows: number): number
}

/** The value that an expression without columns is expected to have: a parameter, or now() less a day. undefined: not known while planning. */
export type Peek = (e: Expression) => Value | undefined

export const INTEGERS: ReadonlySet<Oid> = new Set([OID.int2, OID.int4, OID.int8])

/** Near enough to be compared with a column's statistics. */
function asOfType(value: Value | undefined, from: Oid, to: Oid): Value | undefined {
  if (value === undefined || value === null || from === to || (INTEGERS.has(from) && INTEGERS.has(to))) return value
  if (!TIMES.has(from) || !TIMES.has(to)) return undefined
  const day = (type: Oid): number => (type === OID.date ? MICROS_PER_DAY : 1)
  return Math.round((Number(value) * day(from)) / day(to))
}

/** Tries a condition on values of its one column, which is column 0. undefined: it cannot be tried now, or fails for that value. */
export type Tester = (condition: Expression) => (value: Value) => boolean | undefined

/** `tester`: for operators whose selectivity is seen on a column's own values. */
export function createEstimator(
  catalog: Catalog,
  sizes: TableSizes,
  peek: Peek = () => undefined,
  tester?: Tester,
): Estimator {
  /** undefined: not known now. */
  const known = (e: Expression): Value | undefined => {
    if (e.kind === 'const') return e.value
    if (!peeked.has(e)) peeked.set(e, relationsIn(e).size === 0 ? peek(e) : undefined)
    return peeked.get(e)
  }
  const peeked = new Map<Expression, Value | undefined>()
  const looks = new Map<string, ColumnStatistics | undefined>()
  const columnStatistics = (e: Expression, relations: readonly Relation[]): ColumnStatistics | undefined => {
    const column = stripRelabel(e)
    if (column.kind !== 'var') return expressionStatistics(column, relations)
    const relation = column.level === 0 ? relations[column.relation] : undefined
    if (relation?.kind !== 'table') return undefined
    const analyzed = catalog.statistics(relation.oid)
    if (analyzed !== undefined && analyzed.rows > 0)
      return analyzed.columns.find((each) => each.column === column.column)
    const name = `${relation.oid} ${column.column}`
    const table = catalog.relation(relation.oid)
    if (!looks.has(name)) looks.set(name, table && sizes.firstLook?.(table, column.column))
    return looks.get(name)
  }
  const expressionStatistics = (e: Expression, relations: readonly Relation[]): ColumnStatistics | undefined => {
    const table = tableOf(e, relations)
    const [at] = relationsIn(e)
    return (table === undefined ? undefined : catalog.statistics(table))?.expressions?.find(({ expression }) =>
      sameExpression(rebase(stripRelabel(expression), at!), e),
    )?.statistics
  }
  /** What the shares in a column's statistics are of. */
  const rowsBehind = (e: Expression, relations: readonly Relation[]): number => {
    const oid = tableOf(e, relations)!
    return catalog.statistics(oid)?.rows || rowsOf(oid)
  }
  /** Each condition of each join order asks again. */
  const counted = new Map<Oid, number>()
  const rowsOf = (table: Oid): number => counted.get(table) ?? counted.set(table, count(table)).get(table)!
  const count = (table: Oid): number => {
    const row = catalog.relation(table)
    if (row?.partitioning !== undefined)
      return catalog.children(table).reduce((rows, child) => rows + rowsOf(child.oid), 0) || 1
    const isNew = row !== undefined && row.storageId !== 0 && catalog.statistics(table) === undefined
    return Math.max(isNew ? rowsWhenNew(catalog, row) : 1, sizes.rows(table))
  }
  const isUnique = (e: Expression, relations: readonly Relation[]): boolean => {
    const column = stripRelabel(e)
    if (column.kind !== 'var' || column.level !== 0) return false
    const relation = relations[column.relation]
    const row = relation?.kind === 'table' ? catalog.relation(relation.oid) : undefined
    return (
      row?.indexes.some((index) => {
        const info = catalog.relation(index)?.index
        return (
          info?.unique === true &&
          info.valid &&
          info.keys.length === 1 &&
          info.keys[0]!.column === column.column &&
          info.predicate === undefined
        )
      }) === true
    )
  }
  const catalogValues = (e: Expression, relations: readonly Relation[]): number | undefined => {
    const column = stripRelabel(e)
    if (column.kind !== 'var' || column.level !== 0) return undefined
    const relation = relations[column.relation]
    const row = relation?.kind === 'table' ? catalog.relation(relation.oid) : undefined
    return row?.virtual === true ? valuesInCatalog(row, column.column, rowsOf(row.oid)) : undefined
  }
  const distinct = (e: Expression, relations: readonly Relation[], rows: number): number => {
    if (e.kind === 'const' || e.kind === 'param') return 1
    if (e.type === 16) return 2
    const source = sourceOf(e, relations)
    if (source !== undefined) return Math.min(rows, distinctOf(source.expression, source.relations))
    const stats = columnStatistics(e, relations)
    if (stats !== undefined && stats.distinct !== 0) {
      return Math.max(
        1,
        Math.min(rows, stats.distinct > 0 ? stats.distinct : -stats.distinct * rowsBehind(e, relations)),
      )
    }
    if (isUnique(e, relations)) return rows
    return Math.max(1, Math.min(rows, catalogValues(e, relations) ?? remainders(e) ?? 200))
  }
  const remainders = (e: Expression): number | undefined => {
    if (e.kind !== 'call' || e.operator === undefined || !INTEGERS.has(e.type)) return undefined
    const divisor = catalog.operator(e.operator)?.name === '%' ? e.args[1] : undefined
    return divisor?.kind === 'const' && INTEGERS.has(divisor.type) ? Math.abs(Number(divisor.value)) : undefined
  }

  /** Among the rows of its own table. */
  const distinctOf = (e: Expression, relations: readonly Relation[]): number => {
    const source = sourceOf(e, relations)
    if (source !== undefined) return distinctOf(source.expression, source.relations)
    const table = tableOf(e, relations)
    return distinct(e, relations, table === undefined ? DEFAULT_ROWS : rowsOf(table))
  }

  const equality = (left: Expression, right: Expression, relations: readonly Relation[]): number => {
    const stats = columnStatistics(left, relations)
    const value = stats && (TIMES.has(left.type) ? asOfType(known(right), right.type, left.type) : known(right))
    if (stats !== undefined && value !== undefined) {
      if (value === null) return 0
      const type = catalog.type(left.type)
      const key = type.hashKey?.(value)
      const at = stats.commonValues.findIndex((common) => common !== null && type.hashKey?.(common) === key)
      if (at >= 0) return stats.commonFrequencies[at]!
      const common = stats.commonFrequencies.reduce((sum, share) => sum + share, 0)
      const others = Math.max(1, distinct(left, relations, rowsBehind(left, relations)) - stats.commonValues.length)
      return Math.max(0, 1 - common - stats.nullFraction) / others
    }
    if (stats !== undefined || isUnique(left, relations) || catalogValues(left, relations) !== undefined)
      return 1 / distinct(left, relations, rowsOf(tableOf(left, relations)!))
    return EQUAL
  }

  const range = (left: Expression, right: Expression, below: boolean, relations: readonly Relation[]): number => {
    const stats = columnStatistics(left, relations)
    const compare = catalog.type(left.type).compare
    const wanted = stats && asOfType(known(right), catalog.baseType(right.type), catalog.baseType(left.type))
    if (stats === undefined || wanted === undefined || wanted === null || compare === undefined) return RANGE
    const bounds = stats.histogram
    let share = 0
    stats.commonValues.forEach((value, i) => {
      if (value !== null && (below ? compare(value, wanted) < 0 : compare(value, wanted) > 0))
        share += stats.commonFrequencies[i]!
    })
    if (bounds.length > 1) {
      let at = 0
      while (at < bounds.length && compare(bounds[at]!, wanted) < 0) at++
      const within = at === 0 || at >= bounds.length ? 0 : fraction(bounds[at - 1]!, bounds[at]!, wanted)
      const lower = at === 0 ? 0 : at >= bounds.length ? 1 : (at - 1 + within) / (bounds.length - 1)
      const rest = Math.max(0, 1 - stats.nullFraction - stats.commonFrequencies.reduce((sum, each) => sum + each, 0))
      share += rest * (below ? lower : 1 - lower)
    }
    return Math.min(1, Math.max(0.0001, share))
  }

  /** How many of a column's values a condition on it keeps, by trying those of the statistics (PostgreSQL's mcv_ and histogram_selectivity). */
  const tried = (call: Call, column: Expression, relations: readonly Relation[]): number | undefined => {
    if (!trials.has(call)) trials.set(call, trial(call, column, relations))
    return trials.get(call)
  }
  const trials = new Map<Expression, number | undefined>()
  const trial = (call: Call, column: Expression, relations: readonly Relation[]): number | undefined => {
    const stats = columnStatistics(column, relations)
    const at = call.args.indexOf(column)
    const other = call.args[1 - at]!
    const value = other.kind === 'const' ? undefined : known(other)
    if (tester === undefined || stats === undefined || (other.kind !== 'const' && value === undefined)) return undefined
    const { type, typmod } = column
    const against: Expression = value === undefined ? other : { kind: 'const', value, type: other.type, typmod: -1 }
    const own: Expression = { kind: 'column', index: 0, type, typmod }
    const holds = tester({ ...call, args: at === 0 ? [own, against] : [against, own] })
    const common = stats.commonFrequencies.reduce((sum, each) => sum + each, 0)
    // The outermost values say little of the others.
    const inside = stats.histogram.slice(1, -1)
    if (inside.length < TRIED && common + stats.nullFraction < 0.99) return undefined
    let share = 0
    for (const [i, each] of stats.commonValues.entries()) {
      const answer = holds(each)
      if (answer === undefined) return undefined
      if (answer) share += stats.commonFrequencies[i]!
    }
    if (inside.length > 0) {
      const kept = inside.filter((each) => holds(each) === true).length / inside.length
      share += Math.min(0.9999, Math.max(0.0001, kept)) * Math.max(0, 1 - stats.nullFraction - common)
    }
    return Math.min(1, Math.max(0.0001, share))
  }

  /** A boolean column's TRUE. */
  const truth = (e: Expression, relations: readonly Relation[]): number =>
    columnStatistics(e, relations) === undefined
      ? 0.5
      : equality(e, { kind: 'const', value: true, type: e.type, typmod: -1 }, relations)

  const nulls = (e: Expression, relations: readonly Relation[]): number =>
    columnStatistics(e, relations)?.nullFraction ?? 0

  const discounts = new Map<Expression, number>()
  const selectivity = (e: Expression, relations: readonly Relation[]): number =>
    Math.min(1, ownSelectivity(e, relations) / (discounts.get(e) ?? 1))

  const ownSelectivity = (e: Expression, relations: readonly Relation[]): number => {
    passNode()
    switch (e.kind) {
      case 'const':
        return e.value === true ? 1 : 0
      case 'and':
        return combineRanges(e.args, relations)
      case 'or':
        return 1 - e.args.reduce((product, arg) => product * (1 - selectivity(arg, relations)), 1)
      case 'not':
        return Math.max(0.0001, 1 - selectivity(e.arg, relations) - nulls(e.arg, relations))
      case 'is-null': {
        const share = columnStatistics(e.arg, relations)?.nullFraction ?? 0.005
        return e.negated ? 1 - share : share
      }
      case 'boolean-test':
        return tested(e, relations)
      case 'var':
        return truth(e, relations)
      case 'any-array': {
        const count = elementsIn(e.right)
        const type = catalog.typeRow(e.right.type)?.element
        if (!e.all && e.right.kind === 'const' && e.right.value !== null && type && count <= LISTED_MAX) {
          const shares = (e.right.value as ArrayValue).elements.map((value) =>
            binary(e.operator, e.left, { kind: 'const', value, type, typmod: -1 }, relations),
          )
          return Math.min(
            1,
            shares.reduce((sum, share) => sum + share, 0),
          )
        }
        const one = binary(
          e.operator,
          e.left,
          e.right.kind === 'array' && e.right.elements.length > 0
            ? e.right.elements[0]!
            : ({ ...e.right, type: e.left.type, kind: 'case-test' } as Expression),
          relations,
        )
        return e.all ? one ** Math.min(count, 10) : Math.min(1, one * count)
      }
      case 'distinct':
        return 1 - EQUAL
      case 'call':
        if (e.operator !== undefined && e.args.length === 2)
          return binary(e.operator, e.args[0]!, e.args[1]!, relations, e)
        return RANGE
      case 'subquery':
      case 'subplan':
        return 0.5
      default:
        return RANGE
    }
  }

  const tested = (e: Extract<Expression, { kind: 'boolean-test' }>, relations: readonly Relation[]): number => {
    const none = nulls(e.arg, relations)
    const yes = selectivity(e.arg, relations)
    const share = e.test === 'true' ? yes : e.test === 'false' ? Math.max(0, 1 - yes - none) : none
    return Math.min(1, Math.max(0.0001, e.negated ? 1 - share : share))
  }

  /** x > a AND x < b on one column is a range of its own. */
  const combineRanges = (args: readonly Expression[], relations: readonly Relation[]): number => {
    let product = 1
    let guessed = 1
    const sides = new ExpressionList()
    /** Of each expression, the least share of its lower bounds and that of its upper ones. */
    const bounds: [lower: number | undefined, upper: number | undefined][] = []
    for (const arg of args) {
      const side = args.length < 2 ? undefined : rangeSide(arg)
      const share = selectivity(arg, relations)
      if (side === undefined) {
        if (args.length < 2 || !isGuessedJoin(arg, relations)) product *= share
        else
          guessed = Math.max(guessed * share, Math.min(guessed, share, GUESSED_PARTNERS / fewestRows(arg, relations)))
        continue
      }
      sides.addOnce(side)
      const both = (bounds[sides.find(side)] ??= [undefined, undefined])
      const { operator, args: operands } = arg as Call
      const isLess = catalog.operator(operator!)!.restriction.startsWith('scalarl')
      const end = isLess === (stripRelabel(operands[0]!) === side) ? 1 : 0
      both[end] = Math.min(share, both[end] ?? 1)
    }
    bounds.forEach(([lower, upper], at) => {
      if (lower === undefined || upper === undefined) product *= (lower ?? upper)!
      else if (lower === RANGE || upper === RANGE) product *= Math.min(lower, upper, BETWEEN)
      else product *= Math.max(lower + upper - 1 + nulls(sides.all[at]!, relations), 0.0001)
    })
    return product * guessed
  }
  /** It compares computed values of which nothing is known. Two such guesses together would pass for a key. */
  const isGuessedJoin = (e: Expression, relations: readonly Relation[]): boolean =>
    e.kind === 'call' &&
    relationsIn(e).size > 1 &&
    e.args.every((side) => !isOwnColumn(side) && columnStatistics(side, relations) === undefined)
  const fewestRows = (e: Expression, relations: readonly Relation[]): number =>
    Math.min(
      ...Array.from(relationsIn(e), (at) =>
        relations[at]?.kind === 'table' ? rowsOf(relations[at].oid) : DEFAULT_ROWS,
      ),
    )
  const rangeSide = (e: Expression): Expression | undefined => {
    if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return undefined
    const name = catalog.operator(e.operator)?.restriction ?? ''
    if (!name.startsWith('scalar')) return undefined
    return e.args.map(stripRelabel).find((arg) => relationsIn(arg).size > 0)
  }

  const binary = (
    operator: Oid,
    left: Expression,
    right: Expression,
    relations: readonly Relation[],
    call?: Call,
  ): number => {
    const row = catalog.operator(operator)
    const swap =
      !isOwnColumn(left) && (isOwnColumn(right) || (relationsIn(left).size === 0 && relationsIn(right).size > 0))
    const [column, other] = swap ? [right, left] : [left, right]
    switch (row?.restriction) {
      case 'eqsel': {
        if (relationsIn(left).size > 0 && relationsIn(right).size > 0) {
          const present = (1 - nulls(left, relations)) * (1 - nulls(right, relations))
          // A mere guess for one side yields to what statistics say of the other.
          const isGuessed = (e: Expression): boolean =>
            isOwnColumn(e)
              ? !isOfTable(e, relations)
              : relations.length >= MANY_RELATIONS && columnStatistics(e, relations) === undefined
          const sides = [left, right].filter(
            (e, at, both) => !isGuessed(e) || !columnStatistics(both[1 - at]!, relations),
          )
          const share = Math.max(0.0001, present) / Math.max(1, ...sides.map((e) => distinctOf(e, relations)))
          // at = (SELECT max(at) … WHERE k = a.k) is no coincidence: it holds once in each group.
          const isOfOwnRow = call !== undefined && relationsIn(call).size === 1 && runsForEachRow(call)
          return isOfOwnRow ? Math.max(share, EQUAL) : share
        }
        return equality(column, other, relations)
      }
      case 'neqsel':
        return Math.max(0.0001, 1 - equality(column, other, relations) - nulls(column, relations))
      case 'scalarltsel':
      case 'scalarlesel':
        return range(column, other, !swap, relations)
      case 'scalargtsel':
      case 'scalargesel':
        return range(column, other, swap, relations)
      case 'likesel':
      case 'iclikesel':
      case 'regexeqsel':
      case 'icregexeqsel':
      case 'prefixsel':
        return (call && tried(call, column, relations)) ?? MATCH
      case 'nlikesel':
      case 'icnlikesel':
      case 'regexnesel':
      case 'icregexnesel':
        return (call && tried(call, column, relations)) ?? 1 - MATCH
      case 'rangesel':
      case 'multirangesel':
      case 'areasel':
        return (call && tried(call, column, relations)) ?? (MEETING.has(row.name) ? MATCH : RANGE)
      case 'networksel':
      case 'contsel':
      case 'arraycontsel':
      case 'matchingsel':
      case 'tsmatchsel':
        return (call && tried(call, column, relations)) ?? CONTAINED[row.restriction]!
      default:
        return row?.result === 16 ? 0.3333 : RANGE
    }
  }
  return {
    rowsOf,
    selectivity,
    distinct,
    nulls,
    share: combineRanges,
    isKnown: (e, relations) => columnStatistics(e, relations) !== undefined,
    discount: (e, share) => void discounts.set(e, Math.max(share, 1e-9)),
    correlation: (e, relations) => Math.abs(columnStatistics(e, relations)?.correlation ?? 0),
  }
}

function isOwnColumn(e: Expression): boolean {
  const column = stripRelabel(e)
  return column.kind === 'var' && column.level === 0
}

/** The one table that it is a column of, or is computed from. */
function tableOf(e: Expression, relations: readonly Relation[]): Oid | undefined {
  const [at, more] = relationsIn(e)
  const relation = at === undefined || more !== undefined ? undefined : relations[at]
  return relation?.kind === 'table' ? relation.oid : undefined
}

function isOfTable(e: Expression, relations: readonly Relation[]): boolean {
  const column = stripRelabel(e)
  return column.kind === 'var' && (relations[column.relation]?.kind === 'table' || sourceOf(e, relations) !== undefined)
}

/** What a subquery's column shows, where that is a column of its own relations. */
function sourceOf(e: Expression, relations: readonly Relation[]) {
  const column = stripRelabel(e)
  if (column.kind !== 'var' || column.level !== 0) return undefined
  const relation = relations[column.relation]
  if (relation?.kind !== 'subquery') return undefined
  const expression = relation.query.targets[column.column - 1]?.expression
  return expression !== undefined && isOwnColumn(expression)
    ? { expression, relations: relation.query.relations }
    : undefined
}

/** Of an array, about. */
export function elementsIn(e: Expression): number {
  if (e.kind === 'const') return (e.value as ArrayValue | null)?.elements.length ?? 1
  return e.kind === 'array' ? e.elements.length : 10
}

function fraction(low: unknown, high: unknown, value: unknown): number {
  if (low instanceof Numeric && high instanceof Numeric && value instanceof Numeric)
    return fraction(quickDouble(low), quickDouble(high), quickDouble(value))
  if (
    typeof low === 'number' &&
    typeof high === 'number' &&
    typeof value === 'number' &&
    high > low &&
    Number.isFinite(high - low + value)
  )
    return Math.min(1, Math.max(0, (value - low) / (high - low)))
  return 0.5
}

export const estimate = (rows: number, startupCost: number, totalCost: number, width: number): Estimate => ({
  rows: Math.max(1, Math.round(rows)),
  startupCost,
  totalCost,
  width,
})
