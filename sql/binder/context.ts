/**
 * What binding one statement needs and collects: the catalog, the search path, parameter types as they become known, and
 * the text for error positions. Scopes (scope.ts) nest inside it, one a query level.
 */

import { type Oid, oid } from '../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import { isAlsoIn } from '../catalog/extensions/extension-home.ts'
import { isTemporarySchema, namespaceNamed } from '../catalog/names.ts'
import { mayUseSchema, schemaDenied } from '../catalog/privileges/privileges.ts'
import { DEFAULT_COLLATION } from '../plan/collation.ts'
import type { Expression } from '../plan/expression.ts'
import type { ColumnInfo, Query } from '../plan/query.ts'
import { forEachChild } from '../plan/walk.ts'
import { type ErrorFields, type SqlError, sqlError } from '../types/error.ts'
import { OID, PG_CATALOG } from '../types/oids.ts'
import type { TypeContext } from '../types/type.ts'
import type { Value } from '../types/value.ts'

export interface BindContext {
  /** Stands for the rule whose condition or action is being bound. */
  readonly rule?: symbol
  /** The tables and events whose rules are being written out, within one another. */
  readonly rewriting?: readonly string[]
  readonly catalog: Catalog
  /** Namespace oids in order, pg_catalog included (first unless it is listed); the temporary schema first of all. */
  readonly searchPath: readonly Oid[]
  /** Found beside those on the path: some of a printed body's have no place for their schema. */
  readonly knownOperators?: ReadonlySet<Oid>
  /** Those that a printed body or condition calls, or whole schemas: a namesake that has come since does not stand in. */
  readonly calledFunctions?: ReadonlySet<Oid> | undefined
  /** What a kept text of a body or rule uses; whole schemas while it is made. No other function or operator on the path may stand in. */
  readonly uses?: ReadonlySet<Oid>
  /** The same where a stored text is only read, and functions and operators may stand in so that rivals are seen. */
  readonly storedUses?: ReadonlySet<Oid>
  /** Who binds the statement. */
  readonly user?: Oid
  readonly typeContext: TypeContext
  readonly source: string
  /** Types of $1…; 0 while unknown. `fixed`: no others may appear (42P02). */
  readonly parameters: Oid[]
  readonly parametersFixed: boolean
  /** By their numbers, the parameters that stand before a unit, as in INTERVAL $1 DAY, with its modifier; null: before several. */
  readonly parameterUnits?: Map<number, number | null>
  /** A parse of the statement's literals depended on a session setting or on the clock: the plan cache asks. */
  dependsOnSettings: boolean
  dependsOnClock: boolean
  /** What functions in SQL read at the statement's snapshot, which therefore is taken when these are locked. */
  readByCalls?: Set<Oid>
  /**
   * What literals that hold labels or rows were read as, by type and text: a label's oid, or the value. Those that are here beforehand
   * keep their meaning.
   */
  labels?: Map<string, Oid | { readonly catalog: Catalog; readonly value: Value }>
  /** Every table, view and sequence named: for locks and invalidation. */
  readonly relationsUsed: Set<Oid>
  /** Privileges wanted on what the statement itself names, as letters of PostgreSQL's ACLs (r, a, w, d; U of schemas). */
  readonly accesses: Map<Oid, string>
  /** Privileges wanted on what the views that it names are made of. */
  readonly viewAccesses: ViewAccess[]
  /** In a rule's action: whose privileges and policies count in place of those of whoever runs the statement. */
  readonly owner?: Oid
  /** The server's own look at a table's rows, which no policy narrows. */
  readonly seesAllRows?: true
  /** The statement's `viewAccesses`, where this context's own are not asked (rule-context.ts). */
  readonly checked?: ViewAccess[]
  /** Asks where the text names what. It is then bound as it is written: without rules, and not moved beneath views. */
  readonly mentions?: (Mention | Sense)[] | undefined
  /** The statement stands in this function's body: a name that is no column may be one of its parameters. */
  readonly routine?: {
    readonly oid?: Oid
    readonly name: string
    readonly parameters: readonly (string | undefined)[]
    /** The body is RETURN or BEGIN ATOMIC, as the catalog keeps it. */
    readonly isKept?: boolean
    /** The owner, of such a body. */
    readonly author?: Oid | undefined
    /** That of the call's arguments. */
    readonly collation?: Oid | undefined
  }
  /** PL/pgSQL's variables, where the statement stands among some. */
  readonly variables?: Variables
  /** The columns of what REFERENCING names, where the statement stands in a trigger's function. */
  readonly transitions?: ReadonlyMap<string, readonly ColumnInfo[]> | undefined
  /** Computes the constant parts of an expression, as a plan will. */
  fold?(e: Expression): Expression
  notice(severity: 'NOTICE' | 'WARNING', code: string, message: string): void
}

