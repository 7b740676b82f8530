/**
 * Names to oids and back, for the reg* types and to_reg* functions: PostgreSQL's rules of quoting, schema qualification
 * and search path over a catalog. Source: PostgreSQL manual, "Object Identifier Types".
 */
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { sqlError } from '../types/error.ts'
import { coerceName, foldName } from '../types/text/string-types.ts'
import type { NameLookup } from '../types/type.ts'
import type { FunctionRow, OperatorRow } from './catalog.ts'
import { NAMED, type NamedKind, namedByOid, namedIn, shownNamed } from './descriptors/named-objects.ts'
import {
  collationName,
  formatType,
  functionSignature,
  type NameScope,
  namespaceNamed,
  namespaceUnless,
  operatorSignature,
  quoteIdentifier,
  quoteQualified,
  relationName,
  routinePath,
} from './names.ts'

/** 'a."B c"' to ['a', 'B c']; unquoted parts in lower case. Throws 42602 for what is no name. */
export function splitQualified(text: string): string[] {
  const parts: string[] = []
  let at = 0
  const bad = () => sqlError('42602', 'invalid name syntax')
  const skip = (): void => {
    while (at < text.length && /\s/.test(text[at]!)) at++
  }
  for (;;) {
    skip()
    let part = ''
    if (text[at] === '"') {
      for (at++; ; at++) {
        if (at >= text.length) throw bad()
        if (text[at] !== '"') part += text[at]
        else if (text[at + 1] === '"') {
          part += '"'
          at++
        } else break
      }
      at++
      if (part === '') throw bad()
    } else {
      const start = at
      while (at < text.length && text[at] !== '.' && !/\s/.test(text[at]!)) at++
      part = foldName(text.slice(start, at))
      if (part === '') throw bad()
    }
    parts.push(coerceName(part))
    skip()
    if (at >= text.length) return parts
    if (text[at] !== '.') throw bad()
    at++
  }
}

interface Qualified {
  readonly schema: string | undefined
  readonly name: string
}

function qualified(scope: NameScope, text: string): Qualified {
  const parts = splitQualified(text)
  const name = parts.pop()!
  const schema = parts.pop()
  const database = parts.pop()
  if (parts.length > 0) throw sqlError('42601', `improper qualified name (too many dotted names): ${text}`)
  if (database !== undefined && database !== scope.catalog.databaseName) {
    throw sqlError('0A000', `cross-database references are not implemented: "${text}"`)
  }
  return { schema, name }
}

/** The schemas to look in: the one that was written, or the search path. Throws 3F000. */
function namespacesOf(scope: NameScope, { schema }: Qualified): readonly Oid[] {
  if (schema === undefined) return scope.searchPath
  const found = namespaceNamed(scope, schema)
  if (found === undefined) throw sqlError('3F000', `schema "${schema}" does not exist`)
  return [found]
}

const routineNamespacesOf = (scope: NameScope, name: Qualified): readonly Oid[] =>
  name.schema === undefined ? routinePath(scope) : namespacesOf(scope, name)

function first<T>(namespaces: readonly Oid[], find: (namespace: Oid) => T | undefined): T | undefined {
  for (const namespace of namespaces) {
    const found = find(namespace)
    if (found !== undefined) return found
  }
  return undefined
}

/** Type names of more than one word, and those whose catalog name is another. */
const TYPE_WORDS: ReadonlyMap<string, string> = new Map([
  ['boolean', 'bool'],
  ['smallint', 'int2'],
  ['integer', 'int4'],
  ['int', 'int4'],
  ['bigint', 'int8'],
  ['real', 'float4'],
  ['double precision', 'float8'],
  ['decimal', 'numeric'],
  ['dec', 'numeric'],
  ['character varying', 'varchar'],
  ['char varying', 'varchar'],
  ['national character varying', 'varchar'],
  ['national char varying', 'varchar'],
  ['nchar varying', 'varchar'],
  ['character', 'bpchar'],
  ['char', 'bpchar'],
  ['nchar', 'bpchar'],
  ['national character', 'bpchar'],
  ['national char', 'bpchar'],
  ['bit varying', 'varbit'],
  ['timestamp without time zone', 'timestamp'],
  ['timestamp with time zone', 'timestamptz'],
  ['time without time zone', 'time'],
  ['time with time zone', 'timetz'],
]) // prettier-ignore

