/**
 * Rewrites an expression or a query of MySQL so that it means the same here. The words of a query's clauses are copied; the
 * expressions between them are read with MySQL's precedence and written as `meanings.ts` says. (node-sql-parser's trees will not
 * do: they mix up AND and OR, and lose digits.)
 *
 * An unknown function or operation stays as written amid what is translated. The last resort, for unknown syntax or a translation
 * that the server refuses, is the whole text as written. Only what is known to mean something else throws.
 */
import { literal, quoted } from '../formats.ts'
import {
  alike,
  arithmetic,
  called,
  compared,
  differs,
  listed,
  only,
  refuse,
  rounded,
  stored,
  type Term,
  type Typed,
  term,
  text,
  truth,
  typedAs,
  UnknownMeaning,
} from './meanings.ts'
import { IN_QUOTES, unquoted, utf8 } from './statements.ts'
import { unescaped } from './values.ts'

/** By name in lower case. */
export type Columns = ReadonlyMap<string, Typed>
/** One way to write the source here. They come in lists, the most faithful first. */
export interface Reading {
  readonly sql: string
  /** Of a query, as far as they are known. */
  readonly columns: Columns
  /** Why its answers may differ from MySQL's. */
  readonly doubt: string | undefined
}

export const queryOf = (source: string, relations: ReadonlyMap<string, Columns>): Reading[] =>
  readingsOf(source, relations, ({ sql }) => sql)

/** A default or a generated value, for a column of this type. */
export const expressionOf = (source: string, columns: Columns, type: string): Reading[] =>
  readingsOf(source, new Map([['', columns]]), (value) => stored(value, typedAs(type)))

/** Never a doubtful one, which could turn away rows that MySQL takes. */
export function checkOf(source: string, columns: Columns): Reading[] {
  const best = readingsOf(source, new Map([['', columns]]), truth)[0]!
  if (best.doubt === undefined) return [best]
  throw new Error(`it ${best.doubt === AS_WRITTEN ? 'may mean something else here' : best.doubt}`)
}

function readingsOf(
  source: string,
  relations: ReadonlyMap<string, Columns>,
  write: (value: Term) => string,
): Reading[] {
  const decoded = utf8(source)
  const operator = /\^|\|\|/.exec(decoded.replaceAll(IN_QUOTES, "''"))?.[0]
  if (operator !== undefined) differs(operator)
  const written: Reading = { sql: decoded.replaceAll(IN_QUOTES, requoted), columns: new Map(), doubt: AS_WRITTEN }
  const translated = ifKnown(() => new Reader(decoded, relations).whole(write))
  return translated === undefined ? [written] : [translated, written]
}

function requoted(token: string): string {
  if (token.startsWith("'")) return literal(unescaped(token.slice(1, -1)))
  return token.startsWith('`') ? nameOf(token) : token
}

function ifKnown<T>(translate: () => T): T | undefined {
  try {
    return translate()
  } catch (error) {
    if (error instanceof UnknownMeaning) return undefined
    throw error
  }
}

const AS_WRITTEN = 'is taken as written, and may mean something else here'
const COMPARES_TEXT = 'compares text, in which case, accents and trailing spaces count here'
const TOKEN = new RegExp(
  String.raw`${IN_QUOTES.source}|\d*\.?\d+(?:e[-+]?\d+)?\b|[\p{L}\d_$]+|<=>|<[>=<]|>[=>]|!=|\S`,
  'giu',
)
const CLAUSE =
  /^(?:with|select|from|join|on|using|where|group|having|order|partition|rows|range|limit|union|intersect|except)$/
const COPIED =
  /^(?:,|\*|as|by|all|distinct|recursive|inner|cross|natural|left|right|outer|offset|between|and|unbounded|preceding|following|current|row|check|option|local|cascaded)$/
