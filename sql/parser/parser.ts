/**
 * Text to PostgreSQL's own parse trees, by libpg-query: PostgreSQL's C grammar as WebAssembly.
 *
 * Its JSON writer is recursive. A statement nested some 9,000 levels deep overflows the stack inside C frames, and after
 * a few of those the instance may answer wrongly. So an instance that threw anything but a syntax error is thrown away and
 * the next one made (2.7 ms); the statement answers 54001. The same when its memory, which never shrinks, has grown too far.
 *
 *     parse(sql)  ──ok──────────────►  ParsedStatement[]
 *                 ──syntax error────►  SqlError 42601 with position
 *                 ──anything else───►  new instance, then SqlError 54001
 */
import type { Node } from '@pgsql/types'
import { type SqlError, sqlError } from '../types/error.ts'
import { queryOfAlterCluster } from './alter-cluster.ts'
import { type Failure, type Grammar, openGrammar, readTree } from './grammar.js'
import { disguiseLaterWords } from './later-words.js'
import { compiled, factory, factoryFile } from './library.ts'
import { LONG_TEXT, ParserThread, type Tree } from './parser-thread.ts'

export interface ParsedStatement {
  readonly node: Node
  /** The statement's own text, without the semicolon. */
  readonly text: string
  /** Byte offset of `text` in the whole string; locations inside `node` count from the whole string's start. */
  readonly location: number
}

const MEMORY_MAX_BYTES = 256 * 1024 * 1024 // a larger instance is replaced after the statement

let current: Grammar | undefined
let replacement: Promise<void> | undefined
/** Resolves when `parse` can answer at once. No top-level await: whoever opens a database waits for it. */
export const parserReady: Promise<void> = replace()

function replace(): Promise<void> {
  current = undefined
  replacement ??= openGrammar(factory, compiled).then((module) => {
    current = module
    replacement = undefined
  })
  return replacement
}

/** V8 compiles each function of the grammar when it is first called: 20 ms for those of any query. */
export function warmGrammar(): void {
  if (current !== undefined) readTree(current, "select a, 'b' from c where d = 1")
}

/** Splits and parses a query string; an empty list for an empty string. A promise only after an instance was lost. */
export function parse(sql: string): ParsedStatement[] | Promise<ParsedStatement[]> {
  if (current === undefined) return afterReplacing(() => parse(sql))
  let tree: string | Failure
  try {
    tree = readTree(current, sql)
  } catch {
    return afterReplacing(() => {
      throw tooDeep()
    })
  }
  if (typeof tree !== 'string') return parseOwn(tree, sql)
  if (current.HEAPU8.length > MEMORY_MAX_BYTES) void replace()
  return split(sql, JSON.parse(tree) as Tree)
}

/** A caller that cannot wait drops the promise and fails by itself. Rejected and unheard, it would end a program that has the library. */
function afterReplacing(answer: () => ReturnType<typeof parse>): Promise<ParsedStatement[]> {
  const answered = replace().then(answer)
  answered.catch(() => {})
  return answered
}

/** The tree of a short text that is one statement. Undefined: it is not, or only `parse` can tell. */
export function parseAtOnce(sql: string): Node | undefined {
  let tree: string | Failure | undefined
  try {
    tree = current && readTree(current, sql)
  } catch {
    // Nested too deeply, as `parse` will say.
    void replace()
  }
  const statements = typeof tree === 'string' ? (JSON.parse(tree) as Tree).stmts : undefined
  return statements?.length === 1 ? statements[0]!.stmt : undefined
}

/** Of a text at which the grammar has failed. */
function parseOwn(failure: Failure, sql: string): ParsedStatement[] | Promise<ParsedStatement[]> {
  const query = /^syntax error at or near "cluster"$/i.test(failure.message) ? queryOfAlterCluster(sql) : undefined
  if (query === undefined) throw syntaxError(failure, sql)
  return parse(query)
}

const tooDeep = (): SqlError =>
  sqlError('54001', 'stack depth limit exceeded', {
    hint: 'Increase the configuration parameter "max_stack_depth" (currently 2048kB), after ensuring the platform\'s stack depth limit is adequate.',
  })

const thread = new ParserThread({ factory: factoryFile, compiled })

