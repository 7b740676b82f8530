/**
 * From the text of a PL/pgSQL body to its tree (PostgreSQL 15 manual, chapter 43), by recursive descent.
 *
 * libpg-query has a parser of its own for this, which cannot serve: it looks names up while it reads, without a catalog, so that
 * `r orders%ROWTYPE; … r.total := 0` is an error to it; it says no place of an error; and it takes a whole CREATE FUNCTION only.
 * The SQL inside a body is read by PostgreSQL's own grammar, from the texts that are cut out here.
 */
import { notSupported } from '../../types/error.ts'
import { readDeclarations, readScroll } from './declare.ts'
import { Reader } from './reader.ts'
import {
  type Block,
  type Body,
  type CursorArguments,
  type FetchDirection,
  type Fragment,
  type Handler,
  type Into,
  type Name,
  RAISE_OPTIONS,
  type RaiseLevel,
  type RaiseOption,
  type Statement,
} from './tree.ts'

export function parseBody(source: string): Body {
  const r = new Reader(source)
  let conflict: Body['conflict']
  let printsParameters: boolean | undefined
  while (r.accept('#')) {
    const option = r.identifier()
    const value = r.identifier()
    if (option === 'variable_conflict' && /^(error|use_variable|use_column)$/.test(value))
      conflict = value as Body['conflict']
    else if (option === 'print_strict_params') printsParameters = value === 'on'
    else if (option !== 'option' || value !== 'dump') throw r.unexpected()
  }
  const label = readLabel(r)
  const block = readBlock(r, label)
  r.accept(';')
  if (r.peek().kind !== 'end') throw r.unexpected()
  return { block, conflict, printsParameters, source }
}

function readLabel(r: Reader): string | undefined {
  if (!r.accept('<<')) return undefined
  const label = r.identifier()
  r.expect('>>')
  return label
}

/** The label behind END, which must be the one before. */
function readEndLabel(r: Reader, label: string | undefined): void {
  if (!r.isName) return
  const { start } = r.peek()
  const end = r.identifier()
  if (label === undefined) throw r.error(`end label "${end}" specified for unlabeled block`, start)
  if (end !== label) throw r.error(`end label "${end}" differs from block's label "${label}"`, start)
}

function readBlock(r: Reader, label: string | undefined): Block {
  const declarations = r.accept('declare') ? readDeclarations(r) : []
  const line = r.line
  r.expect('begin')
  const body = readStatements(r, ['end', 'exception'])
  let handlers: Handler[] | undefined
  if (r.accept('exception')) {
    handlers = []
    while (r.is('when')) handlers.push(readHandler(r))
    if (handlers.length === 0) throw r.unexpected()
  }
  r.expect('end')
  readEndLabel(r, label)
  return { kind: 'block', line, label, declarations, body, handlers }
}

function readHandler(r: Reader): Handler {
  const line = r.line
  r.expect('when')
  const conditions: { name?: string; code?: string; at: number }[] = []
  do {
    const at = r.peek().start
    const name = r.identifier()
    if (name !== 'sqlstate') {
      conditions.push({ name, at })
      continue
    }
    const code = r.take()
    if (code.kind !== 'string' || !/^[0-9A-Z]{5}$/.test(code.text)) throw r.error('invalid SQLSTATE code', code.start)
    conditions.push({ code: code.text, at })
  } while (r.accept('or'))
  r.expect('then')
  return { line, conditions, body: readStatements(r, ['when', 'end']) }
}

function readStatements(r: Reader, ends: readonly string[]): Statement[] {
  const statements: Statement[] = []
  while (!ends.some((end) => r.is(end)) || isAssignment(r)) {
    if (r.peek().kind === 'end') throw r.unexpected()
    statements.push(readStatement(r))
  }
  return statements
}

type Of<K extends Statement['kind']> = Extract<Statement, { kind: K }>

