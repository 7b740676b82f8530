/** DECLARE: variables, constants, aliases and cursors (PostgreSQL 15 manual, 43.3 and 43.7). */
import type { Reader } from './reader.ts'
import { lineOf } from './scan.ts'
import type { Declaration, TypeText } from './tree.ts'

export function readDeclarations(r: Reader): Declaration[] {
  const declarations: Declaration[] = []
  while (!r.is('begin') && !r.is('<<')) {
    if (r.accept('declare')) continue
    declarations.push(readDeclaration(r))
  }
  return declarations
}

function readDeclaration(r: Reader): Declaration {
  const at = r.peek().start
  const place = { at, line: lineOf(r.source, at) }
  const name = r.identifier()
  if (r.accept('alias', 'for')) {
    const of = r.name()
    r.expect(';')
    return { kind: 'alias', name, ...place, of: of.path[0]!.startsWith('$') ? Number(of.path[0]!.slice(1)) : of }
  }
  const isCursor = (ahead: number): boolean =>
    r.is('cursor', ahead) && (r.is('(', ahead + 1) || r.is('for', ahead + 1) || r.is('is', ahead + 1))
  if (isCursor(0) || ((r.is('scroll') || r.is('no')) && (isCursor(1) || isCursor(2)))) {
    const scroll = readScroll(r)
    r.expect('cursor')
    const parameters: { name: string; at: number; type: TypeText }[] = []
    if (r.accept('(')) {
      do {
        const start = r.peek().start
        parameters.push({ name: r.identifier(), at: start, type: readType(r, [',', ')']) })
      } while (r.accept(','))
      r.expect(')')
    }
    if (!r.accept('is')) r.expect('for')
    const query = r.fragment([';'], 'statement')
    r.expect(';')
    return { kind: 'cursor', name, ...place, scroll, parameters, query }
  }
  const constant = r.accept('constant')
  const type = readType(r, [';', ':=', '=', 'default', 'not', 'collate'])
  const collation = r.accept('collate') ? r.name().path : undefined
  const { start } = r.peek()
  const notNull = r.accept('not')
  if (notNull) r.expect('null')
  const hasValue = r.accept(':=') || r.accept('=') || r.accept('default')
  const value = hasValue ? r.fragment([';']) : undefined
  r.expect(';')
  if (notNull && value === undefined)
    throw r.error(`variable "${name}" must have a default value, since it's declared NOT NULL`, start, '22004')
  return { kind: 'variable', name, ...place, type: { ...type, collation }, constant, notNull, value }
}

export function readScroll(r: Reader): boolean | undefined {
  if (r.accept('no', 'scroll')) return false
  return r.accept('scroll') ? true : undefined
}

/** A type up to one of these signs; `name%TYPE`, `name%ROWTYPE`. */
function readType(r: Reader, ends: readonly string[]): TypeText {
  const { start } = r.peek()
  if (r.isName || r.peek().kind === 'parameter') {
    let ahead = 1
    while (r.is('.', ahead)) ahead += 2
    if (r.is('%', ahead) && (r.is('type', ahead + 1) || r.is('rowtype', ahead + 1))) {
      const { path } = r.name()
      r.expect('%')
      const kind = r.take().text === 'type' ? 'like' : 'row'
      return { kind, text: path.join('.'), path, collation: undefined, at: start }
    }
  }
  if (ends.some((end) => r.is(end))) {
    throw r.is(';') ? r.error('missing data type declaration', start) : r.unexpected()
  }
  const { text } = r.fragment(ends, 'expression', ends[0]!)
  return { kind: 'type', text, path: [], collation: undefined, at: start }
}
