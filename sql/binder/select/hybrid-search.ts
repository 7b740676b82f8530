/**
 * alopex_hybrid_search: the rows that both words and meaning point to. A call in FROM is written out as the query a person
 * would write, and bound like it: so plans, indexes, snapshots and privileges are those of any query over the table.
 *
 *     SELECT d.*, h.score
 *     FROM alopex_hybrid_search('docs', 'body', 'quick fox', 'embedding', '[…]', match_count => 5) h
 *     JOIN docs d ON d.id::text = h.id ORDER BY h.score DESC
 *
 * Text: the `candidates` rows that match websearch_to_tsquery(query) with the greatest ts_rank. Vectors: the `candidates` rows
 * nearest to query_vector, by the distance of the column's first vector index (without one: <->). A row's score is
 * 1/(rrf_k + text_rank) + 1/(rrf_k + vector_rank), a rank that it does not have counting nothing; the best `match_count` come
 * back, equal scores in the order of the primary key. Names must be constants; the other arguments may be anything.
 *
 * Reciprocal rank fusion: Cormack, Clarke, Büttcher, "Reciprocal rank fusion outperforms Condorcet and individual rank
 * learning methods", SIGIR 2009.
 */
import type { Alias, Node, RangeFunction, RangeSubselect } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, OperatorRow, RelationRow } from '../../catalog/catalog.ts'
import { splitQualified } from '../../catalog/lookup.ts'
import { quoteIdentifier } from '../../catalog/names.ts'
import { parse } from '../../parser/parser.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { type BindContext, errorAt, mention } from '../context.ts'
import { namesOf } from '../expression/typename.ts'

const NAME = 'alopex_hybrid_search'
const TSVECTOR = 3614
const VECTOR_TYPES = new Set(['vector', 'halfvec', 'sparsevec'])

/** In order; those with a default may be left out. */
const PARAMETERS: readonly (readonly [name: string, byDefault?: string])[] = [
  ['tbl'],
  ['text_column'],
  ['query'],
  ['vector_column'],
  ['query_vector'],
  ['match_count', '10'],
  ['rrf_k', '60'],
  ['candidates', '100'],
]
const VECTOR = 4

/** The query behind the call, as a subquery in FROM; undefined when this is no such call (or one that does not resolve). */
export function hybridSearch(b: BindContext, node: RangeFunction): RangeSubselect | undefined {
  const source = node.functions?.length === 1 ? node.functions[0] : undefined
  const fn = source !== undefined && 'List' in source ? source.List.items?.[0] : undefined
  if (fn === undefined || !('FuncCall' in fn) || node.ordinality === true || node.coldeflist !== undefined)
    return undefined
  const path = namesOf(fn.FuncCall.funcname)
  if (path.at(-1) !== NAME || (path.length > 1 && path.at(-2) !== 'pg_catalog')) return undefined
  const args = argumentsOf(fn.FuncCall.args ?? [])
  if (args === undefined) return undefined

  const tableName = constantText(args[0])
  const textName = constantText(args[1])
  const vectorName = constantText(args[3])
  if (tableName === undefined || textName === undefined || vectorName === undefined)
    throw notSupported(`${NAME} with a table or column name that is not a constant`)
  const { table, told } = tableOf(b, tableName)
  const text = columnOf(told, table, textName, fn.FuncCall.location)
  const vector = columnOf(told, table, vectorName, fn.FuncCall.location)
  const vectorType = b.catalog.typeRow(vector.type)
  if (vectorType === undefined || !VECTOR_TYPES.has(vectorType.name))
    throw errorAt(
      b,
      '42804',
      `column "${vector.name}" of relation "${table.name}" is not a vector`,
      fn.FuncCall.location,
    )
  const lateral = holds(args, (node) => 'ColumnRef' in node)

  const passed = passing(table, args, `${schemaOf(b, vectorType.namespace)}.${vectorType.name}`)
  const sql = passed.head + queryText(b, table, text, vector, passed.texts)
  const parsed = parse(sql)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  const subquery = filledIn(parsed[0]!.node, args) as Node
  const alias: Alias = node.alias ?? { aliasname: NAME }
  return { lateral, subquery, alias }
}

