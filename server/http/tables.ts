/**
 * Tables without SQL: each request becomes one statement, in which names are quoted and values are parameters.
 *
 *     GET /v1/tables/products?price=lt.60&select=name,price&order=price.desc&limit=10
 */
import { SqlError, sqlError } from '../../sql/types/error.ts'
import type { Link } from '../doors/link.ts'
import { wellFormed } from '../doors/statements.ts'
import { HttpError } from './errors.ts'
import { parametersOf } from './json.ts'
import { answerRows, type Call, inOwnSession, inSession, type Route, wholeNumber } from './route.ts'
import { JsonRows } from './rows.ts'

const OPERATORS = new Map(
  Object.entries({ eq: '=', neq: '<>', lt: '<', lte: '<=', gt: '>', gte: '>=', like: 'like', ilike: 'ilike' }),
)
const TESTS = new Map(Object.entries({ null: 'is null', not_null: 'is not null', true: 'is true', false: 'is false' }))
const RETURNING = { select: 'columns to give back, with commas between; * for all' }
const READING = {
  select: 'columns, with commas between (all)',
  order: 'columns, each maybe with .asc or .desc',
  limit: 'rows at most',
  offset: 'rows to leave out',
}
const FILTERS =
  'Any other parameter is a filter: column=eq.value; also neq, lt, lte, gt, gte, like, ilike, is.null, is.not_null.'
const ROW = { type: 'object' }

const identifier = (name: string): string => `"${wellFormed(name).replaceAll('"', '""')}"`
/** `name` or `schema.name`, as they are spelt. */
export const tableName = (text: string): string =>
  (/^([^.]+)\.(.+)$/s.exec(text)?.slice(1) ?? [text]).map(identifier).join('.')
const columnList = (text: string): string => (text === '*' ? '*' : text.split(',').map(identifier).join(', '))

/** The parameters of a statement that is being written: values of the body, then texts of the URL. */
class Values {
  readonly typed: unknown[] = []
  readonly texts: string[] = []

  ofBody(value: unknown): string {
    return `$${this.typed.push(value)}`
  }
  ofUrl(text: string): string {
    return `$${this.typed.length + this.texts.push(text)}`
  }
}

function where(query: Call['query'], reserved: object, values: Values): string {
  const filters = Object.entries(query).filter(([name]) => name !== 'database' && !Object.hasOwn(reserved, name))
  const conditions = filters.flatMap(([column, given]) =>
    [given!].flat().map((filter) => {
      const [, word = '', value = ''] = /^(\w+)\.(.*)$/s.exec(filter) ?? []
      if (word === 'is' && TESTS.has(value)) return `${identifier(column)} ${TESTS.get(value)}`
      if (OPERATORS.has(word)) return `${identifier(column)} ${OPERATORS.get(word)} ${values.ofUrl(value)}`
      throw sqlError('22023', `the filter on "${column}" has no operator`, { hint: FILTERS })
    }),
  )
  if (conditions.length > 0) return ` where ${conditions.join(' and ')}`
  if (reserved === READING) return ''
  throw sqlError('22023', 'a change of all rows is refused: give a filter', { hint: FILTERS })
}

function select(table: string, { query }: Call, values: Values): string {
  const order = query.order?.split(',').map((each) => {
    const [, column, direction = ''] = /^(.*?)(?:\.(asc|desc))?$/s.exec(each)!
    return `${identifier(column!)} ${direction}`
  })
  const counts = (['limit', 'offset'] as const).map((name) => {
    const count = wholeNumber(query[name], name, 0, Number.MAX_SAFE_INTEGER)
    return count === undefined ? '' : ` ${name} ${count}`
  })
  const sorted = order === undefined ? '' : ` order by ${order.join(', ')}`
  return `select ${columnList(query.select ?? '*')} from ${table}${where(query, READING, values)}${sorted}${counts.join('')}`
}

