/**
 * The one statement that PostgreSQL's grammar does not have. It is another spelling of a function's call, and answers as that does.
 * It is looked for only where the grammar has failed at the word CLUSTER, so other statements pay nothing.
 *
 *     ALTER CLUSTER ADD REPLICA 'url' [TOKEN 'token']          alopex_divide
 *     ALTER CLUSTER DROP REPLICA name                          alopex_node_remove
 *     ALTER CLUSTER SET consistency = cp [, quorum = all]      alopex_set_consistency
 */
import { sqlError } from '../types/error.ts'
import { foldName } from '../types/text/string-types.ts'
import { type Token, tokensOf } from '../types/text/tokens.js'

const HINT = `There are ALTER CLUSTER ADD REPLICA 'url' [TOKEN 'token'], DROP REPLICA name, and SET consistency = cp | ap [, quorum = all | majority].`

/** The query that `sql` stands for; undefined where it is no ALTER CLUSTER. Throws 42601, and 25001 beside other statements. */
export function queryOfAlterCluster(sql: string): string | undefined {
  const tokens = [...tokensOf(sql)].filter(({ text }) => !/^(?:[ \t\n\r\f]|--)/.test(text))
  const is = (place: number, word: string): boolean => tokens[place]?.text.toLowerCase() === word
  const start = tokens.findIndex((_, at) => (at === 0 || is(at - 1, ';')) && is(at, 'alter') && is(at + 1, 'cluster'))
  if (start < 0) return undefined
  const end = tokens.findIndex(({ text }, at) => at > start && text === ';')
  const own = tokens.splice(start, end < 0 ? tokens.length : end - start)
  if (tokens.some(({ text }) => text !== ';'))
    throw sqlError('25001', 'ALTER CLUSTER cannot run together with other statements')
  const reader = new Reader(sql, own.slice(2))
  const call = callOf(reader)
  reader.end()
  return `SELECT pg_catalog.${call}`
}

function callOf(reader: Reader): string {
  if (reader.takes('add')) {
    reader.expect('replica')
    const endpoint = reader.value()
    return `alopex_divide(${endpoint}, ${reader.takes('token') ? reader.value() : "''"})`
  }
  if (reader.takes('drop')) {
    reader.expect('replica')
    return `alopex_node_remove(${reader.value()})`
  }
  const setting = (name: string): string => {
    reader.expect(name)
    if (!reader.takes('to')) reader.expect('=')
    return reader.value()
  }
  reader.expect('set')
  const consistency = setting('consistency')
  return `alopex_set_consistency(${consistency}, ${reader.takes(',') ? setting('quorum') : "''"})`
}

class Reader {
  readonly #sql: string
  readonly #left: Token[]

  constructor(sql: string, tokens: Token[]) {
    this.#sql = sql
    this.#left = tokens
  }

  takes(word: string): boolean {
    return this.#left[0]?.text.toLowerCase() === word && this.#left.shift() !== undefined
  }
  expect(word: string): void {
    if (!this.takes(word)) this.#fail()
  }
  end(): void {
    if (this.#left.length > 0) this.#fail()
  }

  /** A string or a name, as a string constant. */
  value(): string {
    const { text = '', kind } = this.#left[0] ?? {}
    if (kind !== 'word' && !/^(?:[eE]?'|")./s.test(text)) this.#fail()
    this.#left.shift()
    if (kind === 'word') return `'${foldName(text)}'`
    return text.startsWith('"') ? `'${text.slice(1, -1).replaceAll('""', '"').replaceAll("'", "''")}'` : text
  }

  #fail(): never {
    const [token] = this.#left
    const where = token === undefined ? 'at end of input' : `at or near "${token.text}"`
    const position = [...this.#sql.slice(0, token?.at)].length + 1
    throw sqlError('42601', `syntax error ${where}`, { position, hint: HINT })
  }
}