/** By position and by name; undefined when they are not what the function takes. */
function argumentsOf(given: readonly Node[]): (Node | undefined)[] | undefined {
  const args: (Node | undefined)[] = PARAMETERS.map(() => undefined)
  for (const [i, arg] of given.entries()) {
    const named = 'NamedArgExpr' in arg ? arg.NamedArgExpr : undefined
    const at = named === undefined ? i : PARAMETERS.findIndex(([name]) => name === named.name)
    if (at < 0 || at >= args.length || args[at] !== undefined) return undefined
    args[at] = named === undefined ? arg : named.arg
  }
  return args.every((arg, i) => arg !== undefined || PARAMETERS[i]![1] !== undefined) ? args : undefined
}

interface ConstantText {
  readonly text: string
  readonly location: number
}

/** A string constant, with a cast or without. */
function constantText(node: Node | undefined): ConstantText | undefined {
  if (node === undefined) return undefined
  if ('TypeCast' in node) return constantText(node.TypeCast.arg)
  if (!('A_Const' in node)) return undefined
  const { sval, location = -1 } = node.A_Const
  return sval?.sval === undefined ? undefined : { text: sval.sval, location }
}

const untold = ({ mentions: _, ...b }: BindContext): BindContext => b

/** Noted like a regclass literal, so that a kept text has it with its schema and follows it (ddl/kept-texts.ts). */
function tableOf(b: BindContext, { text, location }: ConstantText): { table: RelationRow; told: BindContext } {
  const { names } = b.typeContext
  const used = usedTables(b, text)
  const table = used.length === 1 ? used[0] : names && b.catalog.relation(names.findRelation(text))
  if (table === undefined) throw sqlError('42P01', `relation "${text}" does not exist`)
  // Which of them was meant is not known, so no rename is followed.
  if (used.length > 1) return { table, told: untold(b) }
  mention(b, 'regclass', table.oid, location)
  b.mentions?.push({ kind: 'constant', location, type: OID.regclass, value: table.oid })
  return { table, told: b }
}

/** Earlier releases kept the name without its schema: it means the table of that name on which the text depends. */
function usedTables(b: BindContext, text: string): RelationRow[] {
  const parts = splitQualified(text)
  if (parts.length > 1) return []
  const used = [...(b.uses ?? b.storedUses ?? [])].flatMap((each) => b.catalog.relation(each) ?? [])
  return used.filter(({ name }) => name === parts[0])
}

function columnOf(b: BindContext, table: RelationRow, name: ConstantText, location: number | undefined): ColumnRow {
  const column = table.columns.find((each) => each.name === name.text && !each.dropped)
  if (column === undefined)
    throw errorAt(b, '42703', `column "${name.text}" of relation "${table.name}" does not exist`, location)
  mention(b, 'column', table.oid, name.location, { column: column.number, isString: true })
  return column
}

const holds = (tree: unknown, isIt: (node: Node) => boolean): boolean =>
  typeof tree === 'object' &&
  tree !== null &&
  (isIt(tree as Node) || Object.values(tree).some((part) => holds(part, isIt)))

/**
 * What stands for each argument in the query; $1 … $8 are they themselves. Simple ones stand in place, where the planner sees them. The
 * others are computed once, in a WITH clause, where the table's columns cannot be taken for their names.
 */
function passing(
  table: RelationRow,
  args: readonly (Node | undefined)[],
  vectorType: string,
): { readonly head: string; readonly texts: readonly string[] } {
  const isOwnName = (field: Node | undefined): boolean =>
    field !== undefined && 'String' in field && table.columns.some(({ name }) => name === field.String.sval)
  const needsHead = (node: Node): boolean =>
    'FuncCall' in node || 'SubLink' in node || ('ColumnRef' in node && isOwnName(node.ColumnRef.fields?.[0]))
  const computed: string[] = []
  const texts = args.map((arg, at) => {
    const value = `$${at + 1}::${at < VECTOR ? 'pg_catalog.text' : at === VECTOR ? vectorType : 'pg_catalog.int4'}`
    if (!holds(arg, needsHead)) return value
    computed.push(`${value} AS "*${at}"`)
    return `(SELECT "*${at}" FROM "*a")`
  })
  return { head: computed.length === 0 ? '' : `WITH "*a" AS MATERIALIZED (SELECT ${computed.join(', ')})`, texts }
}

