/**
 * Comparisons that follow from a condition which is none itself. They can bound an index scan; the condition is still asked of each row.
 *
 *     name LIKE 'ab%c'        name ~>=~ 'ab' AND name ~<~ 'ac'        also ~ '^ab', ^@ 'ab' and starts_with
 *     (a, b) > (1, 2)         a >= 1
 *     NOT a > 5               a <= 5
 *     ip << '10.0.0.0/8'      ip >= '10.0.0.0/8' AND ip <= '10.255.255.255'
 *     real_column > 0.1       real_column >= 0.1::real
 *     id::bigint = 5          id = 5                                  as JOIN … USING and ORMs write it
 *     done, NOT done          done = true, done = false
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { comparison, functionCall } from '../../plan/calls.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { OID } from '../../types/oids.ts'

const BOOLEAN_EQUAL = 91 as Oid
/** By bytes, whatever the collation: the order of an index's entries. */
const BYTES_BELOW = 2314 as Oid
const BYTES_FROM = 2317 as Oid

/** What every text that matches begins with, by the function's oid. */
const PREFIXES: Readonly<Record<number, (pattern: string) => string>> = {
  850: (like) => /^(?:[^%_\\]|\\.)*/su.exec(like)![0].replaceAll(/\\(.)/gsu, '$1'),
  // Its last character may be one that is repeated no times, also behind a comment.
  1254: (expression) => (/\||\(\?/.test(expression) ? '' : (/^\^([\w ,:/@-]*)(?![*?{])/.exec(expression)?.[1] ?? '')),
  3696: (start) => start,
}

/** Which argument of <<, <<=, >> and >>= is the network, by the function's oid. */
const NETS: Readonly<Record<number, 0 | 1>> = { 927: 1, 928: 1, 929: 0, 930: 0 }
const [NETWORK, BROADCAST, SET_MASKLEN] = [oid(683), oid(698), oid(605)]
const [INET_FROM, INET_UP_TO] = [oid(1206), oid(1204)]

/** int4(int2), int8(int4) and int8(int2). */
const WIDENINGS: ReadonlySet<number> = new Set([313, 481, 754])

/** By strategy: <=, = or >=, since rounding may make a bound equal. */
const OF_REALS = { 1: oid(624), 2: oid(624), 3: oid(620), 4: oid(625), 5: oid(625) } as const

export function impliedBounds(catalog: Catalog, e: Expression): Expression[] {
  const compared = (operator: Oid | undefined, ...args: Expression[]): Expression[] => {
    const row = operator !== undefined && catalog.btreeStrategy(operator) ? catalog.operator(operator) : undefined
    return row === undefined ? [] : [comparison(row, ...args)]
  }
  const builtIn = (name: string, left: Oid, right: Oid): Oid | undefined =>
    catalog.operatorsByName(name).find((row) => row.left === left && row.right === right && row.owner === undefined)
      ?.oid
  const is = (arg: Expression, value: boolean): Expression[] =>
    arg.kind === 'var' ? compared(BOOLEAN_EQUAL, arg, constant(value, OID.bool)) : []
  switch (e.kind) {
    case 'var':
      return is(e, true)
    case 'boolean-test':
      return e.negated || e.test === 'unknown' ? [] : is(e.arg, e.test === 'true')
    case 'not':
      if (e.arg.kind === 'or') return e.arg.args.flatMap((arg) => impliedBounds(catalog, { ...e, arg }))
      return e.arg.kind === 'call' &&
        e.arg.operator !== undefined &&
        catalog.operator(e.arg.operator)?.owner === undefined
        ? compared(catalog.operator(e.arg.operator)?.negator, ...e.arg.args)
        : is(e.arg, false)
    case 'row-compare': {
      const first = catalog.btreeStrategy(e.operators[0]!) && catalog.operator(e.operators[0]!)
      return compared(first && builtIn(`${e.op[0]}=`, first.left, first.right), e.left[0]!, e.right[0]!)
    }
    case 'call': {
      const net = NETS[e.function]
      if (net !== undefined) {
        const [address, within] = [e.args[1 - net]!, e.args[net]!]
        const last = functionCall(
          SET_MASKLEN,
          OID.inet,
          functionCall(BROADCAST, OID.inet, within),
          constant(-1, OID.int4),
        )
        return [
          ...compared(INET_FROM, address, functionCall(NETWORK, OID.inet, within)),
          ...compared(INET_UP_TO, address, last),
        ]
      }
      const narrow = e.args.map((arg) => (arg.kind === 'call' && WIDENINGS.has(arg.function) ? arg.args[0]! : arg))
      const own = e.operator !== undefined && narrow.some((arg, i) => arg !== e.args[i]) && catalog.operator(e.operator)
      if (own && own.owner === undefined && narrow.length === 2)
        return compared(builtIn(own.name, narrow[0]!.type, narrow[1]!.type), ...narrow)
      const [real, double] = e.args
      const strategy = real?.type === OID.float4 && e.operator ? catalog.btreeStrategy(e.operator)?.strategy : undefined
      if (strategy !== undefined && double?.kind === 'const' && double.type === OID.float8 && double.value !== null)
        return compared(OF_REALS[strategy], real!, constant(Math.fround(double.value as number), OID.float4))
      const [text, pattern] = e.args
      const prefix =
        pattern?.kind === 'const' && typeof pattern.value === 'string' && PREFIXES[e.function]?.(pattern.value)
      // Under another collation the function fails, and has to be asked for that.
      if (!prefix || !hasByteEquality(catalog, commonCollation(e.args))) return []
      const end = behind(prefix)
      return [
        ...compared(BYTES_FROM, text!, constant(prefix, OID.text)),
        ...(end === undefined ? [] : compared(BYTES_BELOW, text!, constant(end, OID.text))),
      ]
    }
    default:
      return []
  }
}

const constant = (value: string | number | boolean, type: Oid): Expression => ({
  kind: 'const',
  value,
  type,
  typmod: -1,
})

const LAST_CHARACTER = 0x10ffff
const SURROGATES = { from: 0xd800, end: 0xe000 }

/** The least text behind all that begin so. */
function behind(prefix: string): string | undefined {
  const characters = [...prefix]
  const at = characters.findLastIndex((character) => character.codePointAt(0) !== LAST_CHARACTER)
  if (at < 0) return undefined
  const next = characters[at]!.codePointAt(0)! + 1
  return characters.slice(0, at).join('') + String.fromCodePoint(next === SURROGATES.from ? SURROGATES.end : next)
}