const READERS: Readonly<Record<string, (r: Reader, line: number, at: number) => Statement>> = {
  if: readIf,
  case: readCase,
  exit: readExit,
  continue: readExit,
  return: readReturn,
  raise: readRaise,
  assert: readAssert,
  perform: readPerform,
  execute: readExecute,
  get: readDiagnostics,
  open: readOpen,
  fetch: readFetch,
  move: readFetch,
  close: readClose,
  commit: readTransactionEnd,
  rollback: readTransactionEnd,
}

function readStatement(r: Reader): Statement {
  const line = r.line
  const first = r.peek()
  const label = readLabel(r)
  if (r.is('begin') || r.is('declare')) {
    const block = readBlock(r, label)
    r.expect(';')
    return block
  }
  if (r.accept('loop')) return { kind: 'loop', line, label, body: readLoopBody(r, label) }
  if (r.accept('while')) {
    const condition = r.fragment(['loop'])
    r.expect('loop')
    return { kind: 'while', line, label, condition, body: readLoopBody(r, label) }
  }
  if (r.accept('for')) return readFor(r, line, label)
  if (r.accept('foreach')) return readForeach(r, line, label)
  if (label !== undefined) throw r.unexpected()
  if (isAssignment(r)) return readAssignment(r, line)
  if (r.accept('null')) {
    r.expect(';')
    return { kind: 'null', line }
  }
  const reader = first.kind === 'word' && Object.hasOwn(READERS, first.text) ? READERS[first.text] : undefined
  if (reader !== undefined) return reader(r, line, first.start)
  return readSql(r, line)
}

// ── Assignment ─────────────────────────────────────────────────────────────────────────────────────────────────

/** A name, perhaps with fields and subscripts, and then := or =. */
function isAssignment(r: Reader): boolean {
  const first = r.peek()
  if (first.kind !== 'word' && first.kind !== 'quoted' && first.kind !== 'parameter') return false
  let ahead = 1
  for (let depth = 0; ; ahead++) {
    const token = r.peek(ahead)
    if (token.kind === 'end' || (token.kind === 'operator' && token.text === ';')) return false
    if (depth > 0 || r.is('[', ahead)) {
      depth += r.is('[', ahead) ? 1 : r.is(']', ahead) ? -1 : 0
      continue
    }
    if (r.is(':=', ahead) || r.is('=', ahead)) return true
    if (!r.is('.', ahead) || !['word', 'quoted'].includes(r.peek(ahead + 1).kind)) return false
    ahead++
  }
}

function readAssignment(r: Reader, line: number): Statement {
  const first = r.peek().start
  const target = r.name()
  const from = r.peek().start
  if (!r.is(':=') && !r.is('=')) r.skip([':=', '='], 'expression', ':=')
  const subscripts = r.source.slice(from, r.peek().start).trim()
  r.take()
  const value = r.fragment([';'])
  r.expect(';')
  const whole = { text: r.source.slice(first, value.at + value.text.length), before: value.at - first }
  return { kind: 'assign', line, target, subscripts, value: { ...value, kind: 'assignment', whole } }
}

// ── Branches ───────────────────────────────────────────────────────────────────────────────────────────────────

function readIf(r: Reader, line: number): Of<'if'> {
  const branches: { condition: Fragment; line: number; body: readonly Statement[] }[] = []
  let otherwise: readonly Statement[] | undefined
  do {
    const at = r.line
    r.take()
    const condition = r.fragment(['then'])
    r.expect('then')
    branches.push({ condition, line: at, body: readStatements(r, ['elsif', 'elseif', 'else', 'end']) })
  } while (r.is('elsif') || r.is('elseif'))
  if (r.accept('else')) otherwise = readStatements(r, ['end'])
  r.expect('end', 'if', ';')
  return { kind: 'if', line, branches, otherwise }
}

function readCase(r: Reader, line: number): Of<'case'> {
  r.expect('case')
  const value = r.is('when') ? undefined : r.fragment(['when'])
  const branches: { when: readonly Fragment[]; line: number; body: readonly Statement[] }[] = []
  while (r.is('when')) {
    const at = r.line
    r.take()
    const when = value === undefined ? [r.fragment(['then'])] : readList(r, ['then'])
    r.expect('then')
    branches.push({ when, line: at, body: readStatements(r, ['when', 'else', 'end']) })
  }
  const otherwise = r.accept('else') ? readStatements(r, ['end']) : undefined
  r.expect('end', 'case', ';')
  return { kind: 'case', line, value, branches, otherwise }
}