/** From the loosest to the tightest. */
const LEVELS = [/^or$/, /^and$/, /^(?:[<>!]?=|<=>|<>|<|>|is|not|in|like|between)$/, /^[-+]$/, /^(?:[*/%]|div|mod)$/]
const COMPARISON = 2
const NAME = /^[`\p{L}_$]/u
const OTHER: Typed = { kind: 'other', scale: 0 }
const keyOf = (token: string): string => unquoted(token).toLowerCase()
const nameOf = (token: string): string =>
  NAME.test(token) ? quoted(token.startsWith('`') ? unquoted(token) : token.toLowerCase()) : refuse(token || 'the end')
/** Scopes are not followed: a name has a type only if all that it could refer to agree. */
const agreed = ([first = OTHER, ...rest]: readonly Typed[]): Typed =>
  rest.every(({ kind, scale }) => kind === first.kind && scale === first.scale) ? first : OTHER

class Reader {
  readonly #tokens: readonly string[]
  /** The tables and views that the text mentions, with the names they go by. */
  readonly #relations: { readonly names: readonly string[]; readonly columns: Columns }[] = []
  /** A CTE that is recursive or renames its columns: these must not be taken for a table's columns of the same names. */
  readonly #hasUntypedColumns: boolean
  #at = 0
  #doubt: string | undefined

  constructor(source: string, relations: ReadonlyMap<string, Columns>) {
    this.#tokens = source.match(TOKEN) ?? []
    this.#hasUntypedColumns = /\bwith\s+recursive\b|\)\s*as\s*\(/i.test(source)
    const words = ['', ...this.#tokens.filter((token) => !/^as$/i.test(token))]
    for (const [i, word] of words.entries()) {
      const columns = relations.get(unquoted(word)) ?? relations.get(word.toLowerCase())
      if (columns !== undefined) this.#relations.push({ names: words.slice(i, i + 2).map(keyOf), columns })
    }
  }

  whole(write: (value: Term) => string): Reading {
    const result = this.#clauses()
    this.#expect('')
    const sql = ifKnown(() => write(result)) ?? this.#asWritten(result.sql).sql
    return { sql, columns: result.columns, doubt: this.#doubt }
  }

  #asWritten(sql: string): Term {
    this.#doubt = AS_WRITTEN
    return term(sql, 'other')
  }

  #truth(a: Term): string {
    return ifKnown(() => truth(a)) ?? this.#asWritten(a.sql).sql
  }

  #peek(ahead = 0): string {
    return this.#tokens[this.#at + ahead]?.toLowerCase() ?? ''
  }

  #next(): string {
    return this.#tokens[this.#at++] ?? ''
  }

  #take(word: string): boolean {
    if (this.#peek() !== word) return false
    this.#at++
    return true
  }

  #expect(word: string): void {
    if (!this.#take(word)) refuse(this.#peek() || 'the end')
  }

  /** Up to a closing parenthesis: a query, a join, a window or a lone expression. It has the type of what it selects. */
  #clauses(first = ''): Term & { readonly columns: Columns } {
    const parts: string[] = []
    const selects: (Term & { readonly name: string })[][] = []
    let clause = first
    let inner: Typed & { readonly columns?: Columns } = OTHER
    while (!/^\)?$/.test(this.#peek())) {
      const word = this.#peek()
      if (CLAUSE.test(word)) {
        clause = word
        parts.push(this.#next())
        if (word === 'select') {
          selects.push([])
          this.#learnDerivedTables()
        }
      } else if (COPIED.test(word) && !(/left|right/.test(word) && this.#peek(1) === '(')) {
        if (word === '*')
          for (const { columns } of this.#relations)
            for (const name of columns.keys()) selects.at(-1)?.push({ ...this.#typeOf(name), sql: '', name })
        parts.push(this.#next())
      } else if (/from|join|with|using/.test(clause))
        parts.push(this.#take('(') ? this.#enclosed('from').sql : nameOf(this.#next()))
      else if (clause === 'on' && parts.at(-1) === ',') clause = 'from'
      else {
        const callee = NAME.test(word) && word !== 'cast' && this.#peek(1) === '(' ? word : undefined
        const value = this.#expression()
        if (/^(?:on|where|having)$/.test(clause)) parts.push(this.#truth(value))
        else if (clause === 'select') {
          const shown = this.#selected(value, this.#peek(-1) === ')' ? callee : undefined)
          selects.at(-1)!.push(shown)
          parts.push(shown.sql)
        } else if (clause === 'order') {
          const isDescending = !this.#take('asc') && this.#take('desc')
          parts.push(value.sql, isDescending ? 'DESC NULLS LAST' : 'NULLS FIRST')
        } else if (clause === 'limit' && this.#take(',')) parts.push(`${this.#expression().sql} OFFSET ${value.sql}`)
        else {
          inner = parts.length === 0 ? value : OTHER
          parts.push(value.sql)
        }
        if (!/^[,)]?$/.test(this.#peek()) && !CLAUSE.test(this.#peek()) && !COPIED.test(this.#peek()))
          refuse(this.#peek())
      }
    }
    const sql = parts.join(' ')
    if (selects[0] === undefined) return { columns: new Map(), ...inner, sql }
    const columns = new Map(selects[0].map(({ name }, i) => [name, agreed(selects.map((row) => row[i] ?? OTHER))]))
    return { ...agreed([...columns.values()]), sql, columns }
  }

  /** A select list comes before the subqueries whose columns it uses, so those are read ahead. */
  #learnDerivedTables(): void {
    const start = this.#at
    for (let depth = 0; depth >= 0 && this.#peek() !== '';) {
      const token = this.#next()
      if (token === '(' && this.#peek() === 'select' && /^(?:from|join|\()$/.test(this.#peek(-2)))
        this.#enclosed('from')
      else depth += Number(token === '(') - Number(token === ')')
    }
    this.#at = start
  }

  #enclosed(clause = ''): Term {
    const inner = this.#clauses(clause)
    this.#expect(')')
    const alias = keyOf(this.#peek(this.#peek() === 'as' ? 1 : 0))
    if (clause === 'from') this.#relations.push({ names: [alias], columns: inner.columns })
    return { ...inner, sql: `(${inner.sql})` }
  }

  /** Without an alias, a call is named after the function as written, whatever that is translated to. */
  #selected(value: Term, callee: string | undefined): Term & { readonly name: string } {
    const { sql } = value.kind === 'quotient' ? rounded(value) : value
    const hasAlias = this.#take('as') || (NAME.test(this.#peek()) && !CLAUSE.test(this.#peek()))
    const alias = hasAlias ? this.#next() : callee
    return {
      ...value,
      sql: alias === undefined ? sql : `${sql} AS ${nameOf(alias)}`,
      name: keyOf(alias ?? this.#peek(-1)),
    }
  }

  #expression(level = 0): Term {
    if (level === LEVELS.length) return this.#operand()
    if (level === COMPARISON && this.#take('not')) return term(`(NOT ${this.#truth(this.#expression(level))})`, 'truth')
    let a = this.#expression(level + 1)
    while (LEVELS[level]!.test(this.#peek())) {
      const operator = this.#next().toLowerCase()
      if (level < COMPARISON)
        a = term(`(${this.#truth(a)} ${operator} ${this.#truth(this.#expression(level + 1))})`, 'truth')
      else if (level === COMPARISON) a = term(`(${this.#comparison(a, operator)})`, 'truth')
      else if (this.#take('interval')) a = this.#shifted(a, operator)
      else a = this.#arithmetic(operator.replace('mod', '%'), a, this.#expression(level + 1))
    }
    return a
  }

  #arithmetic(operator: string, a: Term, b: Term): Term {
    return ifKnown(() => arithmetic(operator, a, b)) ?? this.#asWritten(`(${a.sql} ${operator} ${b.sql})`)
  }

  #comparison(a: Term, operator: string): string {
    const next = (): Term => this.#expression(COMPARISON + 1)
    if (operator === 'not' && /^(?:in|like|between)$/.test(this.#peek()))
      return `NOT (${this.#comparison(a, this.#next().toLowerCase())})`
    if (operator === 'is') {
      const not = this.#take('not') ? 'NOT ' : ''
      return `${this.#peek() === 'null' ? a.sql : this.#truth(a)} IS ${not}${this.#next()}`
    }
    if (operator === 'between') {
      const low = next()
      this.#expect('and')
      return `${this.#compare(a, '>=', low)} AND ${this.#compare(a, '<=', next())}`
    }
    if (operator === 'in' && this.#peek(1) !== 'select') {
      this.#expect('(')
      return this.#arguments()
        .map((b) => this.#compare(a, '=', b))
        .join(' OR ')
    }
    const quantifier = /^(?:any|all|some)$/.test(this.#peek()) ? ` ${this.#next()}` : ''
    const b = next()
    // These bind tighter than = in MySQL.
    if (/^(?:not|in|like|between)$/.test(this.#peek())) refuse('a chain of comparisons')
    return this.#compare(a, operator.replace('<=>', 'IS NOT DISTINCT FROM') + quantifier, b)
  }

  #compare(a: Term, operator: string, b: Term): string {
    const write = ([x, y]: readonly Term[]): string => `${x!.sql} ${operator} ${y!.sql}`
    // A label that is spelled differently is an error here, never another answer.
    if (a.kind === 'enum' && /^(?:=|<>|!=)$/.test(operator) && /^'.*'$/.test(b.sql)) return write([a, b])
    const { sql, kind } = ifKnown(() => compared([a, b], write)) ?? this.#asWritten(write([a, b]))
    if (kind === 'text') this.#doubt ??= COMPARES_TEXT
    return sql
  }

  #shifted(a: Term, operator: string): Term {
    const count = only(this.#expression(), 'integer')
    const unit = this.#next().toLowerCase()
    if (!/^(?:year|month|week|day|hour|minute|second)$/.test(unit)) refuse(unit)
    const sql = `(${only(a, 'date', 'datetime').sql} ${operator} ${count.sql} * interval '1 ${unit}')`
    return a.kind === 'date' && /year|month|week|day/.test(unit) ? term(`${sql}::date`, 'date') : term(sql, 'datetime')
  }

  #operand(): Term {
    const token = this.#next()
    const word = token.toLowerCase()
    if (word === '(') return this.#enclosed()
    if (word === '-' && /^\d{1,18}$/.test(this.#peek())) return term(`(-${this.#next()})`, 'integer')
    if (word === '-') return this.#arithmetic('-', term('0', 'integer'), this.#operand())
    if (word === '!') return term(`(NOT ${this.#truth(this.#operand())})`, 'truth')
    if (word === 'exists') return term(`EXISTS ${this.#operand().sql}`, 'truth')
    if (word === 'case') return this.#case()
    if (word === 'null') return term('NULL', 'null')
    if (word === 'true' || word === 'false') return term(word, 'truth')
    if (/^_utf8(?:mb[34])?$/.test(word)) return this.#operand()
    if (/^'.*'$/s.test(word)) return term(requoted(token), 'text')
    if (/^\d{1,18}$/.test(word)) return term(word, 'integer')
    if (/^\d*\.?\d+$/.test(word)) return term(word, 'decimal', word.split('.')[1]?.length)
    if (/^[\d.]+e[-+]?\d+$/.test(word)) return term(`${word}::float8`, 'float')
    if (this.#take('(')) return word === 'cast' ? this.#cast() : this.#call(word)
    if (/^current_(?:date|timestamp)$/.test(word)) return called(word, [])
    if (!this.#take('.')) return { ...this.#typeOf(keyOf(token)), sql: word === '*' ? word : nameOf(token) }
    const column = this.#next()
    return {
      ...this.#typeOf(keyOf(column), keyOf(token)),
      sql: `${nameOf(token)}.${column === '*' ? column : nameOf(column)}`,
    }
  }

  #typeOf(column: string, relation?: string): Typed {
    const named = this.#relations.filter(({ names }) => relation !== undefined && names.includes(relation))
    if (named.length === 0 && this.#hasUntypedColumns) return OTHER
    return agreed((named.length > 0 ? named : this.#relations).flatMap(({ columns }) => columns.get(column) ?? []))
  }

  #arguments(): Term[] {
    const terms: Term[] = []
    while (terms.length === 0 ? this.#peek() !== ')' : this.#take(',')) terms.push(this.#expression())
    this.#expect(')')
    return terms
  }

  #call(name: string): Term {
    const isDistinct = this.#take('distinct')
    const terms = this.#arguments()
    const result = ifKnown(() => called(name, terms)) ?? this.#asWritten(`${name}(${listed(terms)})`)
    if (result.kind === 'text' && /^(?:min|max|greatest|least|nullif)$/.test(name)) this.#doubt ??= COMPARES_TEXT
    const sql = isDistinct ? result.sql.replace('(', '(DISTINCT ') : result.sql
    return { ...result, sql: this.#take('over') ? `(${sql} OVER ${this.#operand().sql})` : sql }
  }

  #cast(): Term {
    const a = this.#expression()
    this.#expect('as')
    const name = this.#next().toLowerCase()
    const size = this.#take('(') ? `(${listed(this.#arguments()).replace(' ', '')})` : ''
    if (this.#peek(1).startsWith('utf8') && this.#take('charset')) this.#next()
    this.#expect(')')
    if (name === 'char' && size === '') return term(text(a), 'text')
    const types = new Map([
      ['date', 'date'],
      ['signed', 'bigint'],
      ['double', 'double precision'],
      ['decimal', `numeric${size || '(10)'}`],
    ])
    const type = types.get(name) ?? refuse(`a cast to ${name}${size}`)
    return { ...typedAs(type), sql: `${stored(a, typedAs(type))}::${type}` }
  }

  #case(): Term {
    const subject = this.#peek() === 'when' ? undefined : this.#expression()
    const [heads, results]: [string[], Term[]] = [[], []]
    while (this.#take('when')) {
      const test = this.#expression()
      heads.push(`WHEN ${subject === undefined ? this.#truth(test) : this.#compare(subject, '=', test)} THEN`)
      this.#expect('then')
      results.push(this.#expression())
    }
    if (this.#take('else')) results.push(this.#expression())
    this.#expect('end')
    const write = (all: readonly Term[]): string =>
      `CASE ${all.map(({ sql }, i) => `${heads[i] ?? 'ELSE'} ${sql}`).join(' ')} END`
    return ifKnown(() => alike(results, write)) ?? this.#asWritten(write(results))
  }
}