/** As `parse`, for texts of clients: a long one holds nobody else up. */
export function parseQuery(sql: string): ParsedStatement[] | Promise<ParsedStatement[]> {
  return sql.length < LONG_TEXT ? parse(sql) : parseApart(sql)
}

async function parseApart(sql: string): Promise<ParsedStatement[]> {
  const answer = await thread.parse(sql)
  if (answer.kind === 'failed') return parseOwn(answer.failure, sql)
  if (answer.kind === 'lost') throw tooDeep()
  return split(sql, answer.tree)
}

/** The statement with $1, $2 … for its constants; as it is where it cannot be parsed. */
export function normalize(sql: string): string {
  const module = current
  if (module === undefined || sql.includes('\0')) return sql
  const disguised = disguiseLaterWords(sql)
  try {
    const answer = normalizedBy(module, disguised?.sql ?? sql)
    if (answer === undefined) return sql
    return disguised?.reveal(answer) ?? answer
  } catch {
    // Nested too deeply: the instance may answer wrongly from now on.
    void replace()
    return sql
  }
}

/** In the library's result: whether it failed, and its text. */
const FAILED_AT = 0
const TEXT_AT = 28

function normalizedBy(module: Grammar, sql: string): string | undefined {
  const bytes = Buffer.from(`${sql}\0`)
  const text = module._malloc(bytes.length)
  module.HEAPU8.set(bytes, text)
  const result = module._wasm_normalize_query(text)
  module._free(text)
  if (result === 0) return undefined
  const words = new Uint32Array(module.HEAPU8.buffer, result >>> 0)
  const answer = words[FAILED_AT / 4] === 0 ? module.UTF8ToString(words[TEXT_AT / 4]!) : undefined
  module._wasm_free_detailed_result(result)
  return answer
}

function split(sql: string, { stmts: statements = [] }: Tree): ParsedStatement[] {
  if (statements.length === 1) {
    const only = statements[0]!
    if (only.stmt_location === undefined && only.stmt_len === undefined)
      return [{ node: only.stmt!, text: sql, location: 0 }]
  }
  const bytes = Buffer.from(sql)
  return statements.map((statement) => {
    const from = statement.stmt_location ?? 0
    const length = statement.stmt_len ?? 0
    const text = bytes.toString('utf8', from, length === 0 ? bytes.length : from + length)
    return { node: statement.stmt!, text: text.trimStart(), location: from }
  })
}

/** libpg-query gives no SQLSTATE: the grammar's own errors that are not 42601. */
const CODES: readonly (readonly [RegExp, string])[] = [
  [/^stack depth limit exceeded/, '54001'],
  [/^out of memory/, '53200'],
  [/^frame (start|end)/, '42P20'],
  [/^role name .* is reserved|cannot be used as a role name here/, '42939'],
  [/^column number must be in range|^precision for type/, '22023'],
  [/constraints cannot be marked|^aggregates cannot have output arguments/, '0A000'],
  [/^invalid byte sequence/, '22021'],
  [/unsafe use of|nonstandard use/, '22P06'],
  [/not supported|not yet implemented|is not implemented/, '0A000'],
  [/^value .* out of range|^integer out of range/, '22003'],
]

function syntaxError(failure: Failure, sql: string): SqlError {
  if (failure.isJunk) return sqlError('42601', failure.message, { position: failure.position })
  const code = failure.message.startsWith('syntax error')
    ? '42601'
    : (CODES.find(([pattern]) => pattern.test(failure.message))?.[1] ?? '42601')
  const { message, position } = failure
  // Version 15 gives no place for this one.
  if (position <= 0 || message.startsWith('WITH TIES cannot')) return sqlError(code, message)
  if (message !== 'invalid Unicode escape') return sqlError(code, message, { position })
  // In E'…' a backslash and u or U stand at the place, in U&'…' the digits or a plus follow.
  const inE = /^\\[uU]/.test([...sql].slice(position - 1, position + 1).join(''))
  const hint = `Unicode escapes must be ${inE ? '\\uXXXX or \\UXXXXXXXX' : '\\XXXX or \\+XXXXXX'}.`
  return sqlError(inE ? '22025' : '42601', message, { position, hint })
}

/** The tag of a tree node: 'SelectStmt', 'A_Const' … */
export const tagOf = (node: Node): string => {
  for (const tag in node) return tag
  return ''
}
