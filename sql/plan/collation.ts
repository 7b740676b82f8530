/**
 * Which collation an expression has (PostgreSQL manual, "Collation Support"): what COLLATE says, else what its columns have.
 *
 *     name COLLATE "de-x-icu" || 'x'        said: de-x-icu
 *     lower(city)                           the column's
 *     'a' || 5                              none of its own: the database's
 *
 * Expressions carry only what was stated (`collation` of a column, a COLLATE); the rest is found here when it is asked for.
 * So whoever replaces an expression has to keep what it gave to those around it: `standingFor`, `asColumn`.
 */
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { passNode } from '../types/deadline.ts'
import { OID } from '../types/oids.ts'
import type { Expression } from './expression.ts'

/** The database's own. */
export const DEFAULT_COLLATION = oid(100)
export const C_COLLATION = oid(950)
/** Columns of different collations meet, and nothing says which counts. */
export const CONFLICT = oid(0)

/** How a part's collation counts beside its neighbours': what is stated beats a conflict, a conflict what columns have. */
const IMPLIED = 1
const DISPUTED = 2
const STATED = 3

export interface Found {
  readonly collation: Oid
  readonly strength: typeof IMPLIED | typeof DISPUTED | typeof STATED
  /** The part that it comes from. */
  readonly from: Expression
  /** The first part that has another one just as strongly. */
  readonly rival?: { readonly collation: Oid; readonly from: Expression }
}

/** PostgreSQL's types that have a collation, and their arrays; of users' types domains may have one. */
const COLLATABLE: ReadonlySet<Oid> = new Set(
  [OID.text, OID.varchar, OID.bpchar, OID.name, OID.unknown, 1009, 1015, 1014, 1003].map(oid),
)
const FIRST_USER_OID = 16384
export const isCollatable = (type: Oid): boolean => type >= FIRST_USER_OID || COLLATABLE.has(type)
const NAMES: ReadonlySet<Oid> = new Set([OID.name, oid(1003)])
export const isName = (e: Expression): boolean => NAMES.has(e.type)

/** A conversion to a domain with a collation of its own, which counts as a column's does. */
export const hasDomainCollation = (e: Expression): boolean =>
  e.kind === 'relabel' && e.collation !== undefined && e.type !== e.arg.type

/** COLLATE, also once it has been computed beforehand. */
const isStating = (e: Expression): boolean => e.kind === 'const' || (e.kind === 'relabel' && !hasDomainCollation(e))

function both(a: Found | undefined, b: Found | undefined): Found | undefined {
  if (a === undefined || b === undefined) return a ?? b
  if (a.strength !== b.strength) return a.strength > b.strength ? a : b
  if (a.collation === b.collation || a.rival !== undefined) return a
  if (a.strength === IMPLIED) {
    if (b.collation === DEFAULT_COLLATION || b.collation === CONFLICT) return a
    if (a.collation === DEFAULT_COLLATION || a.collation === CONFLICT) return b
  }
  return { ...a, strength: a.strength === IMPLIED ? DISPUTED : a.strength, rival: b }
}
const ofAll = (list: readonly Expression[]): Found | undefined =>
  list.reduce((found: Found | undefined, each) => {
    passNode()
    return both(found, find(each))
  }, undefined)

/** Long chains ask for the same parts again and again. */
const known = new WeakMap<Expression, { readonly found: Found | undefined }>()

function find(e: Expression): Found | undefined {
  if (!isCollatable(e.type)) return undefined
  const found = findByForm(e)
  // A COLLATE inside a subquery counts outside as a column's collation does.
  const states = e.isStated ?? (e.kind === 'subquery' && found !== undefined ? false : undefined)
  if (states === undefined || found?.rival !== undefined) return found
  return { collation: found?.collation ?? DEFAULT_COLLATION, strength: states ? STATED : IMPLIED, from: e }
}

function findByForm(e: Expression): Found | undefined {
  const implied = (collation: Oid): Found => ({ collation, strength: IMPLIED, from: e })
  if (e.collation !== undefined)
    return isStating(e) ? { collation: e.collation, strength: STATED, from: e } : implied(e.collation)
  if (e.kind === 'var' || e.kind === 'column') return implied(NAMES.has(e.type) ? C_COLLATION : DEFAULT_COLLATION)
  const parts = partsOf(e)
  if (parts.length === 0) return undefined
  let before = known.get(e)
  if (before === undefined) known.set(e, (before = { found: ofAll(parts) }))
  return before.found
}

