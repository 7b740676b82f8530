/**
 * Writing parts of a kept text anew (kept-texts.ts): a name, a literal, or what the text had left to the catalog. Nothing here is
 * trusted: whoever edits a text binds it again and compares.
 *
 *     select *, v, f(1) from t    →    select t.a, t.b, g.v, f((1)::pg_catalog."numeric") from t
 */
import type { MeantColumn, Mention, Sense } from '../binder/binder.ts'
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import { quoteIdentifier, quoteQualified } from '../catalog/names.ts'
import { parameterNames } from '../catalog/print/routine-text.ts'
import { SqlError } from '../types/error.ts'
import { foldName } from '../types/text/string-types.ts'
import { type Token, tokensOf } from '../types/text/tokens.js'

export interface Name {
  readonly schema: string | undefined
  readonly name: string
}
/** With its place in the text in UTF-16 units; negative where it has none. */
export type Placed<T> = T & { readonly at: number }
/** A mention, with the schema and name that its object had then. */
export type Named = Placed<Mention & Name>

export interface Edit {
  readonly from: number
  readonly to: number
  readonly text: string
}

export const wordsOf = (text: string): Token[] =>
  [...tokensOf(text)].filter((token) => token.text.trim() !== '' && !token.text.startsWith('--'))

/** Of edits that overlap, or are the same, one is made. */
export function edited(text: string, edits: readonly Edit[]): string {
  const distinct = new Map(edits.map((edit) => [`${edit.from} ${edit.to} ${edit.text}`, edit]))
  let result = text
  let done = text.length
  for (const edit of [...distinct.values()].sort((a, b) => b.from - a.from || b.to - a.to)) {
    if (edit.to > done) continue
    result = apart(apart(result.slice(0, edit.from), edit.text), result.slice(edit.to))
    done = edit.from
  }
  return result
}

const WORD_PART = /[\w$\u0080-\uffff]/
/** Only its quotes may have parted a name from the word beside it. */
const apart = (left: string, right: string): string =>
  WORD_PART.test(left.slice(-1)) && WORD_PART.test(right.charAt(0)) ? `${left} ${right}` : left + right

/** These bind otherwise inside OPERATOR(). */
const OWN_PRECEDENCE = new Set(['+', '-', '*', '/', '%', '^', '<', '>', '=', '<=', '>=', '<>'])

const spelled = ({ text, kind }: Token): string | undefined =>
  kind === 'word' ? foldName(text) : text.startsWith('"') ? text.slice(1, -1).replaceAll('""', '"') : undefined
const endOf = (token: Token): number => token.at + token.text.length
const inserted = (at: number, text: string): Edit => ({ from: at, to: at, text })

/** The first and last token of the dotted name that begins there. */
function dottedAt(tokens: readonly Token[], place: number): readonly [number, number] | undefined {
  const first = tokens.findIndex(({ at }) => at === place)
  if (first < 0) return undefined
  let last = first
  while (tokens[last + 1]?.text === '.' && tokens[last + 2] !== undefined) last += 2
  return [first, last]
}

/** undefined: something else stands there than the name. */
export function nameEdit(text: string, tokens: readonly Token[], was: Named, now: Name): Edit | undefined {
  if (was.isString === true) return literalEdit(text, was.at, now.name)[0]
  const dotted = dottedAt(tokens, was.at)
  if (dotted === undefined) return undefined
  const [first, last] = dotted
  const put = (token: Token | undefined, written: string, from = token?.at): Edit | undefined =>
    token && { from: from!, to: endOf(token), text: written }
  const isName = (token: Token): boolean => spelled(token) === was.name
  const whole = quoteQualified(now.schema, now.name)
  switch (was.kind) {
    case 'routine':
      return put(tokens[first], whole)
    case 'column':
      return put(tokens.slice(was.isLast === true ? last : first).find(isName), whole)
    case 'regclass':
      return tokens[first]!.text.startsWith("'") ? put(tokens[first], `'${whole.replaceAll("'", "''")}'`) : undefined
    case 'key':
      return put(tokens.slice(first + 2).find(isName), whole)
    case 'operator': {
      if (spelled(tokens[first]!) === 'operator')
        return put(
          tokens.slice(first).find((token) => token.text === ')'),
          inSchema(now),
          was.at,
        )
      return now.schema === undefined || OWN_PRECEDENCE.has(was.name) || !text.startsWith(was.name, was.at)
        ? undefined
        : { from: was.at, to: was.at + was.name.length, text: ` ${inSchema(now)} ` }
    }
    case 'function': {
      if (!isName(tokens[last]!)) return undefined
      if (tokens[last + 1]?.text === '(') return put(tokens[last], whole, was.at)
      // `person.full_name` has no place for a schema.
      const row = text.slice(was.at, tokens[last]!.at)
      const isInner = tokens[last + 1]?.text === ')' && tokens[last + 2]?.text === '.'
      return first < last && !isInner && now.schema !== undefined
        ? put(tokens[last], `${whole}(${row}*)`, was.at)
        : undefined
    }
    case 'type':
      return isName(tokens[last]!) ? put(tokens[last], whole, was.at) : undefined
    case 'relation': {
      // Where columns are called by the table's name, that stays as its alias.
      const isCalled = tokens.some((token, i) => isName(token) && tokens[i - 1]?.text !== '.')
      const alias =
        now.name !== was.name && was.isAliased !== true && isCalled ? ` AS ${quoteIdentifier(was.name)}` : ''
      return put(tokens[last], whole + alias, was.at)
    }
  }
}

