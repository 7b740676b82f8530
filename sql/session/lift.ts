/**
 * Literals lifted out of simple queries, so that `… where aid = 17` and `… where aid = 42` share one plan: the text's shape
 * is the key, the literals become parameters.
 *
 *     select b from t where a = 17 and c = 'x' limit 5
 *     shape   select b from t where a = ▯ and c = ▯ limit ▯           literals 17, 'x', 5
 *     plan    select b from t where a = $1 and c = $2 limit 5         5 is not in a place where it may vary
 *
 * A literal may vary where its value cannot change what the statement means: as an operand of a comparison, in IN and
 * BETWEEN, in VALUES rows and in assigned values. Others (LIKE, LIMIT, ORDER BY 2, typed literals, function arguments) stay,
 * and statements that differ in them have plans of their own. Where a value decides which plan is best, there is one for each
 * order of magnitude (fitted-plans.ts).
 *
 * Of a search, `… order by v <-> '[1,2,3]'`, only the vector varies: no plan depends on it, and all that one does depend on stays.
 */
import type { Node } from '@pgsql/types'
import { LRUCache } from 'lru-cache'
import type { Places, Taken } from '../executor/exchange/loans.ts'
import { catalogEditOf } from '../parser/catalog-edit.ts'
import { tagOf } from '../parser/parser.ts'
import { nodesOf } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import type { Value } from '../types/value.ts'
import { fixedText, literalAt, type Shape, TEXT_MAX, valuesAt } from './shape.ts'
import type { PreparedQuery, Statement } from './statement.ts'

/** What is known of a shape: which literals stay, and the statement for each combination of those. */
interface Known extends Places {
  readonly statements: Map<string, Statement>
  readonly isSearch: boolean
  /** Under this version of the catalog its texts run as they are written. */
  declinedAt?: number
}

const MINUS = 45
const SHAPES = 1000
const STATEMENTS_PER_SHAPE = 50

export interface Lifted {
  readonly statement: Statement
  /** Values of its parameters; strings of unknown type still as text. */
  readonly values: readonly Value[]
  readonly places: Known
}

/** Texts of this shape are not to be lifted while the catalog stays as it is. */
export function decline({ places }: Lifted, catalogVersion: number): void {
  places.declinedAt = catalogVersion
  places.statements.clear()
}

/** '5' is five hours for a column of the type INTERVAL HOUR. As a parameter it would be five seconds, cut off to nothing. */
export const readsLiteralByColumn = ({ parameterTypes, query }: PreparedQuery): boolean =>
  parameterTypes.includes(OID.interval) &&
  nodesOf(query).some((node) => node.kind === 'call' && node.type === OID.interval && node.typmod >= 0)

/** The statements that are kept by shape. */
export class ShapeCache {
  readonly #shapes = new LRUCache<string, Known>({ max: SHAPES })
  readonly #keeps: ((statement: Statement) => void) | undefined

  constructor(keeps?: (statement: Statement) => void) {
    this.#keeps = keeps
  }