/** The parts whose collations make an expression's own, and by which its function goes. */
export function partsOf(e: Expression): readonly Expression[] {
  switch (e.kind) {
    case 'const':
    case 'param':
    case 'outer':
    case 'case-test':
    case 'sql-value':
    case 'default':
    case 'current-of':
    case 'grouping':
    case 'not':
    case 'and':
    case 'or':
    case 'is-null':
    case 'boolean-test':
    case 'row-compare':
    case 'row':
    case 'subplan':
    case 'var':
    case 'column':
      return []
    case 'relabel':
    case 'coerce-io':
    case 'array-coerce':
    case 'field':
      return [e.arg]
    case 'call':
    case 'coalesce':
    case 'min-max':
    case 'window':
      return e.args
    case 'aggregate':
      // WITHIN GROUP with one key gives values of that key.
      return e.args.length === 0 && e.orderBy.length === 1 ? [...e.directArgs, e.orderBy[0]!.expression] : e.args
    case 'nullif':
    case 'distinct':
    case 'any-array':
      return [e.left, e.right]
    case 'case':
      return [...e.whens.map((each) => each.then), e.otherwise]
    case 'array':
      return e.elements
    case 'subscript':
      return [e.container]
    case 'subquery': {
      const first = e.query.targets[0]
      return first === undefined || e.link.kind === 'exists' ? [] : [first.expression]
    }
  }
}

/** What a function of these arguments goes by, and whether they dispute it. */
export const foundCollation = (args: readonly Expression[]): Found | undefined => ofAll(args)

function unlessDefault(found: Found | undefined): Oid | undefined {
  if (found?.rival !== undefined) return CONFLICT
  return found === undefined || found.collation === DEFAULT_COLLATION ? undefined : found.collation
}

/** Undefined: the database's. */
export const collationOf = (e: Expression): Oid | undefined => unlessDefault(find(e))
/** What a function of these arguments goes by. */
export const commonCollation = (args: readonly Expression[]): Oid | undefined => unlessDefault(ofAll(args))

const isStated = (e: Expression): boolean => find(e)?.strength === STATED

/** In the place of a subquery's column, whose collation is never a stated one. */
export const asColumn = (e: Expression): Expression => (isStated(e) ? { ...e, isStated: false } : e)

/** `e` gives the values of `original`; the answer also has its collation, just as strongly. */
export function standingFor(original: Expression, e: Expression): Expression {
  if (e === original || !isCollatable(e.type)) return e
  const collation = collationOf(original)
  if (collation === CONFLICT) return e
  const { type, typmod } = e
  const collated: Expression =
    collation === collationOf(e)
      ? e
      : {
          ...(e.kind === 'const' ? e : { kind: 'relabel', arg: e, display: 'implicit', type, typmod }),
          collation: collation ?? DEFAULT_COLLATION,
        }
  return isStated(collated) === isStated(original) ? collated : { ...collated, isStated: isStated(original) }
}

/** To be spread into what reads the value of `e` from a row or a slot. */
export const typedLike = (e: Expression): Pick<Expression, 'type' | 'typmod' | 'collation' | 'isStated'> => ({
  type: e.type,
  typmod: e.typmod,
  ...collationPart(e),
  ...(isStated(e) ? { isStated: true } : {}),
})

/** The collations of a ROW(…)'s fields; undefined when none has its own, nor can hold fields that do. */
export function fieldCollations({ type, fields }: Extract<Expression, { kind: 'row' }>): readonly Oid[] | undefined {
  const matters = (field: Expression) =>
    field.type === OID.record || field.type >= FIRST_USER_OID || collationOf(field) !== undefined
  if (type !== OID.record || !fields.some(matters)) return undefined
  return fields.map((field) => collationOf(field) ?? DEFAULT_COLLATION)
}

/** A column's own, to be spread likewise. */
export const collationOfColumn = ({
  collation,
}: {
  readonly collation?: Oid | undefined
}): { readonly collation?: Oid } => (collation === undefined ? {} : { collation })

/** To be spread into what describes an expression: a column, a sort key. */
export const collationPart = (e: Expression): { readonly collation?: Oid } => {
  const collation = collationOf(e)
  return collation === undefined ? {} : { collation }
}