/** Expressions with commas between them. */
function readList(r: Reader, ends: readonly string[]): Fragment[] {
  const list: Fragment[] = []
  do list.push(r.fragment([...ends, ','], 'expression', ends[0]!))
  while (r.accept(','))
  return list
}

// ── Loops ──────────────────────────────────────────────────────────────────────────────────────────────────────

function readLoopBody(r: Reader, label: string | undefined): Statement[] {
  const body = readStatements(r, ['end'])
  r.expect('end', 'loop')
  readEndLabel(r, label)
  r.expect(';')
  return body
}

function readNames(r: Reader): Name[] {
  const names = [r.name()]
  while (r.accept(',')) names.push(r.name())
  return names
}

function readFor(r: Reader, line: number, label: string | undefined): Statement {
  const targets = readNames(r)
  r.expect('in')
  if (r.accept('execute')) {
    const text = r.fragment(['using', 'loop'], 'expression', 'loop')
    const using = r.accept('using') ? readList(r, ['loop']) : []
    r.expect('loop')
    return { kind: 'for-execute', line, label, targets, text, using, body: readLoopBody(r, label) }
  }
  const reverse = r.accept('reverse')
  const cursor =
    r.isName && !['select', 'with', 'explain', 'values'].some((word) => r.is(word)) ? cursorAhead(r) : undefined
  const first = r.fragment(['..', 'loop'], reverse ? 'expression' : 'statement', 'loop')
  if (r.accept('..')) {
    const from: Fragment = { ...first, kind: 'expression' }
    const to = r.fragment(['by', 'loop'], 'expression', 'loop')
    const by = r.accept('by') ? r.fragment(['loop']) : undefined
    r.expect('loop')
    if (targets.length > 1) throw r.error('integer FOR loop must have only one target variable', targets[1]!.at)
    return {
      kind: 'for-integer',
      line,
      label,
      variable: targets[0]!,
      reverse,
      from,
      to,
      by,
      body: readLoopBody(r, label),
    }
  }
  if (reverse) throw r.error('cannot specify REVERSE in query FOR loop', first.at)
  r.expect('loop')
  return {
    kind: 'for-query',
    line,
    label,
    targets,
    query: first,
    cursor: cursor?.name,
    arguments: cursor?.arguments,
    body: readLoopBody(r, label),
  }
}

/** `c LOOP` or `c(…) LOOP`, as a cursor is written; takes nothing. */
function cursorAhead(r: Reader): { readonly name: Name; readonly arguments: CursorArguments | undefined } | undefined {
  const length = r.is('.', 1) ? 3 : 1
  const name: Name = { path: length === 1 ? [r.peek().text] : [r.peek().text, r.peek(2).text], at: r.peek().start }
  if (r.is('loop', length)) return { name, arguments: undefined }
  if (!r.is('(', length)) return undefined
  const inner = new Reader(r.source.slice(0, endOfParentheses(r, length)))
  while (inner.peek().start < r.peek(length).start) inner.take()
  return { name, arguments: readArguments(inner) }
}
function endOfParentheses(r: Reader, from: number): number {
  let depth = 0
  for (let ahead = from; ; ahead++) {
    const token = r.peek(ahead)
    if (token.kind === 'end') return token.end
    depth += r.is('(', ahead) ? 1 : r.is(')', ahead) ? -1 : 0
    if (depth === 0) return token.end
  }
}

function readArguments(r: Reader): CursorArguments {
  const at = r.peek().start
  r.expect('(')
  const values: { name: string | undefined; value: Fragment }[] = []
  if (!r.is(')'))
    do {
      const isNamed = r.isName && (r.is(':=', 1) || r.is('=>', 1))
      const name = isNamed ? r.identifier() : undefined
      if (isNamed) r.take()
      values.push({ name, value: r.fragment([',', ')'], 'expression', ')') })
    } while (r.accept(','))
  r.expect(')')
  return { values, at }
}

