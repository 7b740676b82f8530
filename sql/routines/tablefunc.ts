/**
 * The functions of PostgreSQL's extension tablefunc (manual, appendix F.43): pivot tables, trees out of tables that name parents,
 * and random numbers of the normal distribution.
 *
 *     crosstab       values fill a row from the left while its name stays the same
 *     crosstab_hash  each value has the column of its category, which a second query lists
 *     connectby      a row and all below it, depth first, each level by a query of its own
 */
import { contextOf } from '../catalog/functions/call-context.ts'
import type { Pause } from '../executor/operator.ts'
import { sqlError } from '../types/error.ts'
import { type CallInfo, type FunctionTable, set } from '../types/function.ts'
import { OID } from '../types/oids.ts'
import { quoteLiteral } from '../types/text/quote.ts'
import { RecordValue, type Value } from '../types/value.ts'
import { type Answer, type Ask, givesRows } from './query-text.ts'

type Text = string | null
type Column = NonNullable<CallInfo['columns']>[number]
type Rows = Generator<Value | Pause, void, undefined>

/** Rows of the caller's column definition list, out of texts as input functions take them. */
function rowsOf(columns: readonly Column[], { context }: CallInfo): (texts: readonly Text[]) => RecordValue {
  const types = columns.map(({ type }) => type)
  const names = columns.map(({ name }) => name)
  const inputs = columns.map(({ type, typmod }) => {
    const { input } = context.type(type)
    return (text: Text | undefined): Value => (text == null ? null : input(text, typmod, context))
  })
  return (texts) =>
    new RecordValue(
      inputs.map((input, i) => input(texts[i])),
      types,
      names,
    )
}

const refuse = (message: string, detail?: string) => sqlError('42804', message, detail === undefined ? {} : { detail })
const invalidReturn = (detail: string) => refuse('invalid return type', detail)

/** What the query that calls the function takes its columns to be; undefined: it has not said. */
function expected(call: CallInfo): readonly Column[] | undefined {
  if (call.columns !== undefined) return call.columns
  const { catalog } = contextOf(call)
  const relation = catalog.relation(catalog.typeRow(call.returnType)?.relation ?? OID.unknown)
  return relation?.columns.filter((column) => !column.dropped)
}
function required(call: CallInfo): readonly Column[] {
  if (call.columns !== undefined) return call.columns
  throw sqlError('0A000', 'materialize mode required, but it is not allowed in this context')
}

// ── crosstab ───────────────────────────────────────────────────────────────────────────────────────────────────

function* crosstab(ask: Ask, call: CallInfo, text: string): Rows {
  const source = yield* ask(text)
  if (source.count === 0) return
  if (source.columns.length !== 3)
    throw sqlError('22023', 'invalid source data SQL statement', {
      detail: 'The provided SQL must return 3 columns: rowid, category, and values.',
    })
  const columns = expected(call)
  if (columns === undefined)
    throw sqlError('0A000', 'function returning record called in context that cannot accept type record')
  checkFits(source, columns)
  const row = rowsOf(columns, call)
  let current: Text[] | undefined
  for (const [name, , value] of source.texts()) {
    if (current !== undefined && current[0] === name) {
      if (current.length < columns.length) current.push(value!)
      continue
    }
    if (current !== undefined) yield row(current)
    current = [name!, value!]
  }
  if (current !== undefined) yield row(current)
}

function checkFits(source: Answer, columns: readonly Column[]): void {
  const [name, , value] = source.columns.map(({ type }) => type.oid)
  const incompatible = () => sqlError('42601', 'return and sql tuple descriptions are incompatible')
  if (columns.length < 2) throw incompatible()
  if (columns[0]!.type !== name) throw invalidReturn('SQL rowid datatype does not match return rowid datatype.')
  if (columns.slice(1).some(({ type }) => type !== value)) throw incompatible()
}

const CATEGORIES = 'provided "categories" SQL must'

function* crosstabByCategory(ask: Ask, call: CallInfo, text: string, categoriesText: string): Rows {
  const columns = required(call)
  if (columns.length < 2)
    throw sqlError('42601', 'query-specified return tuple and crosstab function are not compatible')
  const places = placesOf(yield* ask(categoriesText))
  const source = yield* ask(text)
  if (source.count === 0) return
  if (places.size === 0) throw sqlError('42601', `${CATEGORIES} return 1 column of at least one row`)
  const before = source.columns.length - 2
  if (before < 1)
    throw sqlError('22023', 'invalid source data SQL statement', {
      detail: 'The provided SQL must return 3  columns; rowid, category, and values.',
    })
  const width = before + places.size
  if (columns.length !== width)
    throw sqlError('42601', 'invalid return type', {
      detail: `Query-specified return tuple has ${columns.length} columns but crosstab returns ${width}.`,
    })
  const row = rowsOf(columns, call)
  let current: Text[] | undefined
  for (const texts of source.texts()) {
    if (current === undefined || current[0] !== texts[0]) {
      if (current !== undefined) yield row(current)
      current = texts.slice(0, before)
    }
    const category = texts[before]!
    const place = category === null ? undefined : places.get(keyOf(category))
    if (place !== undefined) current[before + place] = texts[before + 1]!
  }
  yield row(current!)
}

/** Categories are told apart by so many bytes, as names are. */
const KEY_BYTES = 62
const keyOf = (category: string): string =>
  category.length <= KEY_BYTES / 4 ? category : Buffer.from(category).subarray(0, KEY_BYTES).toString('latin1')

