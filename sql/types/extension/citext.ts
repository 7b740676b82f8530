/**
 * PostgreSQL's extension citext: texts that are compared in small letters and shown as they were written (manual, appendix F.10).
 * Keys hold the small letters, so that unique columns and indexes find a text however it is written.
 */
import { oid } from '../../../storage/keys/brand.ts'
import { type AggregateTable, type FunctionBody, type FunctionTable, scalar, set } from '../function.ts'
import { extremes } from '../misc/extremes.ts'
import { hash32, hash64, textBytes } from '../misc/hash.ts'
import { builtinTypesByName } from '../registry.ts'
import { lower, upper } from '../text/case.ts'
import { charLength, compareText } from '../text/chars.ts'
import { REGEXP_FUNCTIONS } from '../text/regexp.ts'
import { STRING_FUNCTIONS } from '../text/strings.ts'
import type { Type } from '../type.ts'
import type { ArrayValue, Int64, Value } from '../value.ts'

const compare = (a: string, b: string): number => compareText(lower(a), lower(b))

/** Its number in data/extensions/pg_type.tsv. */
const CITEXT = oid(14080)

export function citextType(): Type {
  const { decodeKey: _, ...text } = builtinTypesByName.get('text')!
  return {
    ...text,
    oid: CITEXT,
    name: 'citext',
    compare: (a, b) => compare(a as string, b as string),
    hashKey: (value) => lower(value as string),
    encodeKey: (value, to) => to.text(lower(value as string)),
  }
}

const asks = (holds: (order: number) => boolean): FunctionBody => scalar((a: string, b: string) => holds(compare(a, b)))
const less = asks((order) => order < 0)
const lessOrEqual = asks((order) => order <= 0)
const greater = asks((order) => order > 0)
const greaterOrEqual = asks((order) => order >= 0)
const order = scalar((a: string, b: string) => Math.sign(compare(a, b)))

type Texts = readonly (string | number)[]

/** A function of texts alone, by its prosrc. */
function textFunction(source: string): (...args: Texts) => Value {
  const body = REGEXP_FUNCTIONS[source] ?? STRING_FUNCTIONS[source]
  if (body?.kind !== 'scalar') throw new TypeError(`${source} is no function of its arguments alone`)
  return body.run as unknown as (...args: Texts) => Value
}

/** A function of regular expressions that is told to ignore case, unless its flags say otherwise. */
function ignoringCase(source: string, flagsAt: number): FunctionBody {
  const told = (args: Texts): Texts => {
    const flags = (args[flagsAt] as string | undefined) ?? ''
    return [...args.slice(0, flagsAt), flags.includes('c') ? flags : `${flags}i`]
  }
  const body = REGEXP_FUNCTIONS[source]!
  if (body.kind === 'set')
    return set((call) => {
      const run = body.bind(call) as unknown as (...args: Texts) => Iterable<Value>
      return (...args: string[]) => run(...told(args))
    })
  const run = textFunction(source)
  return scalar((...args: string[]) => run(...told(args)))
}

const literal = (text: string): string => text.replace(/[^a-zA-Z_0-9]/gu, '\\$&')

const TEXT_FUNCTIONS: FunctionTable = {
  'regexp_match(citext,citext)': ignoringCase('regexp_match', 2),
  'regexp_match(citext,citext,text)': ignoringCase('regexp_match', 2),
  'regexp_matches(citext,citext)': ignoringCase('regexp_matches', 2),
  'regexp_matches(citext,citext,text)': ignoringCase('regexp_matches', 2),
  'regexp_replace(citext,citext,text)': ignoringCase('textregexreplace', 3),
  'regexp_replace(citext,citext,text,text)': ignoringCase('textregexreplace', 3),
  'regexp_split_to_array(citext,citext)': ignoringCase('regexp_split_to_array', 2),
  'regexp_split_to_array(citext,citext,text)': ignoringCase('regexp_split_to_array', 2),
  'regexp_split_to_table(citext,citext)': ignoringCase('regexp_split_to_table', 2),
  'regexp_split_to_table(citext,citext,text)': ignoringCase('regexp_split_to_table', 2),
  'strpos(citext,citext)': scalar((text: string, part: string) => {
    const at = lower(text).indexOf(lower(part))
    return at < 0 ? 0 : charLength(lower(text).slice(0, at)) + 1
  }),
  'replace(citext,citext,citext)': scalar((text: string, part: string, by: string) =>
    textFunction('textregexreplace')(text, literal(part), by, 'gi'),
  ),
  'split_part(citext,citext,int4)': scalar((text: string, part: string, n: number) => {
    const pieces = textFunction('regexp_split_to_array')(text, literal(part), 'i') as ArrayValue
    return pieces.elements[n - 1] ?? null
  }),
  'translate(citext,citext,text)': scalar((text: string, from: string, to: string) => {
    const translate = textFunction('translate')
    return translate(translate(text, lower(from), to) as string, upper(from), to)
  }),
}

export const CITEXT_FUNCTIONS: FunctionTable = {
  ...TEXT_FUNCTIONS,
  citext_eq: scalar((a: string, b: string) => lower(a) === lower(b)),
  citext_ne: scalar((a: string, b: string) => lower(a) !== lower(b)),
  citext_lt: less,
  citext_le: lessOrEqual,
  citext_gt: greater,
  citext_ge: greaterOrEqual,
  citext_cmp: order,
  citext_pattern_lt: less,
  citext_pattern_le: lessOrEqual,
  citext_pattern_gt: greater,
  citext_pattern_ge: greaterOrEqual,
  citext_pattern_cmp: order,
  citext_hash: scalar((a: string) => hash32(textBytes, lower(a))),
  citext_hash_extended: scalar((a: string, seed: Int64) => hash64(textBytes, lower(a), seed)),
  citext_smaller: scalar((a: string, b: string) => (compare(a, b) < 0 ? a : b)),
  citext_larger: scalar((a: string, b: string) => (compare(a, b) > 0 ? a : b)),
}

export const CITEXT_AGGREGATES: AggregateTable = extremes('citext', compare)
