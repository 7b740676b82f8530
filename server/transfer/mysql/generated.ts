/**
 * A generated column's value depends on more than its expression: on how MySQL prints the columns that it reads, and on how its own type
 * takes the result. Where such a rule did not come over, the column is made all the same, and listed.
 */
import { expressionOf, type Reading } from './expressions.ts'
import { typedAs } from './meanings.ts'
import { IN_QUOTES, unquoted, utf8 } from './statements.ts'
import { type MysqlColumn, typesOf } from './tables.ts'

const WORD = new RegExp(String.raw`${IN_QUOTES.source}|[\w$\x80-\xff]+`, 'g')

export function generationOf(source: string, own: MysqlColumn, columns: readonly MysqlColumn[]): Reading[] {
  const cause = lostRule(source, own, columns)
  const isTrimmed = own.lost.includes('trimming') && typedAs(own.type).kind === 'text'
  return expressionOf(source, typesOf(columns), own.type).map((reading) => ({
    ...reading,
    sql: isTrimmed ? `rtrim((${reading.sql})::text, ' ')` : reading.sql,
    doubt: reading.doubt ?? (cause && `may get other values than in MySQL, which ${cause}`),
  }))
}

function lostRule(source: string, own: MysqlColumn, columns: readonly MysqlColumn[]): string | undefined {
  const words = new Set(source.match(WORD)?.map((word) => utf8(unquoted(word)).toLowerCase()))
  const read = columns.filter(({ name }) => words.has(name.toLowerCase()))
  const { kind } = typedAs(own.type)
  if (own.kind === 'set') return "reads a number as a set's members"
  if (own.kind === 'year') return 'completes years of two digits'
  if (kind === 'text' && read.some(({ lost }) => lost.includes('zerofill'))) return 'fills numbers with zeros'
  if (kind === 'date' && read.some(({ type }) => /^timestamp\w*\([1-9]/.test(type)))
    return 'rounds to a second before it takes the day'
  const countsBytes = ['length', 'octet_length', 'bit_length', 'hex', 'md5', 'sha1', 'sha2'].some((name) =>
    words.has(name),
  )
  const isForeign = ({ lost, type }: MysqlColumn) => lost.includes('character set') && typedAs(type).kind === 'text'
  return countsBytes && read.some(isForeign) ? 'has the text in other bytes' : undefined
}