  /** Those of the shape that was used last come first. */
  statements(): Statement[] {
    return [...this.#shapes.values()].flatMap(({ statements }) => [...statements.values()])
  }

  /** The kept statement of this shape, if there is one. */
  find(shape: Shape): Lifted | undefined {
    const known = this.#shapes.get(shape.key)
    if (known === undefined) return undefined
    const statement = known.statements.get(fixedText(known, shape))
    return statement === undefined ? undefined : { statement, values: valuesAt(known.lifted, shape), places: known }
  }

  /** Makes (and keeps) the statement with parameters from the parsed text; undefined when nothing in it may vary. */
  lift(shape: Shape, node: Node, sql: string, catalogVersion: number): Lifted | undefined {
    let known = this.#shapes.get(shape.key)
    if (!LIFTABLE.has(tagOf(node)) || known?.declinedAt === catalogVersion) return undefined
    const vector = searchedVector(node)
    if (vector === undefined && sql.length > TEXT_MAX) return undefined
    const lifted: Taken[] = []
    const lift: Lift = (location, value) => {
      const taken = takenAt(shape, sql, location)
      // A string that goes on in the next line is one literal of the grammar and two of the scanner.
      if (taken === undefined || literalAt(taken, shape) !== value || lifted.some(({ at }) => at === taken.at))
        return undefined
      return lifted.push(taken)
    }
    const replaced = (
      vector === undefined ? replaceLiterals(node, 'fixed', lift) : replaceOne(node, vector, lift)
    ) as Node
    if (lifted.length === 0) return undefined
    // Which literals may vary depends on the shape alone.
    const fixed = shape.starts.map((_, i) => i).filter((i) => !lifted.some(({ at }) => at === i))
    if (known === undefined || known.statements.size >= STATEMENTS_PER_SHAPE) {
      known = { fixed, lifted, statements: new Map(), isSearch: vector !== undefined }
      this.#shapes.set(shape.key, known)
    }
    const types = lifted.map(({ at }) => shape.types[at]!)
    const { statements } = known
    const key = fixedText(known, shape)
    const statement: Statement = {
      node: replaced,
      tag: tagOf(replaced),
      isQuery: catalogEditOf(replaced) === undefined,
      text: sql,
      source: sql,
      givenTypes: types,
      prepared: undefined,
      forget: () => statements.delete(key),
      uses: 0,
    }
    statements.set(key, statement)
    this.#keeps?.(statement)
    return { statement, values: valuesAt(lifted, shape), places: known }
  }
}

/** The literal that the grammar says stands at this place: there, or behind its minus. */
function takenAt(shape: Shape, sql: string, location: number): Taken | undefined {
  const at = shape.starts.indexOf(location)
  if (at >= 0) return { at, negative: false }
  if (sql.charCodeAt(location) !== MINUS) return undefined
  const behind = shape.starts.findIndex((start) => start > location)
  if (behind < 0 || sql.slice(location + 1, shape.starts[behind]).trim() !== '') return undefined
  return { at: behind, negative: true }
}

const LIFTABLE = new Set(['SelectStmt', 'InsertStmt', 'UpdateStmt', 'DeleteStmt'])

type Lift = (location: number, value: number | string) => number | undefined

const DISTANCES = new Set(['<->', '<=>', '<#>', '<+>'])

/** The one string that an ordered query measures a distance to. Of two, the planner has to see whether they are the same. */
function searchedVector(node: Node): Node | undefined {
  if (!('SelectStmt' in node) || node.SelectStmt.sortClause === undefined) return undefined
  const [vector] = measuredStrings([node.SelectStmt.sortClause, node.SelectStmt.targetList])
  return vector !== undefined && measuredStrings(node).length === 1 ? vector : undefined
}

function measuredStrings(tree: unknown, found: Node[] = []): Node[] {
  if (typeof tree !== 'object' || tree === null) return found
  const node = tree as Node
  if ('A_Expr' in node && DISTANCES.has(operatorOf(node.A_Expr))) {
    for (const side of [node.A_Expr.lexpr, node.A_Expr.rexpr]) {
      const isCast = side !== undefined && 'TypeCast' in side && side.TypeCast.typeName?.typmods === undefined
      const bare = isCast ? side.TypeCast.arg : side
      if (bare !== undefined && 'A_Const' in bare && bare.A_Const.sval !== undefined) found.push(bare)
    }
  }
  for (const each of Object.values(tree)) measuredStrings(each, found)
  return found
}

function replaceOne(tree: unknown, literal: Node, lift: Lift): unknown {
  if (tree === literal) return replaceLiterals(tree, 'value', lift)
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) return tree.map((each) => replaceOne(each, literal, lift))
  return Object.fromEntries(Object.entries(tree).map(([name, each]) => [name, replaceOne(each, literal, lift)]))
}

/**
 * Where a node stands. 'condition': inside WHERE or ON, where operands of comparisons may vary; 'value': a VALUES item or an assigned
 * value, which may vary itself; 'operand': directly under such an operator; 'fixed': anywhere else.
 */
type Place = 'fixed' | 'condition' | 'value' | 'operand'