function readForeach(r: Reader, line: number, label: string | undefined): Statement {
  const targets = readNames(r)
  let slice = 0
  if (r.accept('slice')) {
    const count = r.take()
    if (count.kind !== 'number') throw r.unexpected(count)
    slice = Number(count.text)
  }
  r.expect('in', 'array')
  const array = r.fragment(['loop'])
  r.expect('loop')
  return { kind: 'foreach', line, label, targets, slice, array, body: readLoopBody(r, label) }
}

function readExit(r: Reader, line: number): Of<'exit' | 'continue'> {
  const kind = r.take().text as 'exit' | 'continue'
  const at = r.peek().start
  const label = r.isName && !r.is('when') ? r.identifier() : undefined
  const condition = r.accept('when') ? r.fragment([';']) : undefined
  r.expect(';')
  return { kind, line, label, at, condition }
}

// ── Results ────────────────────────────────────────────────────────────────────────────────────────────────────

function readReturn(r: Reader, line: number): Statement {
  r.take()
  const at = r.peek().start
  if (r.accept('next')) {
    const value = r.is(';') ? undefined : r.fragment([';'])
    r.expect(';')
    return { kind: 'return-next', line, value, at }
  }
  if (r.accept('query')) {
    if (r.accept('execute')) {
      const text = r.fragment(['using', ';'], 'expression', ';')
      const using = r.accept('using') ? readList(r, [';']) : []
      r.expect(';')
      return { kind: 'return-execute', line, text, using, at }
    }
    const query = r.fragment([';'], 'statement')
    r.expect(';')
    return { kind: 'return-query', line, query, at }
  }
  const value = r.is(';') ? undefined : r.fragment([';'])
  r.expect(';')
  return { kind: 'return', line, value, at }
}

// ── RAISE, ASSERT, GET DIAGNOSTICS ─────────────────────────────────────────────────────────────────────────────

const LEVELS: ReadonlySet<string> = new Set(['debug', 'log', 'info', 'notice', 'warning', 'exception'])

function readRaise(r: Reader, line: number): Statement {
  r.take()
  const level = LEVELS.has(r.peek().text) && r.peek().kind === 'word' ? (r.take().text as RaiseLevel) : 'exception'
  let message: string | undefined
  let condition: string | undefined
  let parameters: Fragment[] = []
  if (r.peek().kind === 'string') {
    message = r.take().text
    if (r.accept(',')) parameters = readList(r, ['using', ';'])
    const places = message.replaceAll('%%', '').split('%').length - 1
    if (places < parameters.length) throw r.near('too many parameters specified for RAISE', line)
    if (places > parameters.length) throw r.near('too few parameters specified for RAISE', line)
  } else if (r.accept('sqlstate')) {
    const code = r.take()
    if (code.kind !== 'string' || !/^[0-9A-Z]{5}$/.test(code.text)) throw r.error('invalid SQLSTATE code', code.start)
    condition = code.text
  } else if (r.isName && !r.is('using')) condition = r.identifier()
  const options: { name: RaiseOption; value: Fragment }[] = []
  if (r.accept('using'))
    do {
      const at = r.peek()
      const name = r.identifier() as RaiseOption
      if (!RAISE_OPTIONS.includes(name)) throw r.error('unrecognized RAISE statement option', at.start)
      if (!r.accept('=')) r.expect(':=')
      options.push({ name, value: r.fragment([',', ';'], 'expression', ';') })
    } while (r.accept(','))
  r.expect(';')
  return { kind: 'raise', line, level, message, parameters, condition, options }
}

function readAssert(r: Reader, line: number): Statement {
  r.take()
  const condition = r.fragment([',', ';'], 'expression', ';')
  const message = r.accept(',') ? r.fragment([';']) : undefined
  r.expect(';')
  return { kind: 'assert', line, condition, message }
}