function placesOf(answer: Answer): ReadonlyMap<string, number> {
  const places = new Map<string, number>()
  if (answer.count > 0 && answer.columns.length !== 1)
    throw sqlError('42601', `${CATEGORIES} return 1 column of at least one row`)
  for (const [category] of answer.texts()) {
    if (category == null) throw sqlError('42601', `${CATEGORIES} not return NULL values`)
    const key = keyOf(category)
    if (places.has(key)) throw sqlError('42710', 'duplicate category name')
    places.set(key, places.size)
  }
  return places
}

// ── connectby ──────────────────────────────────────────────────────────────────────────────────────────────────

interface Tree {
  readonly ask: Ask
  readonly call: CallInfo
  /** key and parent: columns of the table, as the query writes them. */
  readonly key: string
  readonly parent: string
  readonly table: string
  readonly orderBy: string | undefined
  readonly depthMax: number
  readonly delimiter: string
  readonly columns: readonly Column[]
  readonly row: (key: Text, parent: Text, level: number, branch: string) => RecordValue
}

const connectby = (isOrdered: boolean) =>
  function* (ask: Ask, call: CallInfo, table: string, key: string, parent: string, ...more: Value[]): Rows {
    const orderBy = isOrdered ? (more.shift() as string) : undefined
    const [start, depthMax, delimiter] = more as [string, number, string | undefined]
    const columns = required(call)
    const showsBranch = delimiter !== undefined
    checkTree(columns, showsBranch, isOrdered, call)
    const make = rowsOf(columns, call)
    let serial = 0
    const tree: Tree = {
      ask,
      call,
      key,
      parent,
      table,
      orderBy,
      depthMax,
      delimiter: delimiter ?? '~',
      columns,
      row: (own, above, level, branch) =>
        make([own, above, String(level), ...(showsBranch ? [branch] : []), ...(isOrdered ? [String(++serial)] : [])]),
    }
    yield tree.row(start, null, 0, start)
    yield* below(tree, start, start, 1)
  }

function* below(tree: Tree, start: string, branch: string, level: number): Rows {
  const { key, parent, delimiter } = tree
  if (tree.depthMax > 0 && level > tree.depthMax) return
  const order = tree.orderBy === undefined ? '' : ` ORDER BY ${tree.orderBy}`
  const answer = yield* tree.ask(
    `SELECT ${key}, ${parent} FROM ${tree.table} WHERE ${parent} = ${quoteLiteral(start)} AND ${key} IS NOT NULL AND ${key} <> ${parent}${order}`,
  )
  if (answer.count > 0) checkKeys(answer, tree)
  for (const [own, above] of answer.texts()) {
    if (own == null) {
      yield tree.row(null, above!, level, branch)
      continue
    }
    if (`${delimiter}${branch}${delimiter}`.includes(`${delimiter}${own}${delimiter}`))
      throw sqlError('42P19', 'infinite recursion detected')
    const longer = `${branch}${delimiter}${own}`
    yield tree.row(own, above!, level, longer)
    yield* below(tree, own, longer, level + 1)
  }
}

function checkTree(columns: readonly Column[], showsBranch: boolean, isOrdered: boolean, call: CallInfo): void {
  const [key, parent, level, ...more] = columns.map(({ type }) => type)
  if (columns.length !== 3 + Number(showsBranch) + Number(isOrdered))
    throw invalidReturn('Query-specified return tuple has wrong number of columns.')
  const name = (type: typeof OID.text) => call.context.names?.typeName(type)
  if (key !== parent) throw invalidReturn('First two columns must be the same type.')
  if (level !== OID.int4) throw invalidReturn(`Third column must be type ${name(OID.int4)}.`)
  if (showsBranch && more.shift() !== OID.text) throw invalidReturn(`Fourth column must be type ${name(OID.text)}.`)
  if (isOrdered && more[0] !== OID.int4)
    throw refuse(
      `query-specified return tuple not valid for Connectby: ${showsBranch ? 'fifth' : 'fourth'} column must be type ${name(OID.int4)}`,
    )
}

function checkKeys(answer: Answer, { columns, call }: Tree): void {
  if (answer.columns.length < 2) throw invalidReturn('Query must return at least two columns.')
  const { names } = call.context
  for (const [i, what] of (['', 'parent '] as const).entries()) {
    const { type, typmod } = columns[i]!
    const found = answer.columns[i]!
    if (found.type.oid === type && (typmod < 0 || typmod === found.typmod)) continue
    const [ours, theirs] = [names?.typeName(found.type.oid, found.typmod), names?.typeName(type, typmod)]
    throw invalidReturn(`SQL ${what}key field type ${theirs} does not match return ${what}key field type ${ours}.`)
  }
}

// ── normal_rand ────────────────────────────────────────────────────────────────────────────────────────────────

/** Two at a time, by Marsaglia's polar method. */
function* normalNumbers(random: () => number, count: number, mean: number, deviation: number): Iterable<Value> {
  for (let given = 0; given < count;) {
    let [x, y, square] = [0, 0, 1]
    while (square >= 1) {
      x = 2 * random() - 1
      y = 2 * random() - 1
      square = x * x + y * y
    }
    const scale = square === 0 ? 0 : Math.sqrt((-2 * Math.log(square)) / square)
    yield mean + deviation * x * scale
    if (++given >= count) return
    yield mean + deviation * y * scale
    given++
  }
}

export const TABLEFUNC_FUNCTIONS: FunctionTable = {
  crosstab: givesRows(crosstab),
  crosstab_hash: givesRows(crosstabByCategory),
  connectby_text: givesRows(connectby(false)),
  connectby_text_serial: givesRows(connectby(true)),
  normal_rand: set((call) => (count: number, mean: number, deviation: number) => {
    if (count < 0) throw sqlError('22023', 'number of rows cannot be negative')
    return normalNumbers(() => call.context.random(), count, mean, deviation)
  }),
}
