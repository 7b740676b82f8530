/** intarray's type query_int: a condition on which integers an array has, `1 & ( 2 | !3 )`. It is kept as the text that it prints. */
import { LRUCache } from 'lru-cache'
import { oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../error.ts'
import type { Type } from '../type.ts'

export type IntQuery =
  | number
  | { readonly kind: '!'; readonly operand: IntQuery }
  | { readonly kind: '&' | '|'; readonly operands: readonly IntQuery[] }

function parse(text: string): IntQuery {
  const tokens = text.match(/-?\d+|[^ ]/g) ?? []
  let at = 0
  const broken = () => sqlError('42601', 'syntax error')
  const list = (kind: '&' | '|', read: () => IntQuery): IntQuery => {
    const operands = [read()]
    while (tokens[at] === kind) {
      at++
      operands.push(read())
    }
    return operands.length === 1 ? operands[0]! : { kind, operands }
  }
  const alternatives = (): IntQuery => list('|', () => list('&', operand))
  const operand = (): IntQuery => {
    const token = tokens[at++] ?? ''
    if (token === '!') return { kind: '!', operand: operand() }
    if (token === '(') {
      const inner = alternatives()
      if (tokens[at++] !== ')') throw broken()
      return inner
    }
    const number = Number.parseInt(token, /^-?0/.test(token) ? 8 : 10)
    if (number !== (number | 0)) throw broken()
    return number | 0
  }
  const query = alternatives()
  if (at < tokens.length) throw broken()
  return query
}

function print(query: IntQuery, isOutermost = false): string {
  if (typeof query === 'number') return String(query)
  if (query.kind === '!')
    return typeof query.operand === 'number' ? `!${query.operand}` : `!( ${print(query.operand, true)} )`
  const parts = query.operands.map((each) => print(each))
  if (query.kind === '&') return parts.join(' & ')
  const text = parts.reduce((left, right) => `( ${left} | ${right} )`)
  return isOutermost ? text.slice(2, -2) : text
}

const parsed = new LRUCache<string, IntQuery>({ max: 64, memoMethod: parse })
export const readIntQuery = (text: string): IntQuery => parsed.memo(text)

export function holdsFor(query: IntQuery, numbers: ReadonlySet<number>): boolean {
  if (typeof query === 'number') return numbers.has(query)
  if (query.kind === '!') return !holdsFor(query.operand, numbers)
  return query.operands[query.kind === '&' ? 'every' : 'some']((each) => holdsFor(each, numbers))
}

const noBinary = (direction: string) => (): never => {
  throw sqlError('42883', `no binary ${direction} function available for type query_int`)
}

export const intQueryType: Type = {
  oid: oid(14520),
  name: 'query_int',
  elementOid: oid(0),
  delimiter: ',',
  input: (text) => print(parse(text), true),
  output: (value) => value as string,
  receive: noBinary('input'),
  send: noBinary('output'),
  storage: { kind: 'text' },
}