/** A place in the text that names something of the catalog. `routine`: a function's name before one of its parameters. `key`: a constraint, by its index. */
export interface Mention {
  readonly kind: 'relation' | 'column' | 'regclass' | 'function' | 'routine' | 'type' | 'operator' | 'key'
  readonly object: Oid
  readonly location: number
  readonly column?: number
  /** A column is the last of the dotted names there; otherwise the first word from there on that is its name. */
  readonly isLast?: true
  readonly isAliased?: boolean
  /** The column's name is a string constant. */
  readonly isString?: true
}
export function mention(
  b: BindContext,
  kind: Mention['kind'],
  object: Oid,
  location: number | undefined,
  more?: Pick<Mention, 'column' | 'isLast' | 'isAliased' | 'isString'>,
): void {
  if (location !== undefined && location >= 0) b.mentions?.push({ kind, object, location, ...more })
}

/** What a place in the text was taken for, where the catalog decides it (senses.ts). `location` is -1 where nothing is written. */
export type Sense = { readonly location: number } & (
  | { readonly kind: 'reference' | 'star' | 'implied'; readonly columns: readonly MeantColumn[] }
  /** What an output column or an XML element is called: to_json shows it. It has a place where no AS says it; a star's share that. */
  | { readonly kind: 'title'; readonly name: string }
  /** Of a user's type. */
  | { readonly kind: 'literal'; readonly type: Oid; readonly value: Value }
  /** A literal of any type: settings and the search path may have a say in it. */
  | { readonly kind: 'constant'; readonly type: Oid; readonly value: Value }
)
export interface MeantColumn {
  readonly name: string
  /** Which item of which FROM, or what else gives the value. */
  readonly source: string
  readonly number: number
  readonly alias?: string | undefined
  /** The table or view that it is a column of. */
  readonly relation?: Oid | undefined
}

/** Names that are no columns: each a parameter, or a field of one. */
export interface Variables {
  /** What a name means that is a column too: 42702, the one, or the other. */
  readonly conflict: 'error' | 'use_variable' | 'use_column'
  /** `a`, `a.b`, `a.b.c`; undefined: no variable. `orField`: a record without such a field is an error, not another thing. */
  find(names: readonly string[], orField: boolean): Expression | undefined
  /** The fields of a parameter that is a record now. */
  fields(
    parameter: number,
  ): readonly { readonly name: string; readonly type: Oid; readonly typmod: number }[] | undefined
}

/** A privilege that a view's own query needs. */
export interface ViewAccess {
  /** Who must have it: the view's owner; undefined: whoever runs the statement. */
  readonly role: Oid | undefined
  /** The owner of the definition that names the relation: their USAGE on its schema does for the role's. */
  readonly author?: Oid | undefined
  readonly relation: Oid
  readonly letters: string
  /** Where the relation is named: its columns are asked for where the table as a whole is not granted. */
  readonly query: Query
}