function insert(table: string, { body }: Call, values: Values): string {
  const rows = [body].flat() as readonly Readonly<Record<string, unknown>>[]
  const columns = [...new Set(rows.flatMap(Object.keys))]
  if (columns.length === 0) return `insert into ${table} select from pg_catalog.generate_series(1, ${rows.length})`
  if (columns.length * rows.length > 65_535) throw sqlError('54023', 'one request can insert 65535 values at most')
  const lists = rows.map((row) =>
    columns.map((name) => (Object.hasOwn(row, name) ? values.ofBody(row[name]) : 'default')),
  )
  return `insert into ${table} (${columns.map(identifier).join(', ')}) values (${lists.join('), (')})`
}

function update(table: string, { body, query }: Call, values: Values): string {
  const changes = Object.entries(body as object).map(([name, value]) => `${identifier(name)} = ${values.ofBody(value)}`)
  return `update ${table} set ${changes.join(', ')}${where(query, RETURNING, values)}`
}

const remove = (table: string, { query }: Call, values: Values): string =>
  `delete from ${table}${where(query, RETURNING, values)}`

const answering = (write: typeof select): Route['answer'] =>
  inSession(async (link: Link, call: Call) => {
    const values = new Values()
    const { select: given } = call.query
    const returning = write === select || given === undefined ? '' : ` returning ${columnList(given)}`
    const sql = write(tableName(call.params.table!), call, values) + returning
    try {
      const typed = values.typed.length === 0 ? [] : await parametersOf(link, sql, values.typed, true)
      if (write === insert) call.reply.code(201)
      return await answerRows(link, call, sql, [...typed, ...values.texts])
    } catch (error) {
      // One without a position comes from a trigger or a function, and is about another table.
      if (!(error instanceof SqlError) || error.fields.position === undefined) throw error
      // The client has never seen the statement.
      error.fields = { ...error.fields, position: undefined }
      throw notFound(error)
    }
  })

/** Of the table that the URL names. */
export const notFound = (error: unknown): unknown =>
  error instanceof SqlError && ['42P01', '3F000'].includes(error.code)
    ? new HttpError(404, error.code, error.message)
    : error

const TABLES = `
  select n.nspname as schema, c.relname as name, (
    select pg_catalog.json_agg(pg_catalog.json_build_object('name', attname, 'type', pg_catalog.format_type(atttypid, atttypmod)) order by attnum)
    from pg_catalog.pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped) as columns
  from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'p', 'v', 'm', 'f') and n.nspname !~ '^(pg_|information_schema$)'
    and pg_catalog.has_schema_privilege(n.oid, 'usage') and pg_catalog.has_any_column_privilege(c.oid, 'select, insert, update')
  order by 1, 2`

const path = '/v1/tables/:table'
export const TABLE_ROUTES: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/tables',
    summary: 'The tables and views that the role may use, with their columns.',
    answer: inOwnSession(async (link) => {
      const rows = new JsonRows()
      await link.run(TABLES, [], rows)
      return `{"tables":${rows.list}}`
    }),
  },
  {
    method: 'GET',
    path,
    summary: `Reads rows. ${FILTERS}`,
    query: READING,
    takesFilters: true,
    answer: answering(select),
  },
  {
    method: 'POST',
    path,
    summary: 'Inserts a row, or a list of rows.',
    query: RETURNING,
    body: { type: ['object', 'array'], items: ROW, minItems: 1 },
    example: { name: 'red shoe' },
    answer: answering(insert),
  },
  {
    method: 'PATCH',
    path,
    summary: `Changes the rows that the filters find. ${FILTERS}`,
    query: RETURNING,
    takesFilters: true,
    body: { ...ROW, minProperties: 1 },
    example: { name: 'blue shoe' },
    answer: answering(update),
  },
  {
    method: 'DELETE',
    path,
    summary: `Deletes the rows that the filters find. ${FILTERS}`,
    query: RETURNING,
    takesFilters: true,
    answer: answering(remove),
  },
]