const inSchema = ({ schema = 'pg_catalog', name }: Name): string => `OPERATOR(${quoteIdentifier(schema)}.${name})`
/** How far a right operand's end is looked for. */
const OPERAND_TOKENS_MAX = 64

/**
 * Schemas for the operators that `nameEdit` leaves alone: without one a dump compares `citext` as text. The right operand gets
 * parentheses where the grammar would otherwise build another tree.
 */
export function operatorEdits(text: string, names: readonly Named[], treeOf: (text: string) => unknown): Edit[] {
  const isWritten = ({ name, at }: Named): boolean =>
    text.startsWith(name, at) || (name === '<>' && text.startsWith('!=', at))
  const operators = names.filter(
    (each) => each.kind === 'operator' && OWN_PRECEDENCE.has(each.name) && each.at >= 0 && isWritten(each),
  )
  if (operators.every(({ schema }) => schema === undefined)) return []
  const shapeOf = (edits: readonly Edit[]): string | undefined => {
    try {
      return JSON.stringify(treeOf(edited(text, edits)), withoutPlaces)
    } catch (error) {
      if (error instanceof SqlError && error.code === '42601') return undefined
      throw error
    }
  }
  const meant = shapeOf([])
  const ends = wordsOf(text).map(endOf)
  const edits: Edit[] = []
  for (const each of operators.sort((a, b) => b.at - a.at)) {
    // One sign may stand for the operators of a row's fields.
    if (each.schema === undefined || operators.some(({ at, schema }) => at === each.at && schema !== each.schema))
      continue
    const sign = { from: each.at, to: each.at + each.name.length }
    const enclosed = ends
      .filter((end) => end > sign.to)
      .slice(0, OPERAND_TOKENS_MAX)
      .map((end) => [{ ...sign, text: ` ${inSchema(each)} (` }, inserted(end, ')')])
    const wordings = [[{ ...sign, text: ` ${inSchema(each)} ` }], ...enclosed]
    edits.push(...(wordings.find((more) => shapeOf([...edits, ...more]) === meant) ?? []))
  }
  return edits
}

/** Of a parse tree, and without the schemas of operators. */
function withoutPlaces(key: string, value: unknown): unknown {
  if (/location|_start$|_end$|^stmt_len$/.test(key)) return undefined
  return (key === 'name' || key === 'operName') && Array.isArray(value) ? value.at(-1) : value
}

/** A string may go on in a later line, with comments between. */
const GAP = /'[ \t\f]*(?:--[^\n\r]*)?[\n\r](?:\s|--[^\n\r]*[\n\r])*'/.source
const UESCAPE = /\s*[uU][eE][sS][cC][aA][pP][eE]\s*'.'/.source
/** In any of its quotes. */
const STRING = new RegExp(
  String.raw`[eE]'(?:[^'\\]|\\.|''|${GAP})*'|(?:[uU]&)?'(?:[^']|''|${GAP})*'(?:${UESCAPE})?|(\$[^$\s]*\$).*?\1`,
  'sy',
)

export function literalEdit(text: string, at: number, value: string): Edit[] {
  STRING.lastIndex = at
  if (at < 0 || !STRING.test(text)) return []
  const quoted = `'${value.replaceAll("'", "''").replaceAll('\\', '\\\\')}'`
  return [{ from: at, to: STRING.lastIndex, text: value.includes('\\') ? ` E${quoted}` : quoted }]
}