/** The distance of the first finished vector index on the column, else <->; with its schema, which is the extension's. */
function distanceOperator(b: BindContext, table: RelationRow, column: ColumnRow): string {
  const written = (operator: OperatorRow): string => `OPERATOR(${schemaOf(b, operator.namespace)}.${operator.name})`
  const operators = table.indexes
    .flatMap((id) => b.catalog.relation(id)?.index ?? [])
    .filter(({ valid, keys }) => valid && keys.at(-1)?.column === column.number)
    // Those with tenant columns last.
    .sort((one, other) => one.keys.length - other.keys.length)
    .flatMap(({ keys }) => b.catalog.distanceOperator(keys.at(-1)!.opclass) ?? [])
  const [first] = operators
  if (operators.some(({ oid }) => oid !== first!.oid))
    b.notice(
      'WARNING',
      '01000',
      `"${column.name}" has indexes of several distances: ${NAME} takes ${first!.name}, and may take another after a restore`,
    )
  if (first !== undefined) return written(first)
  const usual = b.catalog.operatorsByName('<->').find((each) => each.left === column.type)
  return usual === undefined ? '<->' : written(usual)
}

const schemaOf = (b: BindContext, namespace: Oid): string => quoteIdentifier(b.catalog.namespace(namespace)?.name ?? '')

/** Names with a star are nobody else's. */
function queryText(
  b: BindContext,
  table: RelationRow,
  text: ColumnRow,
  vector: ColumnRow,
  args: readonly string[],
): string {
  const [, , query, , queryVector, matchCount, rrfK, candidates] = args
  const primary = table.constraints.find((each) => each.type === 'p')
  // A dump has functions before keys: a body or stored rule that is only read for what it names does without one.
  if (primary === undefined && (b.mentions === undefined || (b.routine ?? b.storedUses) === undefined))
    throw sqlError('55000', `${NAME} needs a primary key on "${table.name}"`)
  const from = `${schemaOf(b, table.namespace)}.${quoteIdentifier(table.name)} AS "*t"`
  const own = (column: ColumnRow): string => `"*t".${quoteIdentifier(column.name)}`
  const keyValues = primary?.columns.map((number) => own(table.columns[number - 1]!)) ?? ['0']
  const keys = keyValues.map((_, i) => `"*k${i}"`)
  const keyed = keyValues.map((value, i) => `${value} AS ${keys[i]}`).join(', ')
  const list = keys.join(', ')
  const document = text.type === TSVECTOR ? own(text) : `pg_catalog.to_tsvector(${own(text)})`
  const asked = `(SELECT pg_catalog.websearch_to_tsquery(${query}))`
  const id = keys.length === 1 ? `${list}::pg_catalog.text` : `ROW(${list})::pg_catalog.text`
  const worth = (rank: string): string =>
    `COALESCE(1::pg_catalog.float8 OPERATOR(pg_catalog./) (${rrfK} OPERATOR(pg_catalog.+) ${rank}), 0)`
  return `
    SELECT ${id} AS id,
      ${worth('"*tn"')} OPERATOR(pg_catalog.+) ${worth('"*vn"')} AS score,
      "*tn" AS text_rank, "*vn" AS vector_rank, "*d" AS distance
    FROM (
      SELECT ${list}, pg_catalog.row_number() OVER (ORDER BY "*r" DESC, ${list}) AS "*tn" FROM (
        SELECT ${keyed}, pg_catalog.ts_rank(${document}, ${asked}) AS "*r" FROM ${from}
        WHERE ${document} OPERATOR(pg_catalog.@@) ${asked}
        ORDER BY "*r" DESC, ${list} LIMIT ${candidates}
      ) AS "*s"
    ) AS "*text"
    FULL JOIN (
      SELECT ${list}, "*d", pg_catalog.row_number() OVER (ORDER BY "*d", ${list}) AS "*vn" FROM (
        SELECT ${keyed}, ${own(vector)} ${distanceOperator(b, table, vector)}
          ${queryVector} AS "*d" FROM ${from}
        ORDER BY "*d" LIMIT ${candidates}
      ) AS "*n" WHERE "*d" IS NOT NULL
    ) AS "*vector" USING (${list})
    ORDER BY score DESC, ${list} LIMIT ${matchCount}`
}

/** The tree with arguments (or their defaults) for $1 …, and without places in a text that nobody wrote. */
function filledIn(value: unknown, args: readonly (Node | undefined)[]): unknown {
  if (Array.isArray(value)) return value.map((each) => filledIn(each, args))
  if (typeof value !== 'object' || value === null) return value
  if ('ParamRef' in value) {
    const at = ((value as Extract<Node, { ParamRef: unknown }>).ParamRef.number ?? 1) - 1
    return args[at] ?? { A_Const: { ival: { ival: Number(PARAMETERS[at]![1]) } } }
  }
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => name !== 'location')
      .map(([name, each]) => [name, filledIn(each, args)]),
  )
}