const CURRENT_ITEMS: ReadonlySet<string> = new Set(['row_count', 'pg_context'])
const STACKED_ITEMS: ReadonlySet<string> = new Set([
  ...['pg_exception_context', 'pg_exception_detail', 'pg_exception_hint', 'returned_sqlstate', 'column_name'],
  ...['constraint_name', 'pg_datatype_name', 'message_text', 'table_name', 'schema_name', 'pg_context'],
])

function readDiagnostics(r: Reader, line: number): Statement {
  r.take()
  const stacked = r.accept('stacked')
  if (!stacked) r.accept('current')
  r.expect('diagnostics')
  const items: { target: Name; item: string }[] = []
  do {
    const target = r.name()
    if (!r.accept(':=')) r.expect('=')
    const { start } = r.peek()
    const item = r.identifier()
    if (!CURRENT_ITEMS.has(item) && !STACKED_ITEMS.has(item)) throw r.error('unrecognized GET DIAGNOSTICS item', start)
    if (!(stacked ? STACKED_ITEMS : CURRENT_ITEMS).has(item)) {
      const command = `GET ${stacked ? 'STACKED' : 'CURRENT'} DIAGNOSTICS`
      throw r.error(`diagnostics item ${item.toUpperCase()} is not allowed in ${command}`, start)
    }
    items.push({ target, item })
  } while (r.accept(','))
  r.expect(';')
  return { kind: 'diagnostics', line, stacked, items }
}

// ── SQL ────────────────────────────────────────────────────────────────────────────────────────────────────────

function readInto(r: Reader): Into {
  const strict = r.accept('strict')
  return { strict, targets: readNames(r) }
}

/** PERFORM is SELECT whose rows are of no interest. */
function readPerform(r: Reader, line: number): Statement {
  r.take()
  const query = r.fragment([';'], 'statement')
  r.expect(';')
  return { kind: 'perform', line, query: { ...query, text: `SELECT ${query.text}`, at: query.at - 'SELECT '.length } }
}

function readExecute(r: Reader, line: number): Statement {
  r.take()
  const text = r.fragment(['into', 'using', ';'], 'expression', ';')
  let into: Into | undefined
  let using: readonly Fragment[] | undefined
  while (!r.is(';')) {
    if (into === undefined && r.accept('into')) into = readInto(r)
    else if (using === undefined && r.accept('using')) using = readList(r, ['into', ';'])
    else throw r.unexpected()
  }
  r.expect(';')
  return { kind: 'execute', line, text, into, using: using ?? [] }
}

/** Any other statement is SQL, in which INTO names variables but after INSERT and MERGE. Blanks take its place. */
function readSql(r: Reader, line: number): Statement {
  const first = r.peek()
  if (!r.isName && !r.is('(')) throw r.unexpected()
  let into: Into | undefined
  let text = ''
  let from = first.start
  let end = first.start
  let before = ''
  let depth = 0
  let atomic = 0
  while (!r.is(';') || depth > 0 || atomic > 0) {
    const token = r.peek()
    if (token.kind === 'end') {
      if (depth > 0) throw r.error('mismatched parentheses', token.start)
      throw r.unexpected()
    }
    if (r.is('into') && before !== 'insert' && before !== 'merge' && first.text !== 'import' && atomic === 0) {
      if (into !== undefined) throw r.error('INTO specified more than once', token.start)
      text += r.source.slice(from, token.start)
      r.take()
      into = readInto(r)
      from = r.peek().start
      text += ' '.repeat(from - token.start)
      before = ''
      continue
    }
    if (token.kind === 'operator') depth += token.text === '(' ? 1 : token.text === ')' ? -1 : 0
    // CREATE FUNCTION … BEGIN ATOMIC …; … END has semicolons of its own.
    if (first.text === 'create' && token.kind === 'word') {
      if (token.text === 'atomic' && before === 'begin') atomic++
      else if (token.text === 'case' && atomic > 0) atomic++
      else if (token.text === 'end' && atomic > 0) atomic--
    }
    // After a dot a word is a field's name, not a keyword.
    before = before !== '.' && (token.kind === 'word' || r.is('.')) ? token.text : ''
    end = token.end
    r.take()
  }
  text += r.source.slice(from, Math.max(from, end))
  r.expect(';')
  return { kind: 'sql', line, query: { text: text.trimEnd(), at: first.start, kind: 'statement' }, into }
}

