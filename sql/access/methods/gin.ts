/**
 * PostgreSQL's GIN classes: arrays, tsvector, and jsonb in two ways.
 *
 *     {"a": {"b": 1}, "c": ["x"]}
 *     jsonb_ops         key a, key b, value 1, key c, key x            strings in arrays count as keys, for ?
 *     jsonb_path_ops    hash of a·b·1, hash of c·x                     fewer and more telling, for @> and paths alone
 */
import type { OrderedEncoder } from '../../../storage/keys/encode.ts'
import { passNode } from '../../types/deadline.ts'
import { isArray, isObject, isScalar } from '../../types/json/node.ts'
import { pathTree } from '../../types/json/path/path.ts'
import { isPredicate, type PathNode, type Predicate } from '../../types/json/path/syntax.ts'
import { hash32, textBytes } from '../../types/misc/hash.ts'
import type { Type } from '../../types/type.ts'
import type { ArrayValue, Jsonb, JsonNode, Numeric, TsQuery, TsQueryNode, TsVector, Value } from '../../types/value.ts'
import {
  ALL,
  allOf,
  anyOf,
  encodedTerm,
  NONE,
  type Search,
  type Term,
  type TermClass,
  term,
  textsFrom,
  textTerms,
  valueTerm,
} from './terms.ts'

/** A value without terms that a search may still have to find. Below every other term. */
const EMPTY: Term = '\x01'

export function arrayClass(element: Type): TermClass {
  const termOf = (value: Value): Term => valueTerm(element, value)
  return {
    manyTerms: true,
    terms: (value) => {
      const { elements } = value as ArrayValue
      return elements.length === 0 ? [EMPTY] : elements.map(termOf)
    },
    search(strategy, query) {
      const { elements } = query as ArrayValue
      const present = elements.filter((each) => each !== null)
      const each = present.map((value) => term(termOf(value)))
      switch (strategy) {
        case 1: // &&
          return anyOf(each)
        case 2: // @>
          return present.length < elements.length ? NONE : allOf(each)
        case 3: // <@
          return anyOf([term(EMPTY), ...each])
        default: // =
          return elements.length === 0 ? term(EMPTY) : allOf(elements.map((value) => term(termOf(value))))
      }
    },
  }
}

const lexeme = textTerms('')

export const TSVECTOR: TermClass = {
  manyTerms: true,
  terms: (value) => (value as TsVector).lexemes.map(lexeme),
  search: (_, query) => {
    const { root } = query as TsQuery
    return root === undefined ? NONE : wordsOf(root)
  },
}

function wordsOf(node: TsQueryNode): Search {
  switch (node.kind) {
    case 'lexeme':
      return node.prefix ? textsFrom('', node.text) : term(lexeme(node.text))
    case 'not':
      return ALL
    case 'and':
    case 'phrase':
      return allOf([wordsOf(node.left), wordsOf(node.right)])
    case 'or':
      return anyOf([wordsOf(node.left), wordsOf(node.right)])
  }
}

// ---- jsonb

type Scalar = null | boolean | string | Numeric

function writeScalar(to: OrderedEncoder, value: Scalar): void {
  if (value === null) to.null()
  else if (typeof value === 'boolean') to.boolean(value)
  else if (typeof value === 'string') to.text(value)
  else to.decimal(value.digits, value.scale, value.special)
}

const keyTerm = textTerms('k')
const stringTerm = textTerms('v')
const scalarTerm = (value: Scalar): Term =>
  typeof value === 'string' ? stringTerm(value) : encodedTerm('v', (to) => writeScalar(to, value))

function collectTerms(node: JsonNode, inArray: boolean, into: Term[]): void {
  if (isArray(node)) for (const each of node) collectTerms(each, true, into)
  else if (isObject(node)) {
    for (const [name, value] of node) {
      into.push(keyTerm(name))
      collectTerms(value, false, into)
    }
  } else if (isScalar(node)) into.push(inArray && typeof node === 'string' ? keyTerm(node) : scalarTerm(node))
}

/** A bare scalar is kept as an array of one. */
function jsonTerms(value: Value): readonly Term[] {
  const into: Term[] = []
  collectTerms((value as Jsonb).root, true, into)
  return into
}

export const JSONB: TermClass = {
  manyTerms: true,
  terms: jsonTerms,
  search(strategy, query) {
    switch (strategy) {
      case 7: // @>
        return allOf(jsonTerms(query).map(term))
      case 9: // ?
        return term(keyTerm(query as string))
      case 10: // ?|
        return anyOf(namesIn(query).map((name) => term(keyTerm(name))))
      case 11: // ?&
        return allOf(namesIn(query).map((name) => term(keyTerm(name))))
      default: // @? @@
        return pathSearch(strategy, query as string, {
          exists: (path) => allOf(path.flatMap((name) => (name === ANY_KEY ? [] : [term(keyTerm(name))]))),
          equals: (_, value) =>
            typeof value === 'string'
              ? anyOf([term(scalarTerm(value)), term(keyTerm(value))])
              : term(scalarTerm(value)),
        })
    }
  },
}
const namesIn = (query: Value): string[] =>
  (query as ArrayValue).elements.filter((each): each is string => each !== null)