/** `*` as its columns, a bare name with its table's, or with `routine` where it is a parameter. */
export function columnEdits(
  tokens: readonly Token[],
  { kind, at, columns }: Placed<Extract<Sense, { columns: unknown }>>,
  routine: string | undefined,
  nameNow = (column: MeantColumn): string => column.name,
): Edit[] {
  const dotted = dottedAt(tokens, at)
  if (dotted === undefined) return []
  const [first, last] = dotted
  const prefix = (alias: string | undefined): string => (alias ? `${quoteIdentifier(alias)}.` : '')
  if (kind === 'reference') {
    const { source, alias, number } = columns[0]!
    return first < last || number === 0 ? [] : [inserted(at, prefix(source === 'param' ? routine : alias))]
  }
  const written = tokens.slice(first, last).map(({ text }) => text)
  const list = columns.map((column) => {
    const title = nameNow(column) === column.name ? '' : ` AS ${quoteIdentifier(column.name)}`
    return (written.join('') || prefix(column.alias)) + quoteIdentifier(nameNow(column)) + title
  })
  // Nothing need stand between `*` and the words around it.
  const to = endOf(tokens[last]!)
  const before = tokens[first - 1]?.kind === 'word' && endOf(tokens[first - 1]!) === at ? ' ' : ''
  const after = tokens[last + 1]?.kind === 'word' && tokens[last + 1]!.at === to ? ' ' : ''
  return [{ from: at, to, text: before + list.join(', ') + after }]
}

const AFTER_TARGET = new Set(
  ', ; ) ] end from where group having window order limit offset fetch for union intersect except on returning'.split(
    ' ',
  ),
)

/** `AS name` behind the output expression that begins there. */
export function titleEdit(tokens: readonly Token[], at: number, name: string): Edit[] {
  const first = tokens.findIndex((token) => token.at === at)
  if (first < 0) return []
  let last = first
  for (let depth = 0, i = first; i < tokens.length; last = i++) {
    const before = tokens[i - 1]?.text.toLowerCase()
    const word = before === '.' || before === 'within' ? '' : tokens[i]!.text.toLowerCase()
    if (depth === 0 && AFTER_TARGET.has(word)) break
    if (word === '(' || word === '[' || word === 'case') depth++
    else if (word === ')' || word === ']' || word === 'end') depth--
  }
  return [
    inserted(
      endOf(tokens[last]!),
      ` AS ${quoteIdentifier(name)}${tokens[last + 1]?.at === endOf(tokens[last]!) && tokens[last + 1]!.kind === 'word' ? ' ' : ''}`,
    ),
  ]
}

/** A call's arguments, cast to what the function takes. */
export function argumentEdits(catalog: Catalog, tokens: readonly Token[], at: number, row: FunctionRow): Edit[] {
  const last = dottedAt(tokens, at)?.[1]
  if (last === undefined || tokens[last + 1]?.text !== '(') return []
  return argumentsAt(tokens, last + 1).flatMap(([before, after], position) => {
    const [first, second, third] = tokens.slice(before + 1, Math.min(after, before + 4))
    const word = first?.kind === 'word' ? spelled(first) : undefined
    const isNamed = ['=>', ':='].includes(`${second?.text}${third?.text}`)
    const skipped = isNamed ? 3 : word === 'variadic' || word === 'distinct' || word === 'all' ? 1 : 0
    const place = isNamed ? parameterNames(row).indexOf(spelled(first!)) : position
    const isElement = row.variadic !== 0 && word !== 'variadic' && place >= row.argTypes.length - 1
    const taken = isElement ? row.variadic : row.argTypes[place]
    const type = taken === undefined ? undefined : catalog.typeRow(taken)
    if (type === undefined || type.kind === 'p') return []
    const name = quoteQualified(catalog.namespace(type.namespace)!.name, type.name)
    return [inserted(endOf(tokens[before + skipped]!), '('), inserted(tokens[after]!.at, `)::${name} `)]
  })
}

/** For each argument in the parentheses that open there, the tokens before and after it. */
function argumentsAt(tokens: readonly Token[], open: number): (readonly [number, number])[] {
  const spans: (readonly [number, number])[] = []
  let before = open
  let depth = 0
  for (let i = open + 1; i < tokens.length; i++) {
    const token = tokens[i]!
    const isEnd = token.text === ')' || (token.kind === 'word' && spelled(token) === 'order')
    if (depth === 0 && (isEnd || token.text === ',')) {
      spans.push([before, i])
      before = i
      if (isEnd) break
    } else if (token.text === '(' || token.text === '[') depth++
    else if (token.text === ')' || token.text === ']') depth--
  }
  return spans
}