function readTransactionEnd(r: Reader, line: number): Statement {
  const kind = r.take().text as 'commit' | 'rollback'
  if (r.is('prepared') || r.is('to'))
    throw notSupported(`${kind.toUpperCase()} ${r.peek().text.toUpperCase()} in PL/pgSQL`)
  const chain = r.accept('and', 'chain')
  if (!chain) r.accept('and', 'no', 'chain')
  r.expect(';')
  return { kind, line, chain }
}

// ── Cursors ────────────────────────────────────────────────────────────────────────────────────────────────────

function readOpen(r: Reader, line: number): Statement {
  r.take()
  const cursor = r.name()
  const scroll = readScroll(r)
  const given = r.is('(') ? readArguments(r) : undefined
  let query: Fragment | undefined
  let text: Fragment | undefined
  let using: readonly Fragment[] = []
  if (r.accept('for')) {
    if (r.accept('execute')) {
      text = r.fragment(['using', ';'], 'expression', ';')
      if (r.accept('using')) using = readList(r, [';'])
    } else query = r.fragment([';'], 'statement')
  }
  r.expect(';')
  return { kind: 'open', line, cursor, scroll, arguments: given, query, text, using }
}

function readFetch(r: Reader, line: number): Statement {
  const isMove = r.take().text === 'move'
  const direction = readDirection(r, isMove)
  const cursor = r.name()
  if (!isMove) r.expect('into')
  const into = isMove ? undefined : readInto(r)
  r.expect(';')
  return { kind: 'fetch', line, cursor, direction, into }
}

function readDirection(r: Reader, isMove: boolean): FetchDirection {
  const { start, text } = r.peek()
  const simple: Readonly<Record<string, FetchDirection>> = {
    next: { kind: 'relative', count: 1 },
    prior: { kind: 'relative', count: -1 },
    first: { kind: 'absolute', count: 1 },
    last: { kind: 'absolute', count: -1 },
  }
  // A cursor may bear such a name.
  const isCursor = (): boolean =>
    (r.isName || r.peek().kind === 'parameter') && r.is(isMove ? ';' : 'into', r.is('.', 1) ? 3 : 1)
  let direction: FetchDirection = { kind: 'relative', count: 1 }
  if (isCursor()) return direction
  if (Object.hasOwn(simple, text)) {
    r.take()
    direction = simple[text]!
  } else if (r.accept('absolute'))
    direction = { kind: 'absolute', count: r.fragment(['from', 'in'], 'expression', 'from') }
  else if (r.accept('relative'))
    direction = { kind: 'relative', count: r.fragment(['from', 'in'], 'expression', 'from') }
  else if (r.accept('all')) direction = { kind: 'forward', count: 'all' }
  else if (r.is('forward') || r.is('backward')) {
    const kind = r.take().text as 'forward' | 'backward'
    if (r.accept('all')) direction = { kind, count: 'all' }
    else if (r.is('from') || r.is('in') || isCursor()) direction = { kind, count: 1 }
    else direction = { kind, count: r.fragment(['from', 'in'], 'expression', 'from') }
  } else if (!r.is('from') && !r.is('in'))
    direction = { kind: 'forward', count: r.fragment(['from', 'in'], 'expression', 'from') }
  if (!r.accept('from')) r.accept('in')
  const isOne = direction.kind !== 'forward' && direction.kind !== 'backward' ? true : direction.count === 1
  if (!isMove && !isOne) throw r.error('FETCH statement cannot return multiple rows', start)
  return direction
}

function readClose(r: Reader, line: number): Statement {
  r.take()
  const cursor = r.name()
  r.expect(';')
  return { kind: 'close', line, cursor }
}