/** Where a scalar stands: the names of the keys that lead to it. Arrays on the way do not count. */
const pathTerm = (path: readonly string[], value: Scalar): Term => {
  passNode()
  const bytes = encodedPath(path, value)
  return encodedTerm('', (to) => to.int32(hash32(textBytes, bytes) | 0))
}
const encodedPath = (path: readonly string[], value: Scalar): string =>
  `${path.map((name) => `${name.length}:${name}`).join('')}=${typeof value}${encodedTerm('', (to) => writeScalar(to, value))}`

function collectPaths(node: JsonNode, path: readonly string[], into: Term[]): void {
  if (isArray(node)) for (const each of node) collectPaths(each, path, into)
  else if (isObject(node)) for (const [name, value] of node) collectPaths(value, [...path, name], into)
  else if (isScalar(node)) into.push(pathTerm(path, node))
}
function pathTerms(value: Value): readonly Term[] {
  const into: Term[] = []
  collectPaths((value as Jsonb).root, [], into)
  return into
}

export const JSONB_PATH: TermClass = {
  manyTerms: true,
  terms: pathTerms,
  search: (strategy, query) =>
    strategy === 7
      ? allOf(pathTerms(query).map(term))
      : pathSearch(strategy, query as string, {
          exists: () => ALL,
          equals: (path, value) => (path.includes(ANY_KEY) ? ALL : term(pathTerm(path, value))),
        }),
}

// ---- jsonpath

/** A step of a path that may go through any key, or several. No name of a key is this object's text alone. */
const ANY_KEY = '\0*'

/** What a document must hold for a path to find something, or an equal value at its end. */
interface PathTerms {
  exists(path: readonly string[]): Search
  equals(path: readonly string[], value: Scalar): Search
}

/** `@?`: does the path find anything? A predicate always does, if only `false`. `@@`: what it finds first is to be `true`. */
function pathSearch(strategy: number, text: string, terms: PathTerms): Search {
  const { expression } = pathTree(text)
  return strategy === 16 && isPredicate(expression) ? holds(expression, [], terms) : finds(expression, [], terms).search
}

interface Found {
  readonly search: Search
  /** Undefined: it ends in something that is not of the document. */
  readonly path: readonly string[] | undefined
}

/** What must be there for `node` to find anything, where @ stands at `at`. */
function finds(node: PathNode, at: readonly string[] | undefined, terms: PathTerms): Found {
  if (node.kind === 'root') return { search: ALL, path: [] }
  if (node.kind === 'current') return { search: ALL, path: at }
  if (node.kind !== 'path') return { search: ALL, path: undefined }
  const head = finds(node.head, at, terms)
  let { path } = head
  const searches = [head.search]
  for (const step of node.steps) {
    if (path === undefined) break
    passNode()
    if (step.kind === 'key') path = [...path, step.name]
    else if (step.kind === 'any-key' || step.kind === 'any') path = [...path, ANY_KEY]
    else if (step.kind === 'filter') searches.push(holds(step.predicate, path, terms))
    else if (step.kind === 'method' || step.kind === 'datetime') {
      searches.push(terms.exists(path))
      path = undefined
    }
  }
  if (path !== undefined) searches.push(terms.exists(path))
  return { search: allOf(searches), path }
}

/** What must be there for a predicate to be true. */
function holds(node: Predicate, at: readonly string[] | undefined, terms: PathTerms): Search {
  switch (node.kind) {
    case 'and':
      return allOf([holds(node.left, at, terms), holds(node.right, at, terms)])
    case 'or':
      return anyOf([holds(node.left, at, terms), holds(node.right, at, terms)])
    case 'exists':
    case 'starts-with':
    case 'like-regex':
      return finds(node.arg, at, terms).search
    case 'compare': {
      const [left, right] = [finds(node.left, at, terms), finds(node.right, at, terms)]
      const both = [left.search, right.search]
      if (node.op !== '==') return allOf(both)
      if (node.right.kind === 'literal' && left.path !== undefined) both.push(terms.equals(left.path, node.right.value))
      else if (node.left.kind === 'literal' && right.path !== undefined)
        both.push(terms.equals(right.path, node.left.value))
      return allOf(both)
    }
    case 'not':
    case 'unknown':
      return ALL
  }
}