const TYPE_PATTERN =
  /^(.*?)\s*(?:\(\s*([^()]*?)\s*\))?\s*(with time zone|without time zone)?\s*((?:\[\s*\d*\s*\]\s*)*|(?<=\s)array(?:\s*\[\s*\d+\s*\])?)$/is
const INTERVAL =
  /^interval(?: (?:year|month|day|hour|minute|second|year to month|day to hour|(?:day|hour) to minute|(?:day|hour|minute) to second))?$/

/** The catalog's name of a type that SQL has words for. */
function spelled(words: string, args: string | undefined): string | undefined {
  if (INTERVAL.test(words)) {
    // Only seconds have a precision.
    if (args === undefined || (/^\d+$/.test(args) && /^interval$|second$/.test(words))) return 'interval'
    throw sqlError('42601', `invalid type name "${words}(${args})"`)
  }
  if (words !== 'float') return TYPE_WORDS.get(words)
  if (args === undefined) return 'float8'
  if (!/^\d+$/.test(args)) throw sqlError('42601', `invalid type name "float(${args})"`)
  const bits = Number(args)
  if (bits < 1) throw sqlError('22023', 'precision for type float must be at least 1 bit')
  if (bits > 53) throw sqlError('22023', 'precision for type float must be less than 54 bits')
  return bits <= 24 ? 'float4' : 'float8'
}

/** A type as SQL writes it: 'numeric(10,2)[]', 'timestamp(3) with time zone', 's."T"'. */
function findType(scope: NameScope, text: string): Oid {
  const match = TYPE_PATTERN.exec(text.trim().replace(/^setof\s+/i, ''))
  if (match === null || match[1] === '') throw sqlError('42601', `invalid type name "${text}"`)
  const [, base, args, zone, dimensions] = match
  const missing = () =>
    sqlError('42704', `type "${splitQualified(base!).join('.')}${dimensions === '' ? '' : '[]'}" does not exist`)
  const words =
    base!.toLowerCase().replace(/\s+/g, ' ') + (zone === undefined ? '' : ` ${zone.toLowerCase().replace(/\s+/g, ' ')}`)
  const known = base!.includes('"') ? undefined : spelled(words, args)
  let found: Oid | undefined
  if (known !== undefined) {
    found = scope.catalog.typeByName(PG_CATALOG, known)?.oid
  } else {
    if (zone !== undefined) throw sqlError('42601', `invalid type name "${text}"`)
    const name = qualified(scope, base!)
    found = first(namespacesOf(scope, name), (ns) => scope.catalog.typeByName(ns, name.name)?.oid)
  }
  if (found === undefined) throw missing()
  // The modifier is checked and no more. Those of these two are the grammar's own.
  if (args !== undefined && words !== 'float' && known !== 'interval') {
    const typmodIn = scope.catalog.type(found).typmodIn
    if (typmodIn === undefined)
      throw sqlError('42601', `type modifier is not allowed for type "${formatType(scope, found)}"`)
    typmodIn(args.split(',').map((arg) => arg.trim()))
  }
  if (dimensions === '') return found
  const array = scope.catalog.typeRow(found)?.array ?? 0
  if (array === 0) throw missing()
  return oid(array)
}
const PG_CATALOG = oid(11)

