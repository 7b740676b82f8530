/**
 * Whether a lifted statement may stand for a text. Wherever there is doubt the text runs as it is written, which also gives each
 * error its own place.
 *
 *     once for a catalog    it binds to the tree that the text does, but for its parameters; nothing in its plan needs them as constants
 *     for each text         the literals can be read, what PostgreSQL computes of them beforehand does not fail, and the plan is short
 */

import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { bind } from '../../binder/binder.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { valuesIn } from '../../catalog/partitions/prune.ts'
import { givenError, givenParts, unguardedParts } from '../../executor/expression/evaluate.ts'
import { expressionsOf } from '../../executor/plan-walk.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { forEachChild, mapTree, nodesOf, sameExpression, some, stripRelabel } from '../../plan/walk.ts'
import { conjuncts } from '../../planner/conditions.ts'
import { withInterludes } from '../../types/deadline.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { SessionContext } from '../call-context.ts'
import { isLong, isShortForAll, parametersIn, planNodesOf } from '../fitted-plans.ts'
import { type Grounded, grounded } from '../grounds.ts'
import {
  bindContext,
  hasVectorIndex,
  lineageOf,
  type PreparedQuery,
  prepareQuery,
  type StatementHost,
  searchesVectors,
  variantFor,
} from '../statement.ts'
import type { Lifted, LiftedSpot } from './lift.ts'
import { type Shape, valuesAt } from './shape.ts'
import { withParameters } from './spots.ts'

/** A plan that is ready to run, with these parameters. */
export interface Filled {
  readonly prepared: PreparedQuery
  readonly parameters: readonly Value[]
}

/** Of a plan. */
interface Verdict {
  readonly suits: boolean
  /** So many texts are yet to run as they are written. */
  pause: number
  /** What is computed of the parameters alone. */
  readonly given: readonly Expression[]
  /** Of the tables that it reads, when it was made. */
  readonly rows: readonly number[]
  measuredAt: number
}

const triedAt = new WeakMap<Lifted, number>()
const quietContexts = new WeakMap<SessionContext, SessionContext>()
const verdicts = new WeakMap<object, Verdict>()
/** Tables may grow much before they are analyzed, as within one transaction: a plan holds until one has changed by this factor. */
const GROWTH = { factor: 3, rowsMin: 300, measuredEveryMs: 20 }
/** The run computes it all again. Where that takes longer than planning, as `crypt` does, the next texts are planned. */
const COSTLY = { ms: 3, texts: 8 }
/** A column is skewed if one value has so many rows, and so many times those that a scan is expected to find. */
const SKEW = { rowsMin: 5000, factor: 10 }

/** At its own place, when the statement runs as it was written. Class 57 is an order to stop, which is heard only once. */
export const comesAgain = (error: unknown): boolean => error instanceof SqlError && !error.code.startsWith('57')

/** Undefined: the text of this shape is to run as it is written. */
export function filled(host: StatementHost, lifted: Lifted, shape: Shape): Filled | undefined {
  const { catalog, context } = host
  try {
    if (triedAt.get(lifted) !== catalog.version && !passes(host, lifted)) return undefined
    const general = prepareQuery(host, lifted.statement, true)
    const parameters = valuesAt(lifted.places.lifted, shape)
    for (let i = 0; i < parameters.length; i++) {
      const value = parameters[i]!
      if (typeof value === 'string') parameters[i] = catalog.type(general.parameterTypes[i]!).input(value, -1, context)
    }
    const statement = lifted.isSearch ? lifted.statement : variantFor(host, lifted.statement, general, parameters)
    const prepared = statement.prepared!
    const verdict = verdictOn(host, lifted, prepared)
    if (isOutgrown(host, prepared, verdict)) {
      statement.forget?.()
      return undefined
    }
    return verdict.suits && computes(host, verdict, parameters) ? { prepared, parameters } : undefined
  } catch (error) {
    if (!comesAgain(error)) throw error
    // Its first text may be the faulty one.
    if (triedAt.get(lifted) !== catalog.version) lifted.statement.forget?.()
    return undefined
  }
}

function computes({ catalog, context }: StatementHost, verdict: Verdict, parameters: readonly Value[]): boolean {
  if (verdict.given.length === 0) return true
  if (verdict.pause-- > 0) return false
  const began = performance.now()
  const error = withInterludes(() => givenError(verdict.given, catalog, quiet(context), parameters))
  verdict.pause = performance.now() - began > COSTLY.ms ? COSTLY.texts : 0
  return error === undefined
}

/** In it a notice is a failure. The text then gives it once, whether it finds rows or not. */
function quiet(context: SessionContext): SessionContext {
  let known = quietContexts.get(context)
  if (known === undefined) {
    quietContexts.set(context, (known = new SessionContext(context.host)))
    known.notice = (_severity, _code, message) => {
      throw sqlError('01000', message)
    }
  }
  return known
}