/** The tree with literals in varying places replaced by parameters. */
function replaceLiterals(tree: unknown, place: Place, lift: Lift): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) return tree.map((each) => replaceLiterals(each, place, lift))
  const node = tree as Record<string, unknown>
  const literal = node['A_Const'] as
    | { ival?: { ival?: number }; sval?: { sval?: string }; location?: number }
    | undefined
  if (literal !== undefined) {
    if ((place !== 'value' && place !== 'operand') || (literal.ival === undefined && literal.sval === undefined))
      return tree
    const value = literal.sval === undefined ? (literal.ival!.ival ?? 0) : (literal.sval.sval ?? '')
    const number = lift(literal.location ?? 0, value)
    return number === undefined ? tree : { ParamRef: { number, location: literal.location } }
  }
  const result: Record<string, unknown> = {}
  for (const name in node) result[name] = replaceLiterals(node[name], placeOf(name, node, place), lift)
  return result
}

/** Where the field `name` of `node` stands, given where the node does. */
function placeOf(name: string, node: Record<string, unknown>, place: Place): Place {
  switch (name) {
    case 'whereClause':
    case 'quals':
      return 'condition'
    case 'valuesLists':
      return 'value'
    case 'targetList':
      // UPDATE's assignments; SELECT's targets may have to match GROUP BY and ORDER BY.
      return 'relation' in node ? 'value' : 'fixed'
    case 'ResTarget':
    case 'val':
      return place
    case 'lexpr':
    case 'rexpr':
      if (place === 'fixed') return place
      if (isDecided(node) || (name === 'lexpr' && isReadSeveralTimes(node))) return 'fixed'
      if (place === 'value') return place
      if (isComparison(node)) return 'operand'
      return place === 'operand' && isArithmetic(node) ? 'operand' : 'condition'
    // Wrappers of the parse tree, and AND/OR, hand the place down.
    case 'A_Expr':
    case 'BoolExpr':
    case 'List':
    case 'items':
      return place
    case 'args':
      return 'boolop' in node ? place : 'fixed'
    default:
      return 'fixed'
  }
}

const COMPARISONS = new Set(['=', '<>', '<', '<=', '>', '>='])

/** Of constants alone: 1 / 0 has to fail before the statement runs, and what stands beside `OR 1 = 1` must not. */
const isDecided = (node: Record<string, unknown>): boolean =>
  (isArithmetic(node) || isComparison(node)) && isConstant(node['lexpr']) && isConstant(node['rexpr'])

/** In '2020-01-01 12:00' BETWEEN day AND moment the string is once a date and once a timestamp; a parameter has one type. */
function isReadSeveralTimes({ lexpr, rexpr }: { readonly lexpr?: Node; readonly rexpr?: Node }): boolean {
  const isString = lexpr !== undefined && 'A_Const' in lexpr && lexpr.A_Const.sval !== undefined
  return isString && rexpr !== undefined && 'List' in rexpr
}

function isConstant(tree: unknown): boolean {
  const node = tree as Record<string, Record<string, unknown> | undefined> | undefined
  if (node?.['A_Const'] !== undefined) return true
  const inner = node?.['A_Expr']
  return inner !== undefined && isArithmetic(inner) && isConstant(inner['lexpr']) && isConstant(inner['rexpr'])
}

const ARITHMETIC = new Set(['+', '-', '*', '/', '%'])

/** 1 + 2 as an operand: computed when the statement runs. */
const isArithmetic = (node: Record<string, unknown>): boolean =>
  node['kind'] === 'AEXPR_OP' && ARITHMETIC.has(operatorOf(node))

/** Empty where it is named with its schema. */
function operatorOf({ name }: { readonly name?: unknown }): string {
  const parts = name as { String?: { sval?: string } }[] | undefined
  return parts?.length === 1 ? (parts[0]?.String?.sval ?? '') : ''
}

/** a = 1, a > 1, a IN (1, 2), a = ANY ('{1,2}'), a BETWEEN 1 AND 2. */
function isComparison(node: Record<string, unknown>): boolean {
  switch (node['kind']) {
    case 'AEXPR_BETWEEN':
    case 'AEXPR_NOT_BETWEEN':
      return true
    case 'AEXPR_OP':
    case 'AEXPR_IN':
    case 'AEXPR_OP_ANY':
      return COMPARISONS.has(operatorOf(node))
    default:
      return false
  }
}