/** 'f(integer, s.t)' to the name and its argument types; NONE is 0. */
function withArguments(scope: NameScope, text: string): { readonly name: string; readonly types: readonly Oid[] } {
  const open = text.replaceAll(/"[^"]*"/g, (quoted) => '"'.repeat(quoted.length)).indexOf('(')
  if (open < 0) throw sqlError('22P02', 'expected a left parenthesis')
  if (!text.trimEnd().endsWith(')')) throw sqlError('22P02', 'expected a right parenthesis')
  const inside = text.slice(open + 1, text.lastIndexOf(')'))
  const args = inside.trim() === '' ? [] : betweenCommas(inside)
  return {
    name: text.slice(0, open).trim(),
    types: args.map((arg) => (arg.toLowerCase() === 'none' ? oid(0) : findType(scope, arg))),
  }
}

/** Those in quotes and parentheses do not count. */
function betweenCommas(text: string): string[] {
  const parts = ['']
  for (const [piece] of text.matchAll(/"[^"]*"?|\([^)]*\)?|[^,"(]+|,/g))
    if (piece === ',') parts.push('')
    else parts[parts.length - 1] += piece
  return parts.map((part) => part.trim())
}

const sameTypes = (a: readonly Oid[], b: readonly Oid[]): boolean =>
  a.length === b.length && a.every((type, i) => type === b[i])

/** Functions that a name without arguments could mean: of the first schemas on the path, hidden ones left out. */
function functionCandidates(scope: NameScope, name: Qualified): FunctionRow[] {
  const namespaces = routineNamespacesOf(scope, name)
  const out: FunctionRow[] = []
  for (const namespace of namespaces) {
    for (const row of scope.catalog.functionsByName(name.name)) {
      if (row.namespace === namespace && !out.some((other) => sameTypes(other.argTypes, row.argTypes))) out.push(row)
    }
  }
  return out
}

function findFunction(scope: NameScope, text: string, hasArguments: boolean): Oid {
  if (!hasArguments) {
    const candidates = functionCandidates(scope, qualified(scope, text))
    if (candidates.length > 1) throw sqlError('42725', `more than one function named "${text}"`)
    if (candidates[0] === undefined) throw sqlError('42883', `function "${text}" does not exist`)
    return candidates[0].oid
  }
  const { name, types } = withArguments(scope, text)
  const found = functionCandidates(scope, qualified(scope, name)).find((row) => sameTypes(row.argTypes, types))
  if (found === undefined) throw sqlError('42883', `function "${text}" does not exist`)
  return found.oid
}