/** Whether another thread may run it, which computes beforehand only what is assigned. */
export function needsNoTrial(host: StatementHost, lifted: Lifted, prepared: PreparedQuery): boolean {
  if (triedAt.get(lifted) !== host.catalog.version) return false
  const { suits, given } = verdictOn(host, lifted, prepared)
  const { plan } = prepared.planned
  const computesAll = plan.kind === 'insert' && lifted.spots.every(({ isInRow }) => isInRow)
  return suits && (computesAll || given.every((part) => prepared.given.includes(part)))
}

function passes(host: StatementHost, lifted: Lifted): boolean {
  const { catalog } = host
  let refused = withInterludes(() => changingMeaningNow(host, lifted))
  if (refused.length === 0) refused = neededAsConstantsNow(host, lifted)
  if (refused.length === 0) triedAt.set(lifted, catalog.version)
  else lifted.pin(refused, catalog.version)
  return refused.length === 0
}

const meanings = new WeakMap<Lifted, Grounded<readonly LiftedSpot[]>>()
function changingMeaningNow(host: StatementHost, lifted: Lifted): readonly LiftedSpot[] {
  if (!triedAt.has(lifted)) return changingMeaning(host, lifted)
  let known = meanings.get(lifted)
  if (known?.holds(host) !== true) meanings.set(lifted, (known = grounded(host, () => changingMeaning(host, lifted))))
  return known.made
}

function changingMeaning(host: StatementHost, { statement, written, spots }: Lifted): readonly LiftedSpot[] {
  const plain = spots.filter(({ isPlain }) => isPlain)
  const others = spots.slice(plain.length)
  if (others.length === 0) return []
  const bound = (node: Node) => {
    const b = { ...bindContext(host, statement.source, statement.givenTypes, false), notice() {} }
    return { outline: outlineOf(bind(b, node), plain.length), types: b.parameters.slice(plain.length) }
  }
  const meant = bound(withParameters(written, plain)).outline
  try {
    const { outline, types } = bound(statement.node)
    const unfit = others.filter((_, i) => !isValueType(host.catalog, types[i]!))
    return unfit.length > 0 || sameExpression(outline, meant) ? unfit : others
  } catch (error) {
    if (!comesAgain(error)) throw error
    return others
  }
}

/** Of constants, and of the parameters behind the first `kept`, only the types are left. */
const outlineOf = (query: Query, kept: number): Query =>
  mapTree(query, (node) =>
    node.kind === 'const' || (node.kind === 'param' && node.index > kept)
      ? { kind: 'const', value: null, type: node.type, typmod: node.typmod }
      : node,
  )

/** A constant that names an object is locked or looked into while planning, and a domain's checks run later for one. */
function isValueType(catalog: Catalog, type: Oid): boolean {
  const row = catalog.typeRow(type)
  if (row?.isArray === true) return isValueType(catalog, row.element)
  return row !== undefined && !['p', 'd', 'c'].includes(row.kind) && !row.name.startsWith('reg')
}

const constants = new WeakMap<object, Grounded<readonly LiftedSpot[]>>()
function neededAsConstantsNow(host: StatementHost, lifted: Lifted): readonly LiftedSpot[] {
  const prepared = prepareQuery(host, lifted.statement, true)
  const find = () => neededAsConstants(host.catalog, lifted, prepared)
  if (!triedAt.has(lifted)) return find()
  let known = constants.get(lineageOf(prepared))
  if (known?.holds(host) !== true) constants.set(lineageOf(prepared), (known = grounded(host, find)))
  return known.made
}

function neededAsConstants(catalog: Catalog, { spots, isSearch }: Lifted, prepared: PreparedQuery) {
  const { parameterTypes, planned, query, relationsUsed } = prepared
  if (isSearch) {
    // Whether an index is to be used depends on the table's size of the moment, and for other types on the value.
    const isVector = parameterTypes[0] === OID.vector || parameterTypes[0] === OID.halfvec
    return isVector && !hasVectorIndex(catalog, planned.reads) ? [] : spots
  }
  // '5' is five hours for a column of the type INTERVAL HOUR. As a parameter it would be five seconds, cut off to nothing.
  const hasFields =
    parameterTypes.includes(OID.interval) &&
    nodesOf(query).some((node) => node.kind === 'call' && node.type === OID.interval && node.typmod >= 0)
  const tested = testedByIndexes(catalog, [...relationsUsed, ...planned.reads])
  const nodes = planNodesOf(planned.plan)
  const unseen = new Set(parametersIn(nodes.map((node) => seenOnlyAsConstants(catalog, node))))
  const deciding = new Set(parametersIn(nodes.flatMap(expressionsOf).map((e) => guardsIn(catalog, e))))
  const peeked = parametersIn(prepared.peeks.map(({ comparison }) => comparison))
  const isGuessed = nodes.some((node) => askedOfSkewed(catalog, node).some((index) => !peeked.includes(index)))
  return spots.filter(
    ({ columns, isPlain }, i) =>
      (hasFields && parameterTypes[i] === OID.interval) ||
      columns.some((name) => tested.has(name)) ||
      unseen.has(i + 1) ||
      (!isPlain && (deciding.has(i + 1) || (isGuessed && columns.length > 0))),
  )
}

