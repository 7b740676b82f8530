/** The query behind `vectorSearch`: an ordinary one, sorted by distance. */
import { numbered } from './placeholders.ts'

export interface VectorSearch {
  /** As in SQL: products, or "My Schema".products. */
  readonly table: string
  readonly queryVector: ArrayLike<number>
  /** Needed where the table has several. */
  readonly column?: string
  readonly similarity?: 'cosine' | 'euclidean' | 'dot' | 'manhattan'
  readonly limit?: number
  /** Some of the nearest may be missed: by an index only the parts of it are loaded that lie near. */
  readonly approximate?: boolean
  /** A condition on the table's columns; `values` are those of its ?, or of $1 and so on. */
  readonly where?: string
  readonly values?: readonly unknown[]
}

const OPERATORS = { cosine: '<=>', euclidean: '<->', dot: '<#>', manhattan: '<+>' } as const
const name = (text: string): string => `"${text.replaceAll('"', '""')}"`

/** `columns`: the table's vectors, as name and type. */
export function searchOf(
  { table, queryVector, column, similarity = 'cosine', limit = 10, where, values = [] }: VectorSearch,
  columns: readonly (readonly [string, string])[],
): { readonly text: string; readonly values: readonly unknown[] } {
  const operator = OPERATORS[similarity]
  if (operator === undefined)
    throw new TypeError(`similarity is one of ${Object.keys(OPERATORS).join(', ')}, not ${String(similarity)}`)
  if (!Number.isSafeInteger(limit) || limit < 0) throw new TypeError('limit is a whole number')
  const found = column === undefined ? columns : columns.filter(([each]) => each === column)
  if (found.length === 0)
    throw new TypeError(column === undefined ? `${table} has no vectors` : `${table} has no vectors called ${column}`)
  if (found.length > 1) throw new TypeError(`column is one of ${found.map(([each]) => each).join(', ')}`)
  const [chosen, type] = found[0]!
  const distance = `${name(chosen)} ${operator} $${values.length + 1}::${type}`
  const numbers = Array.from(queryVector)
  const vector = type === 'sparsevec' ? sparseText(numbers) : `[${numbers.join(',')}]`
  const filter = where === undefined ? '' : `where (${numbered(where, true)})`
  return {
    text: `select *, ${distance} as distance from ${table} ${filter} order by ${distance} limit ${limit}`,
    values: [...values, vector],
  }
}

function sparseText(numbers: readonly number[]): string {
  const entries = numbers.flatMap((number, i) => (number === 0 ? [] : `${i + 1}:${number}`))
  return `{${entries.join(',')}}/${numbers.length}`
}
