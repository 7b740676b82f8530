/**
 * Ways to read the rows that indexes propose. A condition that an operator class of terms serves becomes a question to the index; the
 * alternatives of an OR may also be ranges of b-trees. What is proposed is asked again, so that the conditions stay in the filter.
 *
 *     tags @> '{red}' and doc @> '{"a": 1}'       two ways: by the index of tags, by that of doc
 *     name ilike '%x%' or id = 5                  one way: both indexes, and their rows together
 */
import { holdsTerms, termClass } from '../../access/methods/methods.ts'
import type { Catalog, IndexKey, RelationRow } from '../../catalog/catalog.ts'
import { hasKeyOrder } from '../../catalog/types/collations.ts'
import { commonCollation, DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { BitmapSource, IndexQuestion } from '../../plan/plan.ts'
import type { Relation } from '../../plan/query.ts'
import { some, stripRelabel } from '../../plan/walk.ts'
import { conjunction, conjuncts, filterOf, isVolatile, relationsIn } from '../conditions.ts'
import { COST, DISABLED } from '../estimate.ts'
import { layoutOf, ROW_KEY } from '../layout.ts'
import { testsIn } from '../long-or.ts'
import { type Path, pathOf } from '../path.ts'
import { indexesByKey, isKeyOf, keyRange, predicateOf } from './key-range.ts'
import type { ScanRequest } from './scan.ts'

interface Answered {
  readonly source: BitmapSource
  /** How many times an index is gone into. */
  readonly searches: number
  /** Of the table's rows, those that are proposed. */
  readonly share: number
}

interface Indexes {
  readonly ofTerms: readonly RelationRow[]
  readonly byKey: readonly RelationRow[]
}

export function bitmapPaths(
  r: ScanRequest,
  relation: Relation & { kind: 'table' },
  row: RelationRow,
  given: readonly Expression[],
  lower: (e: Expression) => Expression,
  total: number,
): Path[] {
  const { catalog } = r.level.shared
  const indexes = row.indexes
    .map((oid) => catalog.relation(oid))
    .filter((index) => index?.index !== undefined && holdsTerms(index.index.method))
    .filter((index): index is RelationRow => index!.index!.valid && !index!.index!.unread)
    .filter((index) => predicateOf(r, index, r.conditions) !== undefined)
  const alternatives = r.conditions.filter((e) => e.kind === 'or')
  if (indexes.length === 0 && alternatives.length === 0) return []
  // PostgreSQL reads these two kinds by plain index scans as well.
  const isPlain = indexes.some(({ index }) => index!.method === 'gist' || index!.method === 'spgist')
  const isEnabled =
    r.level.shared.enabled('enable_bitmapscan') || (isPlain && r.level.shared.enabled('enable_indexscan'))
  const ways: { readonly answered: Answered; readonly conditions: readonly Expression[] }[] = []
  for (const index of indexes) {
    const conditions = r.conditions.filter((e) => questionOf(r, index, e, lower) !== undefined)
    const answered = ask(r, { ofTerms: [index], byKey: [] }, conditions, lower)
    if (answered !== undefined) ways.push({ answered, conditions })
  }
  const byKey = r.level.shared.applies('or-by-indexes') ? indexesByKey(catalog, row) : []
  for (const e of alternatives) {
    const answered = anyOf(r, { ofTerms: indexes, byKey }, e, lower)
    if (answered !== undefined) ways.push({ answered, conditions: [e] })
  }
  const paths = ways.map(({ answered, conditions }) => {
    const rest = r.conditions.filter((e) => !conditions.includes(e))
    const share = (list: readonly Expression[]): number =>
      list.reduce((product, e) => product * r.estimator.selectivity(e, r.relations), 1)
    const found = Math.max(1, total * answered.share)
    const disabled = isEnabled ? 0 : DISABLED
    // Nothing may see a row before the policies have.
    const rechecked = r.guards.size === 0 ? conditions : []
    const others = r.conditions.filter((e) => !rechecked.includes(e))
    // What one index has answered is quick to check, even of a text (executor/scan/skimmed.ts).
    const tests = answered.source.kind === 'index' ? conditions.length + testsIn(rest) : testsIn(r.conditions)
    const perRow = COST.row + 2 * COST.indexRow + COST.seek * 0.4 + tests * COST.operator
    const cost = disabled + 2 * COST.seek * answered.searches + found * perRow
    return pathOf(
      {
        kind: 'bitmap-scan',
        ...rowSource(r, relation, given),
        filter: conjunction([...rechecked.map(lower), ...conjuncts(filterOf(others, r.guards, lower))]),
        source: answered.source,
        rechecked: rechecked.length,
      },
      given,
      Math.min(found, Math.max(1, total * share(conditions)) * share(rest)),
      disabled,
      cost,
      new Set([r.relation]),
    )
  })
  return [...paths, ...indexes.flatMap((index) => nearestPath(r, relation, index, given, lower, total) ?? [])]
}

/** Searches that an order by distance makes before it has found much. */
const WIDENINGS = 50

/** ORDER BY column <-> value LIMIT n. */
function nearestPath(
  r: ScanRequest,
  relation: Relation & { kind: 'table' },
  index: RelationRow,
  given: readonly Expression[],
  lower: (e: Expression) => Expression,
  total: number,
): Path | undefined {
  const { shared } = r.level
  const first = r.order?.order[0]
  if (r.order?.rows === undefined || first === undefined || first.descending || first.nullsFirst) return undefined
  if (relationsIn(first.expression).size !== 1 || !shared.enabled('enable_indexscan')) return undefined
  const side = keySides(r, index, first.expression).find(
    ({ terms, family, operator }) =>
      terms.surroundings !== undefined && shared.catalog.isOrderingOperator(family, operator),
  )
  if (side === undefined) return undefined
  const startup = WIDENINGS * COST.seek + Math.sqrt(total) * COST.row
  return pathOf(
    {
      kind: 'nearest-scan',
      ...rowSource(r, relation, given),
      filter: filterOf(r.conditions, r.guards, lower),
      index: index.oid,
      key: side.key,
      value: r.level.lower(side.value, layoutOf([]), r.slotOf),
      distance: lower(first.expression),
    },
    given,
    r.conditions.reduce((rows, e) => rows * r.estimator.selectivity(e, r.relations), total),
    startup,
    startup + total * 2 * COST.seek,
    new Set([r.relation]),
    [first],
  )
}

const rowSource = (r: ScanRequest, { oid, alias }: Relation & { kind: 'table' }, given: readonly Expression[]) => ({
  table: oid,
  alias,
  wanted: given.flatMap((e) => (e.kind === 'var' && e.column !== ROW_KEY ? [e.column] : [])),
  withKey: r.wanted.has(ROW_KEY),
})

/** The least that an index proposes for conditions that all hold; those that none can answer are passed over. */
function ask(
  r: ScanRequest,
  indexes: Indexes,
  conditions: readonly Expression[],
  lower: (e: Expression) => Expression,
): Answered | undefined {
  const answers: Answered[] = []
  for (const index of indexes.ofTerms) {
    const questions: IndexQuestion[] = []
    let share = 1
    for (const e of conditions) {
      const question = questionOf(r, index, e, lower)
      if (question === undefined) continue
      questions.push(question)
      share *= r.estimator.selectivity(e, r.relations)
    }
    if (questions.length > 0)
      answers.push({ source: { kind: 'index', index: index.oid, questions }, searches: questions.length, share })
  }
  // What holds for all alternatives may give an index its first columns. A list may be a subquery, which must run only once.
  const known = [...conditions, ...r.conditions.filter((e) => e.kind !== 'or')].filter((e) => !isVolatile(r.level, e))
  const isRead = ({ column, expression }: IndexKey): boolean =>
    expression !== undefined || conditions.some((e) => some(e, (node) => node.kind === 'var' && node.column === column))
  for (const index of indexes.byKey.filter(({ index }) => index!.keys.some(isRead))) {
    const range = keyRange(r, index, known)
    if (range === undefined || ![...range.used.values()].some((e) => conditions.includes(e))) continue
    const { bounds, multiple, share } = range
    answers.push({ source: { kind: 'range', index: index.oid, bounds }, searches: multiple, share })
  }
  for (const e of conditions) {
    const answered = anyOf(r, indexes, e, lower)
    if (answered !== undefined) answers.push(answered)
  }
  return answers.sort((a, b) => a.share - b.share)[0]
}

/** Alternatives, when an index can answer each of them. */
function anyOf(
  r: ScanRequest,
  indexes: Indexes,
  e: Expression,
  lower: (e: Expression) => Expression,
): Answered | undefined {
  if (e.kind !== 'or') return undefined
  const sources: BitmapSource[] = []
  let [searches, share] = [0, 0]
  for (const each of e.args) {
    const answered = ask(r, indexes, withoutGuardedCasts(conjuncts(each)), lower)
    if (answered === undefined) return undefined
    sources.push(answered.source)
    searches += answered.searches
    share += answered.share
  }
  return { source: { kind: 'or', sources }, searches, share }
}

/** What an index is asked is computed before any condition: of `is_number($1) and id = $1::int` the cast would fail. */
function withoutGuardedCasts(conditions: readonly Expression[]): readonly Expression[] {
  const guard = conditions.findIndex((e) => relationsIn(e).size === 0 && some(e, ({ kind }) => kind === 'call'))
  const isCast = (e: Expression) => e.kind === 'coerce-io' && (e.arg.kind === 'const' || e.arg.kind === 'param')
  return guard < 0 ? conditions : conditions.filter((e, at) => at <= guard || !some(e, isCast))
}

/** A condition as a question to an index; undefined where none of its columns has an operator class for it. */
function questionOf(
  r: ScanRequest,
  index: RelationRow,
  e: Expression,
  lower: (e: Expression) => Expression,
): IndexQuestion | undefined {
  for (const { key, family, operator, value, any } of keySides(r, index, e)) {
    const strategy = r.level.shared.catalog.familyStrategy(family, operator)
    if (strategy !== undefined)
      return { key, strategy, value: r.level.lower(value, layoutOf([]), r.slotOf), any, condition: lower(e) }
  }
  return undefined
}

/** The ways to read `e` as an operator between a column of the index and a known value. */
function keySides(r: ScanRequest, { index }: RelationRow, e: Expression) {
  const { catalog } = r.level.shared
  return sidesOf(catalog, e).flatMap(({ column, ...side }) => {
    if (!relationsIn(column).has(r.relation) || !isKnown(r, side.value)) return []
    const collation = commonCollation([column, side.value])
    return index!.keys.flatMap((key, at) => {
      // Terms say nothing of another collation's order or equality.
      if (
        (collation ?? DEFAULT_COLLATION) !== (key.collation || DEFAULT_COLLATION) &&
        !hasKeyOrder(catalog, key.type, collation)
      )
        return []
      const terms = isKeyOf(r, key, column) ? termClass(catalog, index!.method, key) : undefined
      return terms === undefined ? [] : [{ ...side, key: at, terms, family: catalog.opclass(key.opclass)!.family }]
    })
  })
}

interface Side {
  readonly column: Expression
  readonly operator: RelationRow['oid']
  readonly value: Expression
  readonly any: boolean
}

/** `a op b` read both ways, where the operator has a commutator. */
function sidesOf(catalog: Catalog, e: Expression): Side[] {
  if (e.kind === 'any-array')
    return e.all ? [] : [{ column: stripRelabel(e.left), operator: e.operator, value: e.right, any: true }]
  if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return []
  const [left, right] = [e.args[0]!, e.args[1]!]
  const commutator = catalog.operator(e.operator)?.commutator
  const sides: Side[] = [{ column: stripRelabel(left), operator: e.operator, value: right, any: false }]
  if (commutator !== undefined && commutator !== 0)
    sides.push({ column: stripRelabel(right), operator: commutator, value: left, any: false })
  return sides
}

/** It can be computed before the table is read. */
const isKnown = (r: ScanRequest, value: Expression): boolean =>
  [...relationsIn(value)].every((each) => each !== r.relation && r.available.has(each)) && !isVolatile(r.level, value)