/** Values that would not be sent to a foreign server, or would not spare other partitions their locks (partition-locks.ts). */
function seenOnlyAsConstants(catalog: Catalog, node: Plan): Expression[] {
  if ('table' in node && node.kind.endsWith('-scan') && catalog.relation(node.table)?.foreign !== undefined)
    return expressionsOf(node).flatMap((e) => givenParts(e, catalog))
  if (node.kind !== 'append' || node.pruning === undefined) return []
  const isKnownEarly = (e: Expression): boolean =>
    e.kind === 'array'
      ? e.elements.map(stripRelabel).every(isKnownEarly)
      : !some(e, ({ kind }) => kind !== 'call' && kind !== 'const' && kind !== 'param')
  return node.pruning.tests.flatMap(valuesIn).filter((e) => !isKnownEarly(stripRelabel(e)))
}

/** Tests that, as constants, take other parts out of the plan: `… OR k > 0` in the body of f(k), `CASE WHEN 1 = 1`. */
function guardsIn(catalog: Catalog, e: Expression, into: Expression[] = []): Expression[] {
  const guard = unguardedParts(e, catalog)?.at(-1)
  let isGuarding = false
  forEachChild(e, (child) => {
    isGuarding ||= child !== guard && !['const', 'param', 'column'].includes(child.kind)
    guardsIn(catalog, child, into)
  })
  if (guard !== undefined && isGuarding) into.push(guard)
  return into
}

/** The parameters that a scan looks up in columns where one value has far more rows than others. */
function askedOfSkewed(catalog: Catalog, node: Plan): number[] {
  if (node.kind !== 'index-scan' || node.unique) return []
  const { rows = 0, columns = [] } = catalog.statistics(node.table) ?? {}
  const keys = catalog.relation(node.index)!.index!.keys.slice(0, node.bounds.equal.length)
  const shares = keys.map((key) => columns.find(({ column }) => column === key.column)?.commonFrequencies[0] ?? 0)
  const rowsMax = rows * Math.min(...shares)
  return rowsMax >= Math.max(SKEW.rowsMin, SKEW.factor * node.estimate.rows) ? parametersIn(node.bounds.equal) : []
}

/** The columns whose values decide whether a partial index serves. */
function testedByIndexes(catalog: Catalog, tables: readonly Oid[]): Set<string> {
  const names = new Set<string>()
  for (const { indexes, columns } of tables.flatMap((table) => catalog.relation(table) ?? [])) {
    const tests = indexes.flatMap((index) => conjuncts(catalog.relation(index)?.index?.predicate))
    for (const node of nodesOf(tests.filter(({ kind }) => kind !== 'is-null')))
      if (node.kind === 'var') names.add(columns.find(({ number }) => number === node.column)?.name ?? '')
  }
  return names
}

function verdictOn(host: StatementHost, lifted: Lifted, prepared: PreparedQuery): Verdict {
  let verdict = verdicts.get(lineageOf(prepared))
  if (verdict !== undefined) return verdict
  const { catalog } = host
  const { planned } = prepared
  const general = lifted.statement.prepared!
  const isPlain = lifted.spots.every((spot) => spot.isPlain)
  const isQuick = isPlain
    ? lifted.isSearch || !isLong(prepared)
    : isShortForAll(planned, prepared === general ? [] : general.peeks) && !searchesVectors(catalog, prepared)
  const given = planNodesOf(planned.plan)
    .flatMap(expressionsOf)
    .flatMap((e) => givenParts(e, catalog))
    .filter((part) => some(part, ({ kind }) => kind === 'param'))
  const suits = isQuick && prepared.failure === undefined
  verdict = { suits, pause: 0, given, rows: rowsRead(host, prepared), measuredAt: performance.now() }
  verdicts.set(lineageOf(prepared), verdict)
  return verdict
}

const rowsRead = ({ sizes }: StatementHost, { planned, point }: PreparedQuery): number[] =>
  point === undefined ? planned.reads.map((table) => Math.max(GROWTH.rowsMin, sizes.rows(table))) : []

function isOutgrown(host: StatementHost, prepared: PreparedQuery, verdict: Verdict): boolean {
  const { rows, measuredAt } = verdict
  // Measuring takes its time too, where there are many partitions.
  if (rows.length === 0 || performance.now() - measuredAt < GROWTH.measuredEveryMs + rows.length) return false
  verdict.measuredAt = performance.now()
  return rowsRead(host, prepared).some((now, i) => Math.max(now / rows[i]!, rows[i]! / now) > GROWTH.factor)
}