function operatorCandidates(scope: NameScope, text: string): OperatorRow[] {
  const match = /^(?:(.*)\.)?([^."\s]+)$/s.exec(text.trim())
  if (match === null) throw sqlError('42602', 'invalid name syntax')
  const schema = match[1] === undefined ? undefined : splitQualified(match[1]).pop()!
  const name = { schema, name: match[2]! }
  const out: OperatorRow[] = []
  for (const namespace of routineNamespacesOf(scope, name)) {
    for (const row of scope.catalog.operatorsByName(name.name)) {
      if (row.namespace === namespace && !out.some((other) => other.left === row.left && other.right === row.right))
        out.push(row)
    }
  }
  return out
}

function findOperator(scope: NameScope, text: string, hasArguments: boolean): Oid {
  if (!hasArguments) {
    if (text.trim() === '0') return oid(0)
    const candidates = operatorCandidates(scope, text)
    if (candidates.length > 1) throw sqlError('42725', `more than one operator named ${text}`)
    if (candidates[0] === undefined) throw sqlError('42883', `operator does not exist: ${text}`)
    return candidates[0].oid
  }
  const { name, types } = withArguments(scope, text)
  if (types.length === 1)
    throw sqlError('42P02', 'missing argument', {
      hint: 'Use NONE to denote the missing argument of a unary operator.',
    })
  if (types.length !== 2)
    throw sqlError('54023', 'too many arguments', { hint: 'Provide two argument types for operator.' })
  const found = operatorCandidates(scope, name).find((row) => row.left === types[0] && row.right === types[1])
  if (found === undefined) throw sqlError('42883', `operator does not exist: ${text}`)
  return found.oid
}

function single(text: string): string {
  const parts = splitQualified(text)
  if (parts.length !== 1) throw sqlError('42602', 'invalid name syntax')
  return parts[0]!
}

function found<T extends { readonly oid: Oid }>(row: T | undefined, code: string, message: string): Oid {
  if (row === undefined) throw sqlError(code, message)
  return row.oid
}

function findNamed(scope: NameScope, kind: NamedKind, text: string): Oid {
  const name = qualified(scope, text)
  const row = namedIn(scope.catalog, kind, namespacesOf(scope, name), name.name)
  return found(row, '42704', `${NAMED[kind].word} "${text}" does not exist`)
}

/** The name of a text search configuration with its schema; undefined when there is none. */
export function qualifiedConfiguration(scope: NameScope, text: string): string | undefined {
  const { catalog } = scope
  const { schema, name } = qualified(scope, text)
  const namespaces = schema === undefined ? scope.searchPath : [catalog.namespaceByName(schema)?.oid ?? oid(0)]
  const row = namedIn(catalog, 'search-configuration', namespaces, name)
  return row && quoteQualified(catalog.namespace(row.namespace)?.name, name)
}

/** `scope` is asked anew at each call: its search path and catalog may change during the session. */
export function nameLookup(scope: NameScope): NameLookup {
  return {
    findRelation: (text) => {
      const name = qualified(scope, text)
      const shown = name.schema === undefined ? name.name : `${name.schema}.${name.name}`
      const row = first(namespacesOf(scope, name), (ns) => scope.catalog.relationByName(ns, name.name))
      return found(row, '42P01', `relation "${shown}" does not exist`)
    },
    findType: (text) => findType(scope, text),
    findFunction: (text, hasArguments) => findFunction(scope, text, hasArguments),
    findOperator: (text, hasArguments) => findOperator(scope, text, hasArguments),
    findNamespace: (text) =>
      found(scope.catalog.namespaceByName(single(text)), '3F000', `schema "${single(text)}" does not exist`),
    findRole: (text) => found(scope.catalog.roleByName(single(text)), '42704', `role "${single(text)}" does not exist`),
    findCollation: (text) => {
      const name = qualified(scope, text)
      const row = first(namespacesOf(scope, name), (ns) => scope.catalog.collationByName(ns, name.name))
      return found(row, '42704', `collation "${text}" for encoding "UTF8" does not exist`)
    },
    findConfig: (text) => findNamed(scope, 'search-configuration', text),
    findDictionary: (text) => findNamed(scope, 'search-dictionary', text),
    configName: (wanted) => shownNamed(scope, 'search-configuration', wanted),
    dictionaryName: (wanted) => shownNamed(scope, 'search-dictionary', wanted),
    searchConfiguration: (wanted) => namedByOid(scope.catalog, 'search-configuration', wanted),
    searchDictionary: (wanted) => namedByOid(scope.catalog, 'search-dictionary', wanted),
    relationName: (wanted) => {
      const row = scope.catalog.relation(wanted)
      return row === undefined ? undefined : relationName(scope, row)
    },
    typeName: (wanted, typmod) =>
      scope.catalog.typeRow(wanted) === undefined
        ? undefined
        : formatType(scope, wanted, typmod === undefined || typmod < 0 ? undefined : typmod),
    functionName: (wanted, hasArguments) => {
      const row = scope.catalog.function(wanted)
      if (row === undefined) return undefined
      if (hasArguments) return functionSignature(scope, row)
      const candidates = functionCandidates(scope, { schema: undefined, name: row.name })
      const unique = candidates.length === 1 && candidates[0]!.oid === wanted
      return quoteQualified(namespaceUnless(scope, unique, row.namespace), row.name)
    },
    operatorName: (wanted, hasArguments) => {
      const row = scope.catalog.operator(wanted)
      if (row === undefined) return undefined
      if (hasArguments) return operatorSignature(scope, row)
      const candidates = scope.catalog
        .operatorsByName(row.name)
        .filter((other) => routinePath(scope).includes(other.namespace))
      const namespace = namespaceUnless(scope, candidates.length === 1 && candidates[0]!.oid === wanted, row.namespace)
      return namespace === undefined ? row.name : `${quoteIdentifier(namespace)}.${row.name}`
    },
    namespaceName: (wanted) => scope.catalog.namespace(wanted)?.name,
    roleName: (wanted) => scope.catalog.role(wanted)?.name,
    collationName: (wanted) => {
      const row = scope.catalog.collation(wanted)
      return row === undefined ? undefined : collationName(scope, row)
    },
  }
}