/** A character position, from 1, for a byte offset into `source`. */
export function positionOf(source: string, location: number | undefined): number | undefined {
  if (location === undefined || location < 0) return undefined
  // Most statements are ASCII, where bytes are characters.
  let bytes = 0
  let characters = 0
  for (let i = 0; i < source.length && bytes < location; i++) {
    const code = source.charCodeAt(i)
    if (code < 0x80) bytes += 1
    else if (code < 0x800) bytes += 2
    else if (code >= 0xd800 && code < 0xdc00) {
      bytes += 4
      i++
    } else bytes += 3
    characters++
  }
  return characters + 1
}

export function errorAt(
  b: BindContext,
  code: string,
  message: string,
  location?: number,
  fields: ErrorFields = {},
): SqlError {
  const position = positionOf(b.source, location)
  return sqlError(code, message, position === undefined ? fields : { ...fields, position })
}

class Given {
  constructor(e: object) {
    // biome-ignore lint/correctness/noConstructorReturn: the fields of the class below are added to what is given.
    return e
  }
}
/**
 * Where bound expressions stand in the text, for errors found after their parse nodes are gone (grouping, aggregates'
 * levels, assignments). The catalog keeps trees, and equal trees must be equal: so the place is a private field of the
 * node, which nothing else sees. A WeakMap would do the same, but the collector takes half a second for those of long VALUES.
 */
