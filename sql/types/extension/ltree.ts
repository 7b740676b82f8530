/**
 * PostgreSQL's extension ltree (manual, appendix F.23): paths of labels, and two languages to ask of them.
 *
 *     ltree        Top.Science.Astronomy
 *     lquery       *.Sci*@.!Bio|Physics.*{1,2}       a pattern for the whole path, level by level
 *     ltxtquery    Astro* & !pictures@               words that some label has to match
 *
 * All three are kept as their text. A path is ordered label by label, which is the order of its text when a byte below
 * every letter stands between labels.
 */
import { oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../error.ts'
import { type FunctionBody, type FunctionTable, scalar } from '../function.ts'
import { builtinTypesByName } from '../registry.ts'
import { charactersOf, compareText } from '../text/chars.ts'
import type { Type } from '../type.ts'
import type { ArrayValue, Value } from '../value.ts'
import { type LabelPattern, matchesLabel, matchesPath, readPathQuery } from './ltree-query.ts'
import { finishedLabel, isLabelCharacter, LEVELS_MAX, unexpected, unexpectedEnd } from './ltree-text.ts'
import { matchesWords, readWordQuery } from './ltree-words.ts'

// ---- the types

const SEPARATOR = '\x01'
const ordered = (path: string): string => path.replaceAll('.', SEPARATOR)

/** Labels of a path; none of the empty one. */
const labelsOf = (path: string): readonly string[] => (path === '' ? [] : path.split('.'))

function readPath(text: string): string {
  const levels = text.split('.').length
  if (levels > LEVELS_MAX)
    throw sqlError('54000', `number of ltree labels (${levels}) exceeds the maximum allowed (${LEVELS_MAX})`)
  const characters = charactersOf(text)
  let from = 0
  for (let at = 0; at < characters.length; at++) {
    const character = characters[at]!
    if (character === '.' && at > from) {
      finishedLabel('ltree', characters.slice(from, at), at + 1)
      from = at + 1
    } else if (!isLabelCharacter(character)) throw unexpected('ltree', at + 1)
  }
  if (from < characters.length) finishedLabel('ltree', characters.slice(from), characters.length + 1)
  else if (characters.length > 0) throw unexpectedEnd('ltree')
  return text
}

const compare = (a: string, b: string): number => compareText(ordered(a), ordered(b))

/** Version 1 of the binary forms: a byte that says so, and the text. */
const VERSION = 1

function textType(number: number, name: string, read: (text: string) => string): Type {
  const { compare: _, hashKey: __, encodeKey: ___, decodeKey: ____, ...text } = builtinTypesByName.get('text')!
  return {
    ...text,
    oid: oid(number),
    name,
    input: (given) => read(given),
    receive(from, start, end) {
      const version = from[start]
      if (version !== VERSION) throw sqlError('XX000', `unsupported ${name} version number ${version}`)
      return read(from.utf8Slice(start + 1, end))
    },
    send(value, to) {
      to.uint8(VERSION)
      to.text(value as string)
    },
  }
}

/** With their numbers in data/extensions/pg_type.tsv. */
export const ltreeTypes = (): readonly Type[] => [
  {
    ...textType(14350, 'ltree', readPath),
    compare: (a, b) => compare(a as string, b as string),
    hashKey: (value) => value as string,
    encodeKey: (value, to) => to.text(ordered(value as string)),
  },
  textType(14352, 'lquery', (text) => readPathQuery(text).text),
  textType(14354, 'ltxtquery', (text) => readWordQuery(text).text),
]

// ---- paths

function part(path: string, from: number, to: number): string {
  const labels = labelsOf(path)
  if (from < 0 || to < 0 || from >= labels.length || from > to) throw sqlError('22023', 'invalid positions')
  return labels.slice(from, to).join('.')
}

/** A negative `start` counts from the end, a negative `length` leaves so many out there; without one it goes to the end. */
function subpath(path: string, start: number, length?: number): string {
  const levels = labelsOf(path).length
  // PostgreSQL 15 goes round twice.
  const from = start >= 0 ? start : start + (start < -levels ? 2 : 1) * levels
  if (length === undefined) return part(path, from, LEVELS_MAX)
  return part(path, from, length < 0 ? levels + length : from + length)
}

const joined = (a: string, b: string): string => (a === '' ? b : b === '' ? a : `${a}.${b}`)

function indexIn(path: string, wanted: string, start = 0): number {
  const [labels, sought] = [labelsOf(path), labelsOf(wanted)]
  if (labels.length === 0 || sought.length === 0) return -1
  const from = start >= 0 ? start : Math.max(labels.length + start, 0)
  for (let at = from; at + sought.length <= labels.length; at++)
    if (sought.every((label, i) => labels[at + i] === label)) return at
  return -1
}

/** The longest path that is above all of them: never one of them itself. */
function commonAncestor(paths: readonly string[]): string | null {
  const all = paths.map(labelsOf)
  const first = all[0]
  if (first === undefined || all.some((labels) => labels.length === 0)) return null
  let common = all.reduce((least, labels) => Math.min(least, labels.length - 1), Infinity)
  for (const labels of all)
    for (let i = 0; i < common; i++)
      if (labels[i] !== first[i]) {
        common = i
        break
      }
  return first.slice(0, common).join('.')
}

const isAbove = (above: string, below: string): boolean =>
  above === '' || below === above || below.startsWith(`${above}.`)

/** As the C function tells it: by how much the first byte, length or number of labels differs. */
function difference(a: string, b: string): number {
  const [left, right] = [labelsOf(a), labelsOf(b)]
  for (let i = 0; i < left.length && i < right.length; i++) {
    if (left[i] === right[i]) continue
    const [x, y] = [Buffer.from(left[i]!), Buffer.from(right[i]!)]
    const at = x.findIndex((byte, place) => byte !== y[place])
    return at < 0 || at >= y.length ? x.length - y.length : x[at]! - y[at]!
  }
  return left.length - right.length
}

// ---- functions

type Test = (path: string, query: string) => boolean

const matchesPathQuery: Test = (path, query) => matchesPath(labelsOf(path), readPathQuery(query).levels)
const matchesWordQuery: Test = (path, query) => {
  const labels = labelsOf(path)
  return matchesWords(readWordQuery(query).root, (word: LabelPattern) =>
    labels.some((label) => matchesLabel(word, label)),
  )
}
const isAncestor: Test = (path, query) => isAbove(path, query)
const isDescendant: Test = (path, query) => isAbove(query, path)

function elements(array: Value): readonly string[] {
  const { elements: found, dimensions } = array as ArrayValue
  if (dimensions.length > 1) throw sqlError('2202E', 'array must be one-dimensional')
  if (found.includes(null)) throw sqlError('22004', 'array must not contain nulls')
  return found as readonly string[]
}

const one = (test: Test): FunctionBody => scalar((path: string, query: string) => test(path, query))
const oneTurned = (test: Test): FunctionBody => scalar((query: string, path: string) => test(path, query))
const some = (test: Test): FunctionBody =>
  scalar((paths: ArrayValue, query: string) => elements(paths).some((path) => test(path, query)))
const someTurned = (test: Test): FunctionBody =>
  scalar((query: string, paths: ArrayValue) => elements(paths).some((path) => test(path, query)))
const first = (test: Test): FunctionBody =>
  scalar((paths: ArrayValue, query: string) => elements(paths).find((path) => test(path, query)) ?? null)

const asks = (holds: (order: number) => boolean): FunctionBody => scalar((a: string, b: string) => holds(compare(a, b)))
const anyQuery = (path: string, queries: ArrayValue): boolean =>
  elements(queries).some((query) => matchesPathQuery(path, query))

export const LTREE_FUNCTIONS: FunctionTable = {
  ltree_cmp: scalar((a: string, b: string) => difference(a, b)),
  ltree_lt: asks((order) => order < 0),
  ltree_le: asks((order) => order <= 0),
  ltree_eq: asks((order) => order === 0),
  ltree_ge: asks((order) => order >= 0),
  ltree_gt: asks((order) => order > 0),
  ltree_ne: asks((order) => order !== 0),
  subltree: scalar((path: string, from: number, to: number) => part(path, from, to)),
  subpath: scalar((path: string, start: number, ...length: number[]) => subpath(path, start, length[0])),
  ltree_index: scalar((path: string, wanted: string, ...start: number[]) => indexIn(path, wanted, start[0])),
  nlevel: scalar((path: string) => labelsOf(path).length),
  ltree2text: scalar((path: string) => path),
  text2ltree: scalar((text: string) => readPath(text)),
  lca: scalar((...paths: string[]) => commonAncestor(paths)),
  _lca: scalar((paths: ArrayValue) => commonAncestor(elements(paths))),
  ltree_addltree: scalar((a: string, b: string) => joined(a, b)),
  ltree_addtext: scalar((a: string, b: string) => joined(a, readPath(b))),
  ltree_textadd: scalar((a: string, b: string) => joined(readPath(a), b)),
  ltree_isparent: one(isAncestor),
  ltree_risparent: one(isDescendant),
  ltq_regex: one(matchesPathQuery),
  ltq_rregex: oneTurned(matchesPathQuery),
  ltxtq_exec: one(matchesWordQuery),
  ltxtq_rexec: oneTurned(matchesWordQuery),
  lt_q_regex: scalar((path: string, queries: ArrayValue) => anyQuery(path, queries)),
  lt_q_rregex: scalar((queries: ArrayValue, path: string) => anyQuery(path, queries)),
  _ltree_isparent: some(isAncestor),
  _ltree_r_isparent: someTurned(isAncestor),
  _ltree_risparent: some(isDescendant),
  _ltree_r_risparent: someTurned(isDescendant),
  _ltq_regex: some(matchesPathQuery),
  _ltq_rregex: someTurned(matchesPathQuery),
  _ltxtq_exec: some(matchesWordQuery),
  _ltxtq_rexec: someTurned(matchesWordQuery),
  _lt_q_regex: scalar((paths: ArrayValue, queries: ArrayValue) =>
    elements(paths).some((path) => anyQuery(path, queries)),
  ),
  _lt_q_rregex: scalar((queries: ArrayValue, paths: ArrayValue) =>
    elements(paths).some((path) => anyQuery(path, queries)),
  ),
  _ltree_extract_isparent: first(isAncestor),
  _ltree_extract_risparent: first(isDescendant),
  _ltq_extract_regex: first(matchesPathQuery),
  _ltxtq_extract_exec: first(matchesWordQuery),
}