class Placed extends Given {
  #at: number
  private constructor(e: Expression, at: number) {
    super(e)
    this.#at = at
  }
  static put(e: Expression | Placed, at: number): void {
    if (#at in e) e.#at = at
    else new Placed(e, at)
  }
  static of(e: Expression | Placed): number | undefined {
    return #at in e ? e.#at : undefined
  }
}
/** The same node noted at a place. A shared node (a column in scope) must be copied first. */
export function located<E extends Expression>(e: E, location: number | undefined): E {
  if (location !== undefined && location >= 0) Placed.put(e, location)
  return e
}
/** The leftmost place of an expression or its parts (exprLocation). */
export function placeOf(e: Expression): number | undefined {
  let found = ownPlace(e)
  forEachChild(e, (child) => {
    const at = placeOf(child)
    if (at !== undefined && (found === undefined || at < found)) found = at
  })
  return found
}
/** A parameter of the function whose body this is: `name`, `f.name`. */
export function routineParameter(b: BindContext, qualifier: string | undefined, name: string): Expression | undefined {
  if (b.routine === undefined || (qualifier !== undefined && qualifier !== b.routine.name)) return undefined
  const index = b.routine.parameters.indexOf(name)
  return index < 0
    ? undefined
    : {
        kind: 'param',
        index: index + 1,
        type: b.parameters[index]!,
        typmod: -1,
        ...calledWith(b, b.parameters[index]!),
      }
}

/** To be spread into a parameter: the collation of the call. A body that the catalog keeps has its meaning already. */
export function calledWith(b: BindContext, type: Oid): { readonly collation?: Oid } {
  const { routine, catalog } = b
  if (routine?.collation === undefined || routine.isKept === true || !catalog.typeRow(type)?.collation)
    return domainCollation(b, type)
  return { collation: routine.collation }
}

/** To be spread into a value that has its collation from nowhere else: that of its domain, if it has one of its own. */
export function domainCollation({ catalog }: BindContext, type: Oid): { readonly collation?: Oid } {
  const collation = type < FIRST_USER_OID ? undefined : catalog.typeRow(type)?.collation
  return !collation || collation === DEFAULT_COLLATION ? {} : { collation }
}

export const ownPlace = (e: Expression): number | undefined => Placed.of(e)

/** Runs `work`; an SqlError without a position gets this one. */
export function at<T>(b: BindContext, location: number | undefined, work: () => T): T {
  try {
    return work()
  } catch (error) {
    if (error instanceof Error && error.name === 'SqlError') {
      const failure = error as SqlError
      if (failure.fields.position === undefined && location !== undefined)
        failure.fields = { ...failure.fields, position: positionOf(b.source, location) }
    }
    throw error
  }
}

/** 'integer', 'character varying(10)': as format_type prints it. */
export const typeName = (b: BindContext, type: Oid, typmod = -1): string => {
  const printed = b.typeContext.names?.typeName(type, typmod)
  return printed ?? b.catalog.typeRow(type)?.name ?? `${type}`
}

/** A domain's base type, anything else itself. */
export function baseType(b: BindContext, type: Oid): Oid {
  let row = b.catalog.typeRow(type)
  while (row !== undefined && row.kind === 'd') row = b.catalog.typeRow(row.baseType)
  return row?.oid ?? type
}
export function baseTypmod(b: BindContext, type: Oid, typmod: number): number {
  let row = b.catalog.typeRow(type)
  let mod = typmod
  while (row !== undefined && row.kind === 'd') {
    mod = row.typmod
    row = b.catalog.typeRow(row.baseType)
  }
  return mod
}

/** The element type of a true array, else 0. */
export function elementType(b: BindContext, type: Oid): Oid {
  const row = b.catalog.typeRow(baseType(b, type))
  if (row === undefined) return oid(0)
  return row.isArray || row.oid === OID.int2vector || row.oid === OID.oidvector ? row.element : oid(0)
}
export const arrayTypeOf = (b: BindContext, element: Oid): Oid => b.catalog.typeRow(element)?.array ?? oid(0)

/** Looks a relation up by name; the first schema on the path wins. */
export function findRelation(b: BindContext, schema: string | undefined, name: string): RelationRow | undefined {
  if (schema !== undefined) {
    const namespace = namespaceNamed(b, schema)
    if (namespace === undefined) return undefined
    const own = b.catalog.relationByName(namespace, name)
    return own ?? (isAlsoIn(b.catalog, namespace, name) ? b.catalog.relationByName(PG_CATALOG, name) : undefined)
  }
  for (const namespace of b.searchPath) {
    const found = b.catalog.relationByName(namespace, name)
    if (found !== undefined) return found
  }
  return undefined
}

export function requireNamespace(b: BindContext, name: string, location?: number): Oid {
  const found = namespaceNamed(b, name)
  if (found === undefined) throw errorAt(b, '3F000', `schema "${name}" does not exist`, location)
  return found
}

/**
 * The schema that stands before a function or operator. Throws 42501 without USAGE on it, and has that asked again of others who
 * run the statement. Texts that the catalog keeps were checked when they were written.
 */
export function requireRoutineNamespace(b: BindContext, name: string, location?: number): Oid {
  const found = requireNamespace(b, name, location)
  const role = b.owner ?? b.user
  const isKept = b.routine?.isKept === true || b.rule !== undefined || b.mentions !== undefined
  if (role === undefined || found === PG_CATALOG || isKept) return found
  if (!mayUseSchema(b.catalog, role, found)) throw errorAt(b, '42501', schemaDenied(b.catalog, found), location)
  if (b.owner === undefined) b.accesses.set(found, 'U')
  return found
}

/** A schema's place in the search for functions and operators; -1: it is not searched. */
export const pathRank = (b: BindContext, namespace: Oid): number => {
  if (namespace !== PG_CATALOG && isTemporarySchema(b.catalog, namespace)) return -1
  const rank = b.searchPath.indexOf(namespace)
  return rank < 0 && namespace === PG_CATALOG ? 0 : rank
}

/** Notes that the statement needs this privilege on a relation. */
export function wantAccess(b: BindContext, relation: Oid, letter: 'r' | 'a' | 'w' | 'd'): void {
  const known = b.accesses.get(relation) ?? ''
  if (!known.includes(letter)) b.accesses.set(relation, known + letter)
}

/** Has the privileges that `b` has noted asked of this query's columns, whatever statement stands around it. */
export function wantApart(b: BindContext, query: Query): Query {
  for (const [relation, letters] of b.accesses)
    b.viewAccesses.push({ role: b.owner, author: b.routine?.author, relation, letters, query })
  b.accesses.clear()
  return query
}

/** What a table's entry in a query says of whose policies hold. */
export const ownersPolicies = ({ owner }: BindContext): { readonly policiesOf?: Oid } =>
  owner === undefined ? {} : { policiesOf: owner }
